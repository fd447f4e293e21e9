package org.trestle.turn.net;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/** The DTLS session of one client. It converts datagrams to messages and back. */
final class DtlsEngine {

    /** The size of a handshake datagram, chosen to fit the MTU of every path. */
    private static final int HANDSHAKE_DATAGRAM_BYTES = 1_200;

    /** The maximum size of a record (RFC 6347 section 4.1). */
    private static final int MAX_DATAGRAM_BYTES = 16_384 + 2_048;

    private static final int MARGIN = 64;

    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    /**
     * The iteration limit for the loops that call the SSLEngine to process a datagram or to produce a handshake flight.
     * It keeps those loops from running forever.
     */
    private static final int MAX_STEPS = 64;

    private final SSLEngine engine;
    private final ScratchBuffer scratch;
    private boolean established;

    /**
     * An output buffer that all DTLS engines of one event loop share. A buffer per engine would be wasteful, because it
     * is large and most engines handle only one message.
     */
    static final class ScratchBuffer {
        private ByteBuffer bytes = ByteBuffer.allocate(MAX_DATAGRAM_BYTES + MARGIN);

        private ByteBuffer of(int size) {
            if (bytes.capacity() < size) {
                bytes = ByteBuffer.allocate(size);
            }
            return bytes.clear();
        }
    }

    /** @param scratch the shared output buffer of the event loop on which this engine runs */
    DtlsEngine(SSLContext context, ScratchBuffer scratch) {
        this.scratch = scratch;
        engine = context.createSSLEngine();
        engine.setUseClientMode(false);
        engine.setEnabledCipherSuites(TurnTls.forwardSecret(engine.getEnabledCipherSuites()));
        packetSize(MAX_DATAGRAM_BYTES);
    }

    /**
     * Limits the size of handshake datagrams, so that they fit the MTU of any network path. Call this between the
     * client's first ClientHello and the second one, which carries the cookie.
     */
    void useHandshakePacketSize() {
        packetSize(HANDSHAKE_DATAGRAM_BYTES);
    }

    private void packetSize(int bytes) {
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setMaximumPacketSize(bytes);
        engine.setSSLParameters(parameters);
    }

    /** Returns whether the handshake is complete. */
    boolean isEstablished() {
        return established;
    }

    boolean isClosed() {
        return engine.isInboundDone();
    }

    /**
     * Processes a datagram from the client.
     *
     * @param into receives at most one decrypted message; its position advances
     * @return the datagrams to send in response
     */
    List<byte[]> receive(ByteBuffer datagram, ByteBuffer into) throws SSLException {
        for (int i = 0; i < MAX_STEPS && datagram.hasRemaining(); i++) {
            SSLEngineResult result = engine.unwrap(datagram, into);
            runDelegatedTasks();
            for (int j = 0; j < MAX_STEPS && needsUnwrapAgain(); j++) {
                engine.unwrap(NOTHING, into);
                runDelegatedTasks();
            }
            if (result.bytesConsumed() == 0) {
                break;
            }
        }
        return handshake(false);
    }

    /** Retransmits the last flight. */
    List<byte[]> retransmit() throws SSLException {
        return handshake(true);
    }

    private List<byte[]> handshake(boolean retransmit) throws SSLException {
        List<byte[]> out = new ArrayList<>();
        boolean more = retransmit;
        for (int i = 0; i < MAX_STEPS && (more || engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP); i++) {
            more = false;
            byte[] record = wrap(NOTHING);
            if (record.length > 0) {
                out.add(record);
            }
            runDelegatedTasks();
        }
        if (!established
                && engine.getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING
                && engine.getSession().getProtocol().startsWith("DTLS")) {
            established = true;
            packetSize(MAX_DATAGRAM_BYTES);
        }
        return out;
    }

    /** Encrypts a message into a datagram for the client. The result is empty if the engine cannot produce one. */
    byte[] wrap(ByteBuffer message) throws SSLException {
        ByteBuffer out = scratch.of(engine.getSession().getPacketBufferSize() + MARGIN);
        engine.wrap(message, out);
        byte[] record = new byte[out.position()];
        out.flip();
        out.get(record);
        return record;
    }

    /** Returns the close_notify alert for the client. */
    byte[] close() throws SSLException {
        engine.closeOutbound();
        return wrap(NOTHING);
    }

    private boolean needsUnwrapAgain() {
        return engine.getHandshakeStatus() == HandshakeStatus.NEED_UNWRAP_AGAIN;
    }

    private void runDelegatedTasks() {
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
    }
}
