package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.sshd.client.SshClient;
import org.apache.sshd.client.channel.ChannelExec;
import org.apache.sshd.client.channel.ClientChannelEvent;
import org.apache.sshd.client.session.ClientSession;
import org.apache.sshd.common.session.SessionHeartbeatController.HeartbeatType;
import org.trestle.admin.ssh.SshConfig;
import org.trestle.admin.ssh.SshListenerStatus;
import org.trestle.admin.ssh.SshService;
import org.trestle.admin.web.login.TestAdminAccounts;
import org.trestle.auth.accounts.SshAccessStore;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.testing.FreePorts;

/** The SSH console of an in-process node, together with a client. */
final class SshConsoleFixture implements AutoCloseable {
    /** Enough for four nodes with four ports each. */
    private static final int CONSECUTIVE_PORTS = 16;

    static final Duration TIMEOUT = Duration.ofSeconds(30);

    final TestAdminAccounts adminAccounts = new TestAdminAccounts();
    final SshAccessStore access = new SshAccessStore(adminAccounts.tables);
    final FakeNode node;
    final int port;
    final String name;
    private final SshService service;
    private final SshClient client;
    private final Map<String, ClientSession> sessions = new HashMap<>();

    /** The result of a command. */
    record Answer(int exit, String out, String err) {}

    SshConsoleFixture(Path data, ConsoleCommand<?>... more) throws Exception {
        node = new FakeNode(data);
        port = freePort();
        List<ConsoleCommand<?>> verbs = new ArrayList<>(node.commands().commands());
        verbs.addAll(List.of(more));
        NodeConfig config = NodeOptions.load(null, data).node();
        name = config.node().name();
        service = new SshService(
                new SshService.Dependencies(
                        config,
                        node.cluster(),
                        new SshListenerStatus(new SshConfig(port), data),
                        adminAccounts.mechanisms,
                        adminAccounts.operators,
                        access,
                        adminAccounts,
                        new CommandDispatcher(verbs),
                        PkiDirectory.in(data),
                        (verb, parameter) -> List.of()),
                new SimpleMeterRegistry());
        service.start();
        client = client();
    }

    static SshClient client() {
        new SshListenerStatus(
                new SshConfig(0), Path.of("")); // as in a node, this must run before the SSH library is initialized
        SshClient client = SshClient.setUpDefaultClient();
        client.setServerKeyVerifier((session, address, key) -> true);
        client.setKeyIdentityProvider(null);
        client.start();
        return client;
    }

    /**
     * Returns the first of {@link #CONSECUTIVE_PORTS} free ports. They are below the ephemeral range, so that an
     * outgoing connection cannot take one before the service binds it.
     */
    static int freePort() throws IOException {
        return FreePorts.firstOf(CONSECUTIVE_PORTS);
    }

    boolean isOpen() {
        return isOpen("127.0.0.1", port);
    }

    private static boolean isOpen(String host, int port) {
        try (Socket socket = new Socket(host, port)) {
            return socket.getLocalPort() != port; // repeated attempts can connect a socket to itself
        } catch (IOException closed) {
            return false;
        }
    }

    static void until(String what, BooleanSupplier reached) {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        while (!reached.getAsBoolean()) {
            assertTrue(System.nanoTime() < end, what);
            Thread.onSpinWait();
        }
    }

    /** Returns a session that is connected but not yet authenticated. */
    ClientSession connect(String name) throws IOException {
        return connect(client, name, "127.0.0.1", port);
    }

    static ClientSession connect(SshClient client, String name, String host, int port) throws IOException {
        until("SSH is open", () -> isOpen(host, port));
        ClientSession session = client.connect(name, host, port).verify(TIMEOUT).getSession();
        session.setSessionHeartbeat(HeartbeatType.NONE, Duration.ZERO);
        return session;
    }

    ClientSession logIn(String name, String password) throws IOException {
        return logIn(connect(name), password);
    }

    static ClientSession logIn(ClientSession session, String password) throws IOException {
        try {
            session.addPasswordIdentity(password);
            session.auth().verify(TIMEOUT);
            return session;
        } catch (IOException refused) {
            session.close(true);
            throw refused;
        }
    }

    Answer type(String name, String line) throws IOException {
        return type(name, line, InputStream.nullInputStream());
    }

    Answer type(String name, String line, InputStream in) throws IOException {
        ClientSession session = sessions.get(name);
        if (session == null) {
            session = logIn(name, "top-secret");
            sessions.put(name, session);
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        try (ChannelExec channel = session.createExecChannel(line)) {
            channel.setIn(in);
            channel.setOut(out);
            channel.setErr(err);
            channel.open().verify(TIMEOUT);
            channel.waitFor(EnumSet.of(ClientChannelEvent.CLOSED), TIMEOUT);
            Integer exit = channel.getExitStatus();
            assertTrue(exit != null, line + " has ended");
            return new Answer(exit, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
        }
    }

    static InputStream text(String text) {
        return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void close() {
        client.stop();
        service.close();
        adminAccounts.close();
    }
}
