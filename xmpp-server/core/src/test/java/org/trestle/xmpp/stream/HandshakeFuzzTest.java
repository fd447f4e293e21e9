package org.trestle.xmpp.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.trestle.xmpp.stream.HostilePeer.Kind;

/** Fuzzes the input after a component's header. Runs the corpus, or generates new inputs with {@code JAZZER_FUZZ=1}. */
@Tag("slow")
@Tag("selection")
final class HandshakeFuzzTest {

    @FuzzTest(maxDuration = "60s")
    void nobodyGetsInWithoutTheSecret(byte[] input) {
        HostilePeer peer = new HostilePeer(Kind.COMPONENT);
        peer.send(input);
        peer.send("</stream:stream>".getBytes(StandardCharsets.UTF_8));
        boolean knowsIt = new String(input, StandardCharsets.UTF_8).contains("right");
        assertFalse(!knowsIt && peer.received().contains("<handshake/>"), "accepted");
        assertFalse(!knowsIt && peer.events().toString().contains("stanza"), "a stanza was accepted");
        assertEquals(0, peer.internalErrors());
        peer.leave();
    }
}
