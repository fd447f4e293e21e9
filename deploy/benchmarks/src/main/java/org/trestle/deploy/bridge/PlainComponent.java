package org.trestle.deploy.bridge;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/** A component that knows only XEP-0114. It has one connection, never reconnects or resends, and detects no duplicates. */
public final class PlainComponent implements AutoCloseable {
    private static final int HANDSHAKE_TIMEOUT_MILLIS = 60_000;

    private final Socket socket = new Socket();
    private volatile boolean closed;

    /**
     * Blocks until the handshake has succeeded. The listeners then run on a thread of this component.
     *
     * @param onLost receives the reason if the stream ends before {@link #close}
     */
    public void connect(
            InetSocketAddress server,
            String domain,
            String secret,
            Consumer<ReceivedStanza> onStanza,
            Consumer<String> onLost)
            throws IOException {
        socket.setTcpNoDelay(true);
        socket.connect(server, HANDSHAKE_TIMEOUT_MILLIS);
        socket.setSoTimeout(HANDSHAKE_TIMEOUT_MILLIS);
        XMLStreamReader in;
        try {
            in = ComponentHandshake.perform(socket.getInputStream(), socket.getOutputStream(), domain, secret);
        } catch (XMLStreamException failure) {
            throw new IOException("the handshake of " + domain + " failed: " + failure.getMessage(), failure);
        }
        socket.setSoTimeout(0);
        Thread reader = new Thread(
                () -> {
                    String reason = read(in, onStanza);
                    if (!closed) {
                        onLost.accept(reason);
                    }
                },
                "component-" + domain);
        reader.setDaemon(true);
        reader.start();
    }

    /** Returns why the stream has ended. */
    private static String read(XMLStreamReader in, Consumer<ReceivedStanza> onStanza) {
        try {
            while (in.hasNext()) {
                if (in.next() == XMLStreamConstants.START_ELEMENT) {
                    if (in.getLocalName().equals("error")) {
                        return "stream error: " + ComponentHandshake.firstChild(in);
                    }
                    onStanza.accept(ReceivedStanza.read(in));
                }
            }
            return "the stream has ended";
        } catch (XMLStreamException failure) {
            return "the connection was lost";
        }
    }

    /** Writes a stanza. Only one thread at a time may call this method. */
    public void send(String xml) throws IOException {
        socket.getOutputStream().write(xml.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void close() throws IOException {
        closed = true;
        socket.close();
    }
}
