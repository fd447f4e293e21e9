package org.trestle.net.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.websocketx.WebSocket13FrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import org.trestle.net.Admission;
import org.trestle.net.buffer.BufferGuard;

/**
 * The connection below a WebSocket. On its event loop.
 *
 * @param ticket of the connection on the HTTP port, given back by the port when it closes
 */
public record WebSocketLink(Channel channel, Admission.Ticket ticket, int mostFrame) {

    /** The client has logged in: it counts no more among strangers, and may send messages of {@link #mostFrame}. */
    public void known() {
        ticket.authenticated();
        ChannelPipeline pipeline = channel.pipeline();
        if (pipeline.get(WebSocket13FrameDecoder.class) != null) {
            pipeline.replace(
                    WebSocket13FrameDecoder.class,
                    "wsdecoder",
                    BufferGuard.of(channel).watch(new WebSocket13FrameDecoder(limits(mostFrame))));
            pipeline.get(WebSocketMessages.class).maxBytes(mostFrame);
        }
    }

    static WebSocketDecoderConfig limits(int mostFrame) {
        return WebSocketDecoderConfig.newBuilder()
                .maxFramePayloadLength(mostFrame)
                .allowExtensions(false)
                .build();
    }
}
