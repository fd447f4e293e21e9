package org.trestle.net.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import org.trestle.net.ListenerConnectionLimiter;
import org.trestle.net.buffer.ConnectionBufferLimiter;

/**
 * The connection that carries a WebSocket. Confined to its event loop.
 *
 * @param ticket the handle through which the connection counts against the connection limits; the HTTP server releases
 *     it when the connection closes
 */
public record UpgradedWebSocketConnection(
        Channel channel, ListenerConnectionLimiter.Ticket ticket, int maxMessageBytes) {

    /** Stops counting the connection as unauthenticated, and raises its message size limit to {@link #maxMessageBytes}. */
    public void authenticated() {
        ticket.authenticated();
        ChannelPipeline pipeline = channel.pipeline();
        if (pipeline.get(WebSocket13FrameDecoder.class) != null) {
            pipeline.replace(
                    WebSocket13FrameDecoder.class,
                    "wsdecoder",
                    ConnectionBufferLimiter.of(channel).watch(new WebSocket13FrameDecoder(limits(maxMessageBytes))));
            pipeline.get(WebSocketMessageAssembler.class).maxBytes(maxMessageBytes);
        }
    }

    static WebSocketDecoderConfig limits(int maxMessageBytes) {
        return WebSocketDecoderConfig.newBuilder()
                .maxFramePayloadLength(maxMessageBytes)
                .allowExtensions(false)
                .build();
    }
}
