package org.trestle.feature.federation.link;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BudgetShares;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.endpoint.duplicate.DuplicateFilter;

/**
 * The replicated state of an outbound link, which survives a failure of the node that owns the link. It consists of the
 * stanzas that the remote server has not acknowledged, the duplicate filter, the record of sent presence, and the ID of
 * the stream to resume. The owner and its standby node each have an instance and apply the same operations to it. Not
 * thread-safe.
 */
final class OutboundQueue {
    /** This much of the filter is a fixed cost of a link, whose number is limited. The rest is charged to the budget. */
    private static final long FILTER_ALLOWANCE_BYTES = 16 << 10;

    /** The senders to which the filter is trimmed when half of the budget is used, because stanzas need the other half. */
    private static final int SENDERS_UNDER_PRESSURE = 64;

    private final StanzaBuffer stanzas;
    private final RemotePresenceRecipients presences;
    private DuplicateFilter filter = new DuplicateFilter();
    private final ResourceBudget budget;
    private long filterCharge;
    private boolean isCleared;
    private long lastLogIndex;
    private int lastLogNumber;
    private @Nullable String resumptionId;

    /**
     * The number of stanzas that were removed from the queue since the current stream started. When the stream is
     * resumed, it is compared with the handled count (XEP-0198) that the peer reports.
     */
    private int handled;

    OutboundQueue(BudgetShares budget) {
        this.budget = budget.budget();
        this.stanzas = new StanzaBuffer(budget);
        this.presences = new RemotePresenceRecipients(budget);
    }

    /** Returns whether a stanza that was derived from the Raft log is newer than all such stanzas recorded so far. */
    boolean isAheadInLog(QueuedStanza stanza) {
        return stanza.logIndex() > lastLogIndex
                || (stanza.logIndex() == lastLogIndex && stanza.number() > lastLogNumber);
    }

    /**
     * Records a stanza's sequence number or log position. Returns false if it has been seen before, so the stanza is a
     * duplicate.
     */
    boolean record(QueuedStanza stanza) {
        if (!stanza.isFromLog()) {

            String original = stanza.originalSequenceId();
            if (original != null) {
                if (filter.contains(original, stanza.number())) {
                    return false;
                }
                filter.isNew(original, stanza.number()); // The stanza's sender may resend it too.
            }
            boolean isNew = filter.isNew(stanza.sequenceId(), stanza.number());
            chargeFilter();
            return isNew;
        }
        if (!isAheadInLog(stanza)) {
            return false;
        }
        lastLogIndex = stanza.logIndex();
        lastLogNumber = stanza.number();
        return true;
    }

    /** Returns whether {@link #record} would accept the stanza even if it were a duplicate. */
    boolean hasForgotten(QueuedStanza stanza) {
        return !stanza.isFromLog()
                && filter.hasForgotten(
                        Objects.requireNonNullElse(stanza.originalSequenceId(), stanza.sequenceId()), stanza.number());
    }

    /** See {@link DuplicateFilter#mayHaveForgottenSender}. */
    boolean mayHaveForgottenSender(QueuedStanza stanza, long nanos) {
        return !stanza.isFromLog()
                && filter.mayHaveForgottenSender(
                        Objects.requireNonNullElse(stanza.originalSequenceId(), stanza.sequenceId()), nanos);
    }

    private void chargeFilter() {
        if (filterExcess() > filterCharge && !budget.admits(filterExcess() - filterCharge, Priority.UNAUTHENTICATED)) {
            filter.trim(SENDERS_UNDER_PRESSURE);
        }
        long excess = filterExcess();
        if (excess != filterCharge) {
            budget.acquire(excess - filterCharge);
            filterCharge = excess;
        }
    }

    /** A queue that was handed over uses its filter for another second, and is then dropped without a release. */
    private long filterExcess() {
        return isCleared ? 0 : Math.max(0, filter.footprint() - FILTER_ALLOWANCE_BYTES);
    }

    /**
     * Returns whether the stanza is an unavailable presence without payload, to a recipient that has received the
     * sender's available presence. Such a stanza is accepted even if the queue is full, because it frees the memory
     * that is used to track that recipient.
     */
    boolean isEndOfPresence(QueuedStanza stanza) {
        return stanza.stanza() instanceof Presence presence
                && presence.type() == Presence.Type.UNAVAILABLE
                && presence.content().isEmpty()
                && presence.from() instanceof FullJid from
                && presences.contains(from, presence.to());
    }

    void append(QueuedStanza stanza) {
        stanzas.add(stanza);
        if (!stanza.isFromLog() && stanza.stanza() instanceof Presence presence) {
            presences.track(presence, stanza.sequenceId());
        }
    }

    /** Removes the oldest stanzas, which were acknowledged or bounced. */
    void trim(int count) {
        for (int i = 0; i < count && !stanzas.isEmpty(); i++) {
            stanzas.remove();
        }
        handled += count;
    }

    /**
     * Records that a new stream has started, and resets the handled count. {@code id} is the stream's resumption ID, or
     * null if the stream cannot be resumed.
     */
    void startStream(@Nullable String id) {
        resumptionId = id;
        handled = 0;
    }

    @Nullable
    String resumptionId() {
        return resumptionId;
    }

    int handled() {
        return handled;
    }

    StanzaBuffer stanzas() {
        return stanzas;
    }

    RemotePresenceRecipients presences() {
        return presences;
    }

    /** Releases the queue's memory, and returns its stanzas. */
    List<QueuedStanza> clear() {
        isCleared = true;
        chargeFilter();
        presences.clear();
        return stanzas.drain();
    }

    /**
     * Serializes the resumption state and the duplicate filter. The queued stanzas and the tracked presence are sent
     * separately, because they may be too large for one frame.
     */
    void writeState(ByteBuf out) {
        StanzaCodec.text(out, Objects.requireNonNullElse(resumptionId, ""));
        out.writeInt(handled).writeLong(lastLogIndex).writeInt(lastLogNumber);
        filter.write(out);
    }

    void readState(ByteBuf in) {
        String id = StanzaCodec.text(in);
        resumptionId = id.isEmpty() ? null : id;
        handled = in.readInt();
        lastLogIndex = in.readLong();
        lastLogNumber = in.readInt();
        filter = DuplicateFilter.read(in);
        chargeFilter();
    }
}
