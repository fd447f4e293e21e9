package org.trestle.deploy.connector;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.Ports;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.TestComponent;

/**
 * Runs the room service of Debian's Prosody, with its default options, as an instance of a call bridge. Prosody cannot be a component, so
 * this class logs in to it as the users' domain, logs in to a connector as the bridge, and copies the bytes between the two streams.
 */
final class ProsodyBridge implements AutoCloseable {
    private static final String LOOPBACK = "127.0.0.1";
    private static final Pattern HEADER = Pattern.compile("<stream:stream[^>]* id=['\"]([^'\"]+)[^>]*>$");
    private static final Pattern HANDSHAKE = Pattern.compile("<handshake[^>]*/>$|</handshake>$");

    private final ServerProcess process = new ServerProcess();
    private final int port = Ports.free(1, List.of(LOOPBACK));
    private final ConnectorProcess connector;
    private final String domain;
    private final String secret;

    ProsodyBridge(Path directory, ConnectorProcess connector, String domain, String secret) throws IOException {
        this.connector = connector;
        this.domain = domain;
        this.secret = secret;
        Path config = Files.writeString(Files.createDirectories(directory).resolve("prosody.cfg.lua"), """
                run_as_root = true
                data_path = "%1$s"
                certificates = "%1$s"
                log = { warn = "*console" }
                modules_disabled = { "c2s", "s2s" }
                component_ports = { %2$d }
                VirtualHost "unused.invalid"
                Component "%3$s"
                component_secret = "%4$s"
                component_conflict_resolve = "kick_old"
                Component "%5$s" "muc"
                """.formatted(
                        directory, port, ProcessCluster.DOMAIN, secret, domain));
        process.start(
                new ProcessBuilder("prosody", "--config", config.toString(), "-F"), directory.resolve("console.log"));
        process.awaitPort(new InetSocketAddress(LOOPBACK, port));
    }

    /** Opens one stream to the connector. Prosody keeps its rooms when that stream ends. */
    void connect() {
        connect(LOOPBACK, text -> {});
    }

    /** Like {@link #connect()}, for a connector on another host. The observer gets each piece of Prosody's input before Prosody does. */
    void connect(String host, Consumer<String> observer) {
        inBackground(() -> {
            try (Socket cluster = logIn(host, connector.componentPort(), domain);
                    Socket rooms = logIn(LOOPBACK, port, ProcessCluster.DOMAIN)) {
                inBackground(() -> {
                    try (cluster) {
                        rooms.getInputStream().transferTo(cluster.getOutputStream());
                    }
                });
                byte[] buffer = new byte[8192];
                for (int length; (length = cluster.getInputStream().read(buffer)) >= 0; ) {
                    observer.accept(new String(buffer, 0, length, UTF_8));
                    rooms.getOutputStream().write(buffer, 0, length);
                }
            }
        });
    }

    private Socket logIn(String host, int serverPort, String as) throws IOException {
        Socket socket = new Socket(host, serverPort);
        socket.setTcpNoDelay(true);
        String header = "<stream:stream xmlns='jabber:component:accept'"
                + " xmlns:stream='http://etherx.jabber.org/streams' to='" + as + "'>";
        String id = exchange(socket, header, HEADER).group(1);
        exchange(socket, "<handshake>" + TestComponent.digest(id + secret) + "</handshake>", HANDSHAKE);
        return socket;
    }

    private static Matcher exchange(Socket socket, String request, Pattern response) throws IOException {
        socket.getOutputStream().write(request.getBytes(UTF_8));
        StringBuilder received = new StringBuilder();
        for (int next; (next = socket.getInputStream().read()) >= 0; ) {
            Matcher matcher = response.matcher(received.append((char) next));
            if (matcher.find()) {
                return matcher;
            }
        }
        throw new EOFException(received.toString());
    }

    private interface StreamTask {
        void run() throws IOException;
    }

    private static void inBackground(StreamTask task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException ended) {
                        System.out.println("a stream of the Prosody bridge has ended: " + ended);
                    }
                },
                "prosody-bridge");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        process.stop();
    }
}
