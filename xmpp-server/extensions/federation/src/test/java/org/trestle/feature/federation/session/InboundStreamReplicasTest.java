package org.trestle.feature.federation.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.duplicate.InboundJournal;

/** Tests updates that arrive late or twice, and the memory limit. */
final class InboundStreamReplicasTest {
    private static final Presence STANZA = Presence.of(Presence.Type.AVAILABLE, Jid.of("a.test"), Jid.of("b.test"));

    private final InboundStreamReplicas replicas = new InboundStreamReplicas();

    private static ByteBuf update(int epoch, int handled, int received) {
        InboundJournal journal = new InboundJournal(0);
        ByteBuf out = new InboundStreamState(epoch, "s", handled, received, journal)
                .encode()
                .writeBoolean(false);
        for (int position = handled + 1; position <= received; position++) {
            journal.add(STANZA, position, 0);
            journal.writeAdded(out);
        }
        return out;
    }

    @Test
    void aRepeatedUpdateAndThoseOfAnEarlierConnectionChangeNothing() {
        replicas.apply("s", update(2, 3, 5));
        ByteBuf before = replicas.get("s").encode();
        replicas.apply("s", update(2, 3, 5));
        replicas.apply("s", update(1, 9, 10));
        replicas.recordCount("s", 9);
        assertEquals(before, replicas.get("s").encode());
    }

    @Test
    void theLargestJournalsLoseTheirEntriesButReuseNoNumber() {
        int entries = 30_000;
        replicas.apply("small", update(1, 0, 1));
        ByteBuf large = update(1, 0, entries);
        List<String> keys = IntStream.range(0, 10).mapToObj(Integer::toString).toList();
        keys.forEach(key -> replicas.apply(key, large.duplicate()));

        assertTrue(replicas.get("small").journal().footprint() > 0);
        long bytes = 0;
        for (String key : keys) {
            InboundStreamState state = replicas.get(key);
            bytes += state.journal().footprint();
            state.journal().continueAfter(state.handled(), state.received());
            assertTrue(state.journal().newNumberAt(1) > entries);
        }
        assertTrue(bytes <= InboundStreamReplicas.MAX_JOURNAL_BYTES);
    }

    @Test
    void aResumptionCombinesTheEntriesOfAnOldAndANewStandby() {
        replicas.apply("old", update(1, 5, 6));
        replicas.apply("new", update(1, 6, 7));
        InboundStreamState lastUpdateOnly =
                new InboundStreamState(1, "s", 5, 7, replicas.get("new").journal());

        InboundStreamState state = replicas.get("old").merge(lastUpdateOnly);

        assertEquals(7, state.received());
        state.journal().continueAfter(state.handled(), state.received());
        assertEquals(6, state.journal().add(STANZA, 6, 0));
        assertEquals(7, state.journal().add(STANZA, 7, 0));
    }

    @Test
    void aSnapshotWithAGapRemovesNoEntry() {
        replicas.apply("s", update(1, 5, 7));
        ByteBuf before = replicas.get("s").encode();

        replicas.apply(
                "s",
                new InboundStreamState(1, "s", 5, 7, new InboundJournal(0))
                        .encode()
                        .writeBoolean(true));

        assertEquals(before, replicas.get("s").encode());
    }
}
