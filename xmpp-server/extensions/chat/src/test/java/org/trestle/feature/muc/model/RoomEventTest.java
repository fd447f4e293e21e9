package org.trestle.feature.muc.model;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;

final class RoomEventTest {
    private static final byte[] CONTENT = "<c/>".getBytes(UTF_8);
    private static final RoomEvent.Reason REASON = new RoomEvent.Reason("actor", "text");
    private static final Occupant ALICE =
            new Occupant("alice", true, Jid.of("a@x/r"), "s", Role.PARTICIPANT, "<p/>".getBytes(UTF_8), 1, 2);
    private static final List<RoomEvent> ONE_OF_EACH = List.of(
            new RoomEvent.GroupMessage("alice", "s", "o", "i", "en", CONTENT, 3),
            new RoomEvent.Joined("s", List.of(110), new HistoryRequest(4, 5, 6)),
            new RoomEvent.PresenceChanged("alice", List.of(100), REASON),
            new RoomEvent.Left(ALICE, true, Affiliation.MEMBER, List.of(303), REASON, "new", CONTENT, "<x/>"),
            new RoomEvent.Left(ALICE, false, Affiliation.NONE, List.of(307), REASON, "", CONTENT, ""),
            new RoomEvent.Reconfigured(List.of(104, 170)));

    /** The expected bytes were written by release 1.7.0. */
    @Test
    void theEncodingNeverChanges() throws IOException {
        assertEquals(
                Set.of(RoomEvent.class.getPermittedSubclasses()),
                ONE_OF_EACH.stream().map(Object::getClass).collect(Collectors.toSet()));
        StringBuilder encoded = new StringBuilder();
        for (RoomEvent event : ONE_OF_EACH) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            RoomEvent.writeAll(List.of(event), new DataOutputStream(bytes));
            encoded.append(HexFormat.of().formatHex(bytes.toByteArray())).append('\n');
        }
        assertEquals("""
                00000001000005616c69636500017300016f0001690002656e0000000000000003000000043c632f3e
                000000010100017301006e00000004000000050000000000000006
                00000001020005616c69636501006400056163746f72000474657874
                00000001030005616c696365000000240100056140782f72000173000b7061727469636970616e7400000000000000000000\
                00020100066d656d62657201012f00056163746f7200047465787400036e6577000000043c632f3e00043c782f3e
                00000001030005616c696365000000280100056140782f72000173000b7061727469636970616e74000000043c702f3e0000\
                0000000000020000046e6f6e6501013300056163746f720004746578740000000000043c632f3e0000
                000000010402006800aa
                """, encoded.toString());
    }
}
