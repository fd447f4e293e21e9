package org.trestle.feature.muc.commit;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/**
 * Charges large stanzas to rooms by their size, because every node logs, stores and parses them. A session that exceeds the
 * rate is slowed down and loses nothing. Stanzas are refused only if several sessions of one principal keep sending.
 * Thread-safe.
 */
public final class LargeStanzaRateLimiter {
    private static final int FREE_BYTES = 8 << 10;
    private static final int CLASS_TOTAL_FACTOR = 4;
    private static final Duration MAX_PAUSE = Duration.ofSeconds(10);

    private final KeyedRateLimiter bytes;

    public LargeStanzaRateLimiter(LongSupplier nanoTime) {
        bytes = new KeyedRateLimiter(RoomLimits.LARGE_ROOM_STANZA_BYTES, nanoTime)
                .withClassTotal(RoomLimits.LARGE_ROOM_STANZA_BYTES.limit().times(CLASS_TOTAL_FACTOR));
    }

    /** Runs on the sender's event loop. */
    void admit(Stanza stanza, ConnectedPeer sender) throws RoomException {
        int cost = stanza.payload().length - FREE_BYTES;
        if (cost <= 0 || isExempt(sender.principal())) {
            return;
        }
        Principal principal = sender.principal();
        // A client would not notice that its request to leave a room was refused.
        boolean leaves = stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE;
        boolean admitted = bytes.delayNanos(principal) < MAX_PAUSE.toNanos();
        if (admitted) {
            bytes.charge(principal, cost);
        } else if (!leaves) {
            RoomLimits.LARGE_ROOM_STANZA_BYTES.recordRefusal();
        }
        long delay = Math.min(bytes.delayNanos(principal), MAX_PAUSE.toNanos());
        if (delay > 0) {
            sender.pauseReadingFor(Duration.ofNanos(delay));
        }
        RoomException.when(
                !admitted && !leaves,
                Condition.RESOURCE_CONSTRAINT,
                "too many large stanzas for rooms from your account or network; retry in a few seconds");
    }

    /** Call bridges and the Jitsi focus act for many users. The streams of other servers are already limited by size. */
    private static boolean isExempt(Principal principal) {
        return principal.type() == PrincipalClass.COMPONENT || principal.type() == PrincipalClass.REMOTE;
    }
}
