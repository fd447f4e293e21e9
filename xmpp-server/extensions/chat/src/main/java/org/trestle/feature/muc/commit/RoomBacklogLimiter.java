package org.trestle.feature.muc.commit;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.endpoint.ConnectedPeer;

/**
 * Limits the memory of the stanzas to rooms that are queued on this node, either for their commit or behind earlier
 * stanzas of the same sender. When a sender's backlog grows, reading from the sender is paused first, and then its
 * stanzas are refused. Thread-safe.
 */
public final class RoomBacklogLimiter {
    private static final int STANZA_OVERHEAD_BYTES = 512;

    /**
     * A stanza is always accepted if its sender's queued stanzas stay within this size, even if other senders have used
     * up the node's budget.
     */
    private static final int GUARANTEED_SENDER_BYTES = 8 << 10;

    private static final int GUARANTEED_LEAVING_BYTES = 64 << 10;
    private static final int BACKPRESSURE_SENDER_BYTES = 256 << 10;

    private final ResourceBudget budget;
    private final BudgetShares shares;

    public RoomBacklogLimiter(MeterRegistry registry) {
        this(RoomLimits.ROOM_REQUESTS.heapBytes(), registry);
    }

    RoomBacklogLimiter(long limit, MeterRegistry registry) {
        this.budget = new ResourceBudget(RoomLimits.ROOM_REQUESTS, limit, registry);
        this.shares = budget.perPrincipal();
    }

    /**
     * Returns the memory that a waiting stanza occupies. Its content is held twice: in the stanza and in the log
     * command that is built from it.
     */
    private static long weight(Stanza stanza) {
        return STANZA_OVERHEAD_BYTES + stanza.footprint() + (long) stanza.payload().length;
    }

    /** Refuses a stanza that does not fit into the backlog. */
    void admit(Stanza stanza, ConnectedPeer sender) throws RoomException {
        long weight = weight(stanza);
        long waiting = shares.held(sender.principal());
        if (waiting + weight <= GUARANTEED_SENDER_BYTES || shares.admits(sender.principal(), weight)) {
            return;
        }
        if (stanza instanceof Presence presence && presence.type() == Presence.Type.UNAVAILABLE) {
            // Avoid refusing a request to leave a room, because the client would not notice the refusal. Unavailable
            // presence may therefore use the memory that is reserved for the highest priority. If that memory is
            // exhausted and the sender has a large backlog, end the sender's session instead. This also removes the
            // sender from all rooms.
            if (budget.admits(weight, Priority.RESERVED)
                    || waiting <= GUARANTEED_LEAVING_BYTES
                    || sender.priority() == Priority.RESERVED) {
                return;
            }
            sender.closeForOverrun();
        }
        budget.recordRefusal();
        throw new RoomException(
                Condition.RESOURCE_CONSTRAINT, "too many requests for rooms are waiting; try again later");
    }

    /**
     * Counts a stanza against the backlog limits, and defers its acknowledgement, until {@code done} completes. Runs on
     * the sender's event loop.
     */
    void track(Stanza stanza, ConnectedPeer sender, CompletionStage<?> done) {
        sender.deferAckUntil(done);
        long weight = weight(stanza);
        Principal principal = sender.principal();
        boolean held = shares.acquire(principal, weight) > BACKPRESSURE_SENDER_BYTES;
        if (held) {
            sender.pauseReading(done);
        }
        done.whenComplete((result, failure) -> {
            shares.release(principal, weight);
            if (held) {
                sender.resumeReading(done);
            }
        });
    }
}
