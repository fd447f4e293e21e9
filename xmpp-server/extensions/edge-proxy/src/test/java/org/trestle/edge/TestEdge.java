package org.trestle.edge;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.trestle.edge.protocol.EnrollmentToken;
import org.trestle.net.ServerTls;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.relay.TurnOptions;
import org.trestle.runtime.shell.ConsoleException;

/** A real edge in this process. Each one has its own loopback addresses, so all use the same port numbers. */
public final class TestEdge implements AutoCloseable {
    public static final int TUNNEL = 19291;
    public static final int HTTPS = 19443;
    public static final int CLIENT = 19222;
    public static final int HTTP = 19080;
    public static final int TURN = 19478;
    public static final int TIMEOUT_MILLIS = 60_000;

    private static final AtomicInteger COUNT = new AtomicInteger();

    private final String inner = nextAddress();
    private final String outer = nextAddress();
    private final Options options;
    private final EdgeDataDirectory directory;
    private EnrollmentToken token;
    private @Nullable EdgeProxyServer running;

    /** @param settings additional lines of the configuration, below {@code trestle} */
    public TestEdge(Path parent, String settings) throws Exception {
        Path home = Files.createTempDirectory(parent, "edge");
        options = ConfigFile.read(Files.writeString(
                home.resolve("edge.conf"),
                String.format(Locale.ROOT, """
                trestle {
                  edge { data = data, inner = "%s", outer = "%s", tunnel = %d, https = %d, client = %d, http = %d, timeout = 60 s }
                  turn { port = %d, tls-port = null, relay-ports = "19500-19599" }
                  %s
                }
                """, inner(), outer(), TUNNEL, HTTPS, CLIENT, HTTP, TURN, settings)));
        directory = new EdgeDataDirectory(home.resolve("data"));
        token = directory.initialize(Instant.now(), new SecureRandom());
        start();
    }

    /** Returns an unused loopback address. Each process has its own subnet, because test classes run in parallel. */
    public static String nextAddress() {
        long process = ProcessHandle.current().pid();
        return "127." + (1 + process / 256 % 250) + "." + process % 256 + "." + (1 + COUNT.getAndIncrement() % 250);
    }

    public String inner() {
        return inner;
    }

    public String outer() {
        return outer;
    }

    public InetSocketAddress tunnel() {
        return new InetSocketAddress(inner(), TUNNEL);
    }

    public InetSocketAddress outside(int port) {
        return new InetSocketAddress(outer(), port);
    }

    public EnrollmentToken token() {
        return token;
    }

    /** Does what {@code trestle edge init --reset} does, as if it were run at the given time. */
    public EnrollmentToken reset(Instant now) throws IOException {
        token = directory.initialize(now, new SecureRandom());
        Objects.requireNonNull(running).checkEnrollment();
        return token;
    }

    public void start() throws Exception {
        running = EdgeProxyServer.start(
                EdgeConfig.read(options),
                TurnOptions.read(options),
                new CertificateValidator(ServerTls.Provider.AUTO, null));
    }

    /** Connects as an outside client from the given loopback address. */
    public Socket connect(int port, String from) throws IOException {
        Socket socket = new Socket(InetAddress.getByName(outer()), port, InetAddress.getByName(from), 0);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        return socket;
    }

    /** Waits until the public ports are open or closed. The last of them to change is the HTTP port. */
    public void awaitPorts(boolean open) throws Exception {
        eventually("the public ports are " + (open ? "open" : "closed"), () -> {
            try (Socket probe = connect(HTTP, "127.0.0.1")) {
                return open && probe.isConnected();
            } catch (SocketException refused) {
                return !open;
            }
        });
    }

    /** Polls a condition for which there is no event. */
    public static void eventually(String description, Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MILLIS);
        while (!condition.call()) {
            assertTrue(System.nanoTime() - deadline < 0, "timed out waiting until " + description);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
    }

    /** Reads until the peer closes or resets the connection, and fails if it does neither. */
    public static void assertClosed(Socket socket) throws IOException {
        try {
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketException | SSLException reset) {
            socket.close();
        }
    }

    @Override
    public void close() throws ConsoleException {
        if (running != null) {
            running.close();
            running = null;
        }
    }
}
