package org.trestle.turn.journal;

import java.net.InetAddress;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.log.RejectedRequestSummary;
import org.trestle.base.log.RejectedRequestTracker;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.turn.relay.AllocationView;
import org.trestle.turn.relay.DropReason;
import org.trestle.turn.relay.FiveTuple;
import org.trestle.turn.relay.RelayEventListener;
import org.trestle.turn.relay.RelayRefusal;

/**
 * Logs refusals at the rate that {@link RejectedRequestTracker} allows. Refusals that are part of a normal exchange (the initial
 * 401, a stale nonce) are only counted. Dropped packets are listed but not logged, because most calls begin with a
 * few. Thread-safe.
 */
public final class RelayEventLogger implements RelayEventListener {
    private static final Logger log = LoggerFactory.getLogger("org.trestle.turn.refused");

    private final LongSupplier clock;
    private final Object lock = new Object();
    private final Map<String, KeyUse> keys = new HashMap<>();
    private final RejectedRequestTracker<RelayRefusal> refusals;
    private final RejectedRequestTracker<DropReason> drops;
    private volatile RelayEventListener observer = RelayEventListener.NONE;

    /**
     * The usage of one credential key on this node.
     *
     * @param allocations the number of allocations that were authenticated with the key since the node started
     * @param last the time of the latest such allocation
     */
    public record KeyUse(long allocations, Instant last) {}

    /** @param clock the wall clock in milliseconds since 1970 */
    public RelayEventLogger(LongSupplier clock) {
        this.clock = clock;
        this.refusals = new RejectedRequestTracker<>(
                clock, refusal -> label(refusal) + " code=" + refusal.code().number(), "turn refusals");
        this.drops = new RejectedRequestTracker<>(clock, DropReason::label, "turn refusals");
    }

    /**
     * Registers an additional listener. It is notified of new allocations, peer traffic and all refusals, including
     * routine ones such as the initial 401 challenge.
     */
    public void observe(RelayEventListener listener) {
        observer = listener;
    }

    @Override
    public void receivedFromPeer(InetAddress peer, String account) {
        observer.receivedFromPeer(peer, account);
    }

    @Override
    public void opened(AllocationView allocation) {
        observer.opened(allocation);
        refusals.accepted(allocation.client().client().ip().getHostAddress(), allocation.username());
        Instant now = Instant.ofEpochMilli(clock.getAsLong());
        synchronized (lock) {
            KeyUse before = keys.get(allocation.keyLabel());
            if (before != null || keys.size() < RejectedRequestTracker.MAX_ENTRIES) {
                keys.put(allocation.keyLabel(), new KeyUse(before == null ? 1 : before.allocations() + 1, now));
            }
        }
    }

    @Override
    public void closed(AllocationView allocation, String description) {
        if (log.isDebugEnabled()) {
            log.debug(
                    "user={} client={} allocation ended: {}",
                    TerminalEscaper.quoted(allocation.username(), RejectedRequestTracker.MAX_NAME_LENGTH),
                    allocation.client(),
                    description);
        }
    }

    @Override
    public void refused(FiveTuple client, @Nullable String username, RelayRefusal reason, String detail) {
        observer.refused(client, username, reason, detail);
        if (reason.isNormal()) {
            return;
        }
        String line = line(client.client().ip().getHostAddress(), username, reason, detail);
        if (line != null) {
            log.warn("{}", line);
        }
    }

    @Override
    public void dropped(FiveTuple client, String username, DropReason reason, long total) {
        drops.add(
                reason,
                client.client().ip().getHostAddress(),
                username,
                reason.description() + " (dropped packets of this allocation: " + total + ")");
    }

    /** Returns the reports of dropped packets, most recent first. */
    public List<RejectedRequestSummary<DropReason>> drops() {
        return drops.refusals();
    }

    /** Counts a refusal. Returns the line to log, or null if the rate limit suppresses it. */
    @Nullable
    String line(String address, @Nullable String username, RelayRefusal reason, String detail) {
        return refusals.add(reason, address, username, detail.isEmpty() ? reason.description() : detail);
    }

    /** Returns the recorded refusals, most recent first. */
    public List<RejectedRequestSummary<RelayRefusal>> refusals() {
        return refusals.refusals();
    }

    /** Resolves the refusals so far. A client that the change has not helped is reported at its next attempt. */
    public void onCredentialsChanged() {
        refusals.resolveAll();
    }

    /** Returns the {@link #refusals} since the last change of the credentials whose clients have obtained no allocation since. */
    public List<RejectedRequestSummary<RelayRefusal>> unresolvedRefusals() {
        return refusals.unresolved();
    }

    /**
     * Returns how each credential key has been used to create allocations. The map key is the key's label, such as
     * {@code epoch 7}.
     */
    public Map<String, KeyUse> keys() {
        synchronized (lock) {
            return new TreeMap<>(keys);
        }
    }

    /** Returns the label of a refusal in counters and logs, for example {@code wrong-password}. */
    public static String label(RelayRefusal reason) {
        return reason.name().toLowerCase(java.util.Locale.ROOT).replace('_', '-');
    }
}
