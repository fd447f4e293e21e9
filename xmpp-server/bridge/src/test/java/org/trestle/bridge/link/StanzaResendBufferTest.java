package org.trestle.bridge.link;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class StanzaResendBufferTest {
    private final StanzaResendBuffer output = new StanzaResendBuffer();

    /** Switches to a new connection, and returns what is written to it. A sequence request is shown as its count. */
    private List<String> connect() {
        List<String> written = new ArrayList<>();
        output.switchTo(bytes -> written.add(new String(bytes, UTF_8).replaceAll(".* count='(\\d+)'.*", "$1")));
        return written;
    }

    private void send(String stanza) {
        assertTrue(output.send(stanza.getBytes(UTF_8)));
    }

    @Test
    void onlyUnacknowledgedStanzasAreResentWithTheirNumbers() {
        List<String> first = connect();
        send("a");
        send("b");
        output.answered("sequence-0", true);
        send("c");
        output.answered("sequence-2", true);
        assertEquals(List.of("0", "a", "b", "2", "c", "3"), first);

        output.switchTo(null);
        send("d");
        assertEquals(List.of("2", "c", "d"), connect());
    }

    @Test
    void aRefusedRequestAcknowledgesNothing() {
        connect();
        output.answered("sequence-0", true);
        send("a");
        output.answered("sequence-1", false);
        assertEquals(List.of("0", "a"), connect());
    }

    @Test
    void theQueueIsBounded() {
        assertTrue(output.send(new byte[StanzaResendBuffer.MAX_UNACKNOWLEDGED_BYTES]));
        assertFalse(output.send(new byte[1]));
    }
}
