package org.trestle.cluster.transport;

import io.netty.buffer.ByteBuf;

/** Receives the output of {@link FrameDecoder} on the link's event loop. */
interface FrameSink {

    /** Called whenever bytes arrive, even if they do not complete a frame. */
    void bytesReceived();

    /** Handles one frame. {@code body} is valid only during the call. */
    void frame(FrameKind kind, String subject, long id, ByteBuf body);

    /** Called when the input is not a valid frame. Nothing more is decoded. */
    void malformed(String reason);
}
