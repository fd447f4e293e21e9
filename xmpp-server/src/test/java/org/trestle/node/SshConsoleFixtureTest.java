package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.Security;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.sshd.client.channel.ChannelDirectTcpip;
import org.apache.sshd.client.session.ClientSession;
import org.apache.sshd.common.config.keys.KeyUtils;
import org.apache.sshd.common.config.keys.PublicKeyEntry;
import org.apache.sshd.common.util.net.SshdSocketAddress;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.accounts.Operator.Role;

/** Tests SSH authentication and which requests a client may make. */
@Timeout(120)
@Tag("slow")
final class SshConsoleFixtureTest {
    private SshConsoleFixture console;

    @BeforeEach
    void open(@TempDir Path data) throws Exception {
        console = new SshConsoleFixture(data);
    }

    @AfterEach
    void close() {
        console.close();
    }

    @Test
    void portIsOpenOnlyWhileAnAccountMayLogIn() throws Exception {
        assertFalse(console.isOpen());
        console.adminAccounts.operator("ops", Role.ADMIN);
        SshConsoleFixture.until("the port opens for the first account", console::isOpen);
        ClientSession session = console.logIn("ops", "top-secret");
        console.adminAccounts.operators.del("ops").toCompletableFuture().get(60, TimeUnit.SECONDS);
        SshConsoleFixture.until("the port closes after the last account is deleted", () -> !console.isOpen());
        SshConsoleFixture.until("the session of the deleted account is closed", session::isClosed);
    }

    /** An example is an account that a release without SSH created for the web pages. */
    @Test
    void accountWithoutSshAccessIsRefused() throws Exception {
        console.adminAccounts.operator("ops", Role.ADMIN);
        console.adminAccounts.operator("pages", Role.ADMIN);
        console.access.setGranted("pages", false).toCompletableFuture().get(60, TimeUnit.SECONDS);
        IOException refused = assertThrows(IOException.class, () -> console.logIn("pages", "top-secret"));
        assertTrue(refused.getMessage().contains("user ssh enable pages"), refused.getMessage());
        console.access.setGranted("ops", false).toCompletableFuture().get(60, TimeUnit.SECONDS);
        SshConsoleFixture.until("closed", () -> !console.isOpen());
    }

    @Test
    void commandsHaveTheirExitCodesAndStreams() throws Exception {
        console.adminAccounts.operator("ops", Role.ADMIN);
        SshConsoleFixture.Answer status = console.type("ops", "xmpp status --check");
        assertEquals(2, status.exit());
        assertTrue(status.out().startsWith("STATUS"), status.out());
        SshConsoleFixture.Answer json = console.type("ops", "xm cl st --json");
        assertEquals(0, json.exit());
        assertTrue(json.out().startsWith("{\"state\":"), json.out());
        SshConsoleFixture.Answer which = console.type("ops", "xmpp do example.com");
        assertEquals(
                new SshConsoleFixture.Answer(1, "FAILURE: \"xmpp do\" is ambiguous: it may be doctor or domain\n", ""),
                which);
        assertEquals(0, console.type("ops", "xmpp domain example.com").exit());
        SshConsoleFixture.Answer added = console.type(
                "ops", "xmpp user add \"alice@example.com\" --password-file -", SshConsoleFixture.text("her secret\n"));
        assertEquals(new SshConsoleFixture.Answer(0, "SUCCESS: user alice@example.com added\n", ""), added);
        assertTrue(console.type("ops", "xmpp user add bob@example.com").out().contains("ssh -t"));
        assertTrue(console.type("ops", "scp -t .").err().contains("sftp"));
    }

    @Test
    void rolesApplyAsOnTheWebPages() throws Exception {
        console.adminAccounts.operator("eyes", Role.AUDIT);
        console.adminAccounts.operator("script", Role.API);
        assertEquals(0, console.type("eyes", "xmpp cluster status").exit());
        SshConsoleFixture.Answer refused = console.type("eyes", "xmpp domain example.com");
        assertEquals(1, refused.exit());
        assertTrue(refused.out().contains("is read-only"), refused.out());
        assertEquals(1, console.type("eyes", "turn --show-secrets").exit());
        assertEquals(0, console.type("script", "xmpp domain example.com").exit());
    }

    @Test
    void wrongPasswordsAreLoggedAndCounted() throws Exception {
        console.adminAccounts.operator("ops", Role.ADMIN);
        assertThrows(IOException.class, () -> console.logIn("ops", "wrong"));
        assertThrows(IOException.class, () -> console.logIn("admin@example.com", "top-secret"));
        assertEquals(
                List.of("127.0.0.1 ops wrong-password", "127.0.0.1 admin@example.com no-account"),
                console.adminAccounts.journal);
        for (int i = 0; i < 10; i++) {
            String guess = "wrong" + i;
            assertThrows(IOException.class, () -> console.logIn("ops", guess));
        }
        IOException enough = assertThrows(IOException.class, () -> console.logIn("ops", "top-secret"));
        assertTrue(enough.getMessage().contains("too many logins have failed"), enough.getMessage());
    }

    @Test
    void publicKeyLoginNeedsNoPassword() throws Exception {
        console.adminAccounts.operator("ops", Role.ADMIN);
        KeyPair pair = KeyUtils.generateKeyPair("ssh-ed25519", 256);
        try (ClientSession unauthenticated = console.connect("ops")) {
            unauthenticated.addPublicKeyIdentity(pair);
            assertThrows(IOException.class, () -> unauthenticated.auth().verify(SshConsoleFixture.TIMEOUT));
        }
        console.access
                .keys("ops", List.of(PublicKeyEntry.toString(pair.getPublic()) + " desk"))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        try (ClientSession session = console.connect("ops")) {
            session.addPublicKeyIdentity(pair);
            session.auth().verify(SshConsoleFixture.TIMEOUT);
            assertTrue(session.isAuthenticated());
        }
        assertEquals(List.of("127.0.0.1 ops logged in"), console.adminAccounts.journal);
    }

    /** TLS cannot find the keys of certificates once Bouncy Castle is registered as a provider. */
    @Test
    void theLibraryDoesNotChangeTheSecurityProviders() throws Exception {
        console.adminAccounts.operator("ops", Role.ADMIN);
        assertEquals(0, console.type("ops", "xmpp status").exit());
        assertNull(Security.getProvider("BC"));
    }

    @Test
    void nothingIsForwarded() throws Exception {
        console.adminAccounts.operator("ops", Role.ADMIN);
        try (ClientSession session = console.logIn("ops", "top-secret")) {
            SshdSocketAddress here = new SshdSocketAddress("127.0.0.1", console.port);
            ChannelDirectTcpip tunnel = session.createDirectTcpipChannel(null, here);
            assertThrows(IOException.class, () -> tunnel.open().verify(SshConsoleFixture.TIMEOUT));
            assertThrows(
                    Exception.class,
                    () -> session.startRemotePortForwarding(new SshdSocketAddress("127.0.0.1", 0), here));
        }
    }

    private Socket unauthenticated() throws IOException {
        Socket socket = new Socket("127.0.0.1", console.port);
        socket.setSoTimeout((int) SshConsoleFixture.TIMEOUT.toMillis());
        socket.getOutputStream().write("SSH-2.0-test\r\n".getBytes(StandardCharsets.US_ASCII));
        assertEquals('S', socket.getInputStream().read());
        return socket;
    }

    @Test
    void idleConnectionsDoNotLockOutOperator() throws Exception {
        console.adminAccounts.operator("ops", Role.ADMIN);
        SshConsoleFixture.until("SSH is open", console::isOpen);
        List<Socket> idle = new ArrayList<>();
        try {
            for (int i = 0; i < 12; i++) {
                idle.add(unauthenticated());
            }
            try (ClientSession session = console.logIn("ops", "top-secret")) {
                assertTrue(session.isAuthenticated());
            }
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    @Test
    void idleShellsOfAnotherAccountDoNotLockOutAdministrator() throws Exception {
        console.adminAccounts.operator("ops", Role.ADMIN);
        console.adminAccounts.operator("eyes", Role.AUDIT);
        ClientSession earlier = console.logIn("ops", "top-secret");
        List<ClientSession> idle = new ArrayList<>();
        for (int i = 0; i < 13; i++) {
            idle.add(console.logIn("eyes", "top-secret"));
            for (int shells = 0; shells < 8; shells++) {
                idle.get(i).createShellChannel().open().verify(SshConsoleFixture.TIMEOUT);
            }
        }
        assertEquals(0, console.type("ops", "xmpp cluster status").exit());
        SshConsoleFixture.until("the longest idle connection is closed", idle.get(0)::isClosed);
        assertTrue(earlier.isOpen());
    }

    @Test
    void idleLoginsOfAnotherAccountDoNotLockOutAdministrator() throws Exception {
        console.adminAccounts.operator("ops", Role.ADMIN);
        console.adminAccounts.operator("eyes", Role.AUDIT);
        KeyPair pair = KeyUtils.generateKeyPair("ssh-ed25519", 256);
        console.access
                .keys("eyes", List.of(PublicKeyEntry.toString(pair.getPublic())))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        ClientSession earlier = console.logIn("ops", "top-secret");
        for (int i = 0; i < 64; i++) {
            ClientSession idle = console.connect("eyes");
            idle.addPublicKeyIdentity(pair);
            idle.auth().verify(SshConsoleFixture.TIMEOUT);
        }
        assertEquals(0, console.type("ops", "xmpp cluster status").exit());
        assertTrue(earlier.isOpen());
    }

    @Test
    void limitsInputBeforeLogin() throws Exception {
        console.adminAccounts.operator("ops", Role.ADMIN);
        SshConsoleFixture.until("SSH is open", console::isOpen);
        // SSH_MSG_IGNORE with an empty string, padded to 16 bytes.
        byte[] ignored = HexFormat.of().parseHex("0000000c060200000000000000000000".repeat(1024));
        try (Socket socket = unauthenticated()) {
            assertThrows(IOException.class, () -> {
                for (int i = 0; i < 2048; i++) {
                    socket.getOutputStream().write(ignored);
                }
            });
        }
    }
}
