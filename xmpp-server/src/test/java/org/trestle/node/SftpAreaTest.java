package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.sshd.client.session.ClientSession;
import org.apache.sshd.sftp.client.SftpClient;
import org.apache.sshd.sftp.client.SftpClientFactory;
import org.apache.sshd.sftp.common.SftpConstants;
import org.apache.sshd.sftp.common.SftpException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.accounts.Operator.Role;

/** Tests transferring keys, certificate requests and certificates by SFTP. */
@Timeout(120)
@Tag("slow")
final class SftpAreaTest {
    @TempDir
    Path data;

    private SshConsoleFixture console;
    private SftpClient ops;

    @BeforeEach
    void open() throws Exception {
        console = new SshConsoleFixture(data);
        console.adminAccounts.operator("ops", Role.ADMIN);
        ops = sftp("ops");
    }

    @AfterEach
    void close() {
        console.close();
    }

    private SftpClient sftp(String name) throws IOException {
        ClientSession session = console.logIn(name, "top-secret");
        return SftpClientFactory.instance().createSftpClient(session);
    }

    private static void put(SftpClient client, String name, byte[] content) throws IOException {
        try (OutputStream out = client.write(name)) {
            out.write(content);
        }
    }

    private static Set<String> names(SftpClient client) throws IOException {
        Set<String> names = new TreeSet<>();
        client.readDir("/").forEach(entry -> names.add(entry.getFilename()));
        names.removeAll(List.of(".", ".."));
        return names;
    }

    private static void assertRefused(int status, Step step) {
        SftpException refused = assertThrows(SftpException.class, step::run);
        assertEquals(status, refused.getStatus(), refused.toString());
    }

    private interface Step {
        void run() throws IOException;
    }

    @Test
    void transferredFilesAreAvailableToCommands() throws Exception {
        assertEquals(0, console.type("ops", "pki csr xmpp1 CN:example.com").exit());
        assertEquals(Set.of("xmpp1.csr", "xmpp1.key"), names(ops));
        try (InputStream request = ops.read("xmpp1.csr")) {
            assertTrue(new String(request.readAllBytes(), StandardCharsets.US_ASCII).contains("CERTIFICATE REQUEST"));
        }
        assertRefused(
                SftpConstants.SSH_FX_PERMISSION_DENIED,
                () -> ops.read("xmpp1.key").readAllBytes());

        put(ops, "/users.csv", "alice@example.com,secret\n".getBytes(StandardCharsets.UTF_8));
        assertRefused(
                SftpConstants.SSH_FX_PERMISSION_DENIED,
                () -> ops.read("users.csv").readAllBytes());
        console.type("ops", "xmpp domain example.com");
        SshConsoleFixture.Answer imported = console.type("ops", "xmpp user import users.csv");
        assertTrue(imported.out().startsWith("SUCCESS: 1 added"), imported.toString());
        SshConsoleFixture.Answer missing = console.type("ops", "xmpp certs server.key server.crt");
        assertEquals(
                "FAILURE: no file server.key was uploaded with sftp, nor is it on the node (\"pki list\")\n",
                missing.out());
    }

    @Test
    void uploadAppearsOnlyWhenComplete() throws Exception {
        put(ops, "a.crt", new byte[] {1, 2, 3});
        SftpClient.CloseableHandle half =
                ops.open("a.crt", SftpClient.OpenMode.Write, SftpClient.OpenMode.Truncate, SftpClient.OpenMode.Create);
        ops.write(half, 0, new byte[] {9}, 0, 1);
        ops.getSession().close(true);
        SshConsoleFixture.until("the incomplete upload is deleted", () -> {
            try (var files = Files.list(data.resolve("pki"))) {
                return files.count() == 1;
            } catch (IOException unreadable) {
                return false;
            }
        });
        assertArrayEquals(new byte[] {1, 2, 3}, Files.readAllBytes(data.resolve("pki/a.crt")));
    }

    @Test
    void rejectsPathsOutsideTheFileStore() throws Exception {
        Files.createDirectory(data.resolve("pki/installed-1"));
        Files.writeString(data.resolve("pki/installed-1/key"), "secret");
        for (String name : List.of("/../../etc/passwd", "installed-1/key", "installed-1", "a b", ".hidden", "x.new")) {
            assertThrows(IOException.class, () -> ops.read(name).readAllBytes(), name);
            assertThrows(IOException.class, () -> put(ops, name, new byte[1]), name);
            assertThrows(IOException.class, () -> ops.stat(name), name);
        }
        assertRefused(SftpConstants.SSH_FX_PERMISSION_DENIED, () -> ops.mkdir("folder"));
        assertThrows(IOException.class, () -> ops.symLink("link", "/etc/passwd"));
        put(ops, "../node.state", new byte[1]);
        assertEquals(Set.of("node.state"), names(ops), "a path cannot leave the file store");
        assertFalse(Files.exists(data.resolve("node.state")));
    }

    @Test
    void onlyAdministratorsWrite() throws Exception {
        put(ops, "a.crt.filepart", new byte[] {1});
        ops.rename("a.crt.filepart", "a.crt");
        ops.setStat("a.crt", new SftpClient.Attributes().perms(0644));
        assertEquals(Set.of("a.crt"), names(ops));
        console.adminAccounts.operator("eyes", Role.AUDIT);
        SftpClient eyes = sftp("eyes");
        assertEquals(Set.of("a.crt"), names(eyes));
        assertRefused(SftpConstants.SSH_FX_PERMISSION_DENIED, () -> put(eyes, "b.crt", new byte[1]));
        assertRefused(SftpConstants.SSH_FX_PERMISSION_DENIED, () -> eyes.remove("a.crt"));
        assertRefused(SftpConstants.SSH_FX_PERMISSION_DENIED, () -> eyes.rename("a.crt", "b.crt"));
        ops.remove("a.crt");
        assertEquals(Set.of(), names(ops));
    }

    @Test
    void limitsFileSize() throws Exception {
        byte[] piece = new byte[1 << 20];
        assertThrows(IOException.class, () -> {
            try (OutputStream out = ops.write("large.csv")) {
                for (int i = 0; i < 17; i++) {
                    out.write(piece);
                }
            }
        });
        assertEquals(Set.of(), names(ops), "the truncated file is not stored");
    }
}
