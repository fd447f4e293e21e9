package org.trestle.xmpp.stream.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

final class WebSocketTextFrameWriterTest {

    @Test
    void textsOfAnyLengthFollowOneAnother() {
        EmbeddedChannel browser = new EmbeddedChannel(new WebSocket13FrameDecoder(WebSocketDecoderConfig.newBuilder()
                .expectMaskedFrames(false)
                .maxFramePayloadLength(1 << 20)
                .build()));
        ByteBuf out = Unpooled.buffer(16);
        int[] lengths = {0, 1, 125, 126, 127, 1000, 65_535, 65_536, 200_000, 3};
        for (int length : lengths) {
            int from = WebSocketTextFrameWriter.begin(out);
            out.writeCharSequence(text(length), StandardCharsets.US_ASCII);
            WebSocketTextFrameWriter.end(out, from);
        }
        browser.writeInbound(out);
        for (int length : lengths) {
            TextWebSocketFrame frame = browser.readInbound();
            assertEquals(text(length), frame.text());
            frame.release();
        }
        assertNull(browser.readInbound());
    }

    private static String text(int length) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < length; i++) {
            text.append((char) ('a' + i % 23));
        }
        return text.toString();
    }
}
