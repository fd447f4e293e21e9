package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.server.RoomClients.ROOM;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** The history contains exactly the messages that were delivered to the occupants. */
final class RoomHistoryTest extends RoomFixture {
    private static final String EVENTS = "room-events";

    /** Bob's node has not yet applied the loss of his role. */
    private void bobSendsTooLate(String xml) throws Exception {
        cluster.log().lag(cluster.node(1).id, true);
        Row seat = Objects.requireNonNull(cluster.node(0).tables.get("room-occupants", ROOM + "/bob"));
        commit(Change.of().delete(seat.table(), seat.key()));
        reads(sends(bob, Message.Type.GROUPCHAT, ROOM, xml), "<not-acceptable");
        cluster.log().lag(cluster.node(1).id, false);
    }

    private void commit(Change.Builder change) throws Exception {
        cluster.node(0)
                .tables
                .commit(change.build())
                .toCompletableFuture()
                .get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private List<Row> rowsWith(String text) {
        return cluster.node(0).tables.rows(EVENTS).stream()
                .filter(row -> new String(row.value(), StandardCharsets.ISO_8859_1).contains(text))
                .toList();
    }

    @Test
    void messageRejectedAtCommitIsHiddenAndDeleted() throws Exception {
        sendGroupchat(bob, "in time");
        bobSendsTooLate("<body>too late</body>");
        assertEquals(List.of("in time"), bodies(enters(dave, "dave")));
        assertEquals(List.of("in time"), bodies(archive(alice, ROOM, "")));
        cluster.timers.advance(Duration.ofMillis(1));
        cluster.settle();
        assertEquals(List.of(), rowsWith("too late"));
        assertEquals(1, rowsWith("in time").size());
    }

    @Test
    void subjectFromARemovedOccupantIsIgnored() throws Exception {
        assertDone(setting("changesubject", "1"));
        bobSendsTooLate("<subject>too late</subject>");
        assertLacks("too late", last(enters(dave, "dave")));
    }

    /** A backup restores all rows in one log entry in the same way. */
    @Test
    void restoredHistoryIsKeptAfterItsSenderHasLeft() throws Exception {
        for (String each : List.of("a", "b", "c", "d")) {
            sendGroupchat(bob, each);
            cluster.timers.advance(Duration.ofMillis(1));
        }
        assertDone(set(alice, admin("<item nick='bob' role='none'/>")));
        Change.Builder again = Change.of();
        cluster.node(0).tables.rows(EVENTS).forEach(row -> again.put(EVENTS, row.key(), row.value()));
        commit(again);
        List<Stanza> read = enters(dave, "dave");
        assertEquals(List.of("a", "b", "c", "d"), bodies(read));
        String c = stanzaId(read.get(read.size() - 3));
        assertEquals(List.of("d"), bodies(archive(dave, ROOM, page("<after>" + c + "</after>"))));
    }

    @Test
    void decodesARowWithoutHistoryFields() throws Exception {
        byte[] row = new VersionedEncoding(1).write(out -> {
            out.writeInt(1);
            out.writeByte(0);
            for (String each : List.of("eve", "session", "occupant", "id", "en")) {
                out.writeUTF(each);
            }
            out.writeLong(0);
            VersionedEncoding.bytes(out, Peer.body("old").bytes());
        });
        commit(Change.of().put(EVENTS, ROOM + "/old", row).delete(EVENTS, ROOM + "/-"));
        assertEquals(List.of("old"), bodies(enters(dave, "dave")));
    }
}
