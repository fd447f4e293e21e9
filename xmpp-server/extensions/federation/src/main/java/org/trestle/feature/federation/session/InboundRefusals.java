package org.trestle.feature.federation.session;

import io.netty.buffer.ByteBuf;
import java.util.Map;
import java.util.Objects;
import org.trestle.base.budget.BoundedMap;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;

/**
 * The stanzas of other servers whose errors this node has recently queued or replicated. Such a stanza must not be
 * delivered when its server resends it. A link replicates an error before it writes it, so a node that survives a
 * failure knows of it, and tells the node on which the stream resumes. Confined to the federation event loop.
 */
public final class InboundRefusals {
    private static final int MAX_STREAMS = 256;
    private static final int MAX_PER_STREAM = 256;

    /** The number and the hash of the ID of each refused stanza, by the sequence ID of its error. */
    private final Map<String, Map<Integer, Integer>> bySequence = BoundedMap.lru(MAX_STREAMS);

    public void add(String sequenceId, int number, Stanza error) {
        put(sequenceId, number, Objects.hashCode(error.id()));
    }

    private void put(String sequenceId, int number, int idHash) {
        bySequence
                .computeIfAbsent(sequenceId, first -> BoundedMap.fifo(MAX_PER_STREAM))
                .put(number, idHash);
    }

    boolean contains(String stream, int number, Stanza stanza) {
        return Objects.equals(of(stream).get(number), Objects.hashCode(stanza.id()));
    }

    private Map<Integer, Integer> of(String stream) {
        return bySequence.getOrDefault(StanzaOrigin.refusalOf(stream), Map.of());
    }

    void write(String stream, ByteBuf out) {
        Map<Integer, Integer> refused = of(stream);
        out.writeInt(refused.size());
        refused.forEach((number, idHash) -> out.writeInt(number).writeInt(idHash));
    }

    /** Adds what another node has {@linkplain #write written}. */
    void merge(String stream, ByteBuf in) {
        for (int count = in.readInt(); count > 0; count--) {
            put(StanzaOrigin.refusalOf(stream), in.readInt(), in.readInt());
        }
    }
}
