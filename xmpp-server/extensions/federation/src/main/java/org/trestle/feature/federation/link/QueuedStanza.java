package org.trestle.feature.federation.link;

import io.netty.buffer.ByteBuf;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Principal;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaCodec;

/**
 * An outbound stanza, with the values by which the owner of its link recognizes a duplicate after a failover.
 *
 * @param principal pays for the stanza's memory on this node
 * @param sequenceId identifies who numbered the stanza: the sending session, or the node that first routed it
 * @param number the stanza's sequence number; for a stanza derived from a Raft log entry, its position among the
 *     stanzas that the entry produces for this link
 * @param logIndex the index of the Raft log entry from which every node derives the stanza, or 0
 * @param queuedNanos when this node received the stanza
 */
record QueuedStanza(
        Stanza stanza, Principal principal, String sequenceId, int number, long logIndex, long queuedNanos) {
    private static final int OVERHEAD_BYTES = 256;

    /** Starts the sequence ID of a {@linkplain #resentIn resent} stanza. A slash and the original ID follow the round. */
    private static final String RESENT = "resent-";

    /**
     * Returns this stanza for a new owner that has no replica of its queue. The stanza gets a sequence of its own that
     * names the original one, so that the owner still detects a duplicate, and knows that later presence may have overtaken it.
     *
     * @param round tells this resending of a queue apart from others
     */
    QueuedStanza resentIn(long round, long nanos) {
        String id =
                RESENT + Long.toHexString(round) + '/' + Objects.requireNonNullElse(originalSequenceId(), sequenceId);
        return new QueuedStanza(stanza, principal, id, number, 0, nanos);
    }

    /** Returns the sequence ID that the stanza had before it was {@linkplain #resentIn resent}, or null if it was not. */
    @Nullable
    String originalSequenceId() {
        return sequenceId.startsWith(RESENT) ? sequenceId.substring(sequenceId.indexOf('/') + 1) : null;
    }

    /** Sorts the stanzas of each sequence by their numbers. Each sequence keeps the positions that it has in the list. */
    static List<QueuedStanza> inSequenceOrder(List<QueuedStanza> stanzas) {
        Map<String, Queue<QueuedStanza>> sequences = new HashMap<>();
        for (QueuedStanza stanza : stanzas) {
            if (!stanza.isFromLog()) {
                sequences
                        .computeIfAbsent(
                                stanza.sequenceId,
                                id -> new PriorityQueue<>(
                                        Comparator.comparingInt((QueuedStanza each) -> each.number - stanza.number)))
                        .add(stanza);
            }
        }
        return stanzas.stream()
                .map(stanza -> stanza.isFromLog()
                        ? stanza
                        : Objects.requireNonNull(sequences.get(stanza.sequenceId))
                                .remove())
                .toList();
    }

    boolean isFromLog() {
        return logIndex != 0;
    }

    QueuedStanza queuedAt(long nanos) {
        return new QueuedStanza(stanza, principal, sequenceId, number, logIndex, nanos);
    }

    int bytes() {
        return stanza.footprint() + OVERHEAD_BYTES;
    }

    void write(ByteBuf out) {
        StanzaCodec.text(out, sequenceId);
        out.writeInt(number);
        StanzaCodec.number(out, logIndex);
        StanzaCodec.write(out, stanza);
    }

    /** Decodes a queued stanza from all remaining bytes of {@code in}. */
    static QueuedStanza read(ByteBuf in, Function<Stanza, Principal> payers, long nowNanos) {
        String sequenceId = StanzaCodec.text(in);
        int number = in.readInt();
        long logIndex = StanzaCodec.number(in);
        Stanza stanza = StanzaCodec.read(in);
        return new QueuedStanza(stanza, payers.apply(stanza), sequenceId, number, logIndex, nowNanos);
    }
}
