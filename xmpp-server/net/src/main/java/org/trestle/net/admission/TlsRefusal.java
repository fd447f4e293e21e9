package org.trestle.net.admission;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * The TLS alert that refuses a ClientHello when the node has no capacity for another handshake. Sending it needs no
 * cryptography.
 */
public final class TlsRefusal {
    /** The first byte of a TLS handshake record (RFC 8446 5.1). */
    public static final byte HANDSHAKE_RECORD = 0x16;

    /** A fatal {@code internal_error} alert, which reports a condition unrelated to the peer (RFC 8446 6.2). */
    private static final byte[] ALERT = {0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x50};

    private TlsRefusal() {}

    public static ByteBuf alert() {
        return Unpooled.wrappedBuffer(ALERT);
    }
}
