package org.trestle.operations.sessions;

import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;

/**
 * Tracks when each call bridge last connected or had its secret revoked. A refused login of that bridge before this
 * time counts as resolved. Thread-safe.
 */
public final class BridgeLoginRecoveryTracker {
    /**
     * The time at which each call bridge last connected or had its secret revoked, keyed by component domain or by call
     * bridge name.
     */
    private final Map<String, Instant> last = new ConcurrentHashMap<>();

    private volatile Instant lastConnection = Instant.MIN;

    public BridgeLoginRecoveryTracker(
            CallBridges callBridges, ClusterSessionDirectory directory, Supplier<Instant> clock) {
        callBridges.onRevoked(revocation -> last.put(revocation.name(), clock.get()));
        directory.listen(new ClusterSessionDirectory.Listener() {
            @Override
            public void attached(ComponentConnectionEntry attachment) {
                lastConnection = clock.get();
                last.put(attachment.domain(), lastConnection);
            }
        });
    }

    /**
     * Returns whether a refusal at this time is still unresolved.
     *
     * @param jid the JID with which the named call bridge connects
     */
    public boolean isUnresolved(Instant refused, String name, String jid) {
        return refused.isAfter(last.getOrDefault(name, Instant.MIN))
                && refused.isAfter(last.getOrDefault(jid, Instant.MIN));
    }

    /** Returns whether any call bridge has connected since this time. It may be an unidentified one that was refused then. */
    public boolean hasAnyConnectedSince(Instant refused) {
        return !refused.isAfter(lastConnection);
    }
}
