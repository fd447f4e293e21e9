package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.auth.accounts.Operator.Role;
import org.trestle.cluster.pki.PemText;
import org.trestle.runtime.pki.TestCa;

/** Tests the SSH console and the file area with OpenSSH's ssh, scp and sftp. */
@Timeout(120)
@Tag("system")
final class OpenSshTest {
    private static final String ADMIN = "ops@127.0.0.1";
    private static final String AUDITOR = "eyes@127.0.0.1";

    @TempDir
    Path data;

    @TempDir
    Path desk;

    private SshConsoleFixture console;

    private record Result(int exit, String output) {}

    @BeforeEach
    void open() throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/scp")), "OpenSSH is not on this machine (.ci/run installs it)");
        console = new SshConsoleFixture(data);
        console.adminAccounts.operator("ops", Role.ADMIN);
        console.adminAccounts.operator("eyes", Role.AUDIT);
        succeeds(run("", List.of("ssh-keygen", "-q", "-N", "", "-t", "ed25519", "-f", "key")));
        for (String name : List.of("ops", "eyes")) {
            console.access
                    .keys(name, Files.readAllLines(desk.resolve("key.pub")))
                    .toCompletableFuture()
                    .get(60, TimeUnit.SECONDS);
        }
        Files.writeString(desk.resolve("config"), """
                Port %d
                BatchMode yes
                StrictHostKeyChecking no
                UserKnownHostsFile known
                LogLevel ERROR
                IdentitiesOnly yes
                IdentityAgent none
                IdentityFile key
                """.formatted(console.port));
        SshConsoleFixture.until("SSH is open", console::isOpen);
    }

    @AfterEach
    void close() {
        if (console != null) {
            console.close();
        }
    }

    private Result run(String input, List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .directory(desk.toFile())
                .redirectErrorStream(true)
                .start();
        if (!input.isEmpty()) {
            try (OutputStream in = process.getOutputStream()) {
                in.write(input.getBytes(StandardCharsets.UTF_8));
            }
        }
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return new Result(process.waitFor(), output);
    }

    private Result client(String input, String program, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(program, "-F", "config"));
        command.addAll(List.of(arguments));
        return run(input, command);
    }

    private Result scp(String from, String to) throws IOException, InterruptedException {
        return client("", "scp", from, to);
    }

    private static String succeeds(Result result) {
        assertEquals(0, result.exit(), result.output());
        return result.output();
    }

    @Test
    void scpReplacesAFileAndAResumedUploadDoesNotDamageIt() throws Exception {
        for (String content : List.of("the first version", "second", "the third and longest version")) {
            Files.writeString(desk.resolve("users.csv"), content);
            succeeds(scp("users.csv", ADMIN + ":"));
            assertEquals(content, Files.readString(data.resolve("pki/users.csv")));
        }
        Files.writeString(desk.resolve("users.csv"), "the third and longest version, continued");
        assertNotEquals(0, client("reput users.csv\n", "sftp", "-b", "-", ADMIN).exit());
        assertEquals("the third and longest version", Files.readString(data.resolve("pki/users.csv")));
    }

    @Test
    void downloadOmitsTextBesideACertificate() throws Exception {
        String pem = new String(PemText.write(TestCa.root("Test").certificate()), StandardCharsets.US_ASCII);
        Files.writeString(desk.resolve("noted.crt"), "Key password: plum-tree\n" + pem + "bob,secret\n");
        succeeds(scp("noted.crt", ADMIN + ":"));
        succeeds(scp(AUDITOR + ":noted.crt", "by-scp.crt"));
        succeeds(client("get noted.crt by-sftp.crt\n", "sftp", "-b", "-", AUDITOR));
        assertEquals(pem, Files.readString(desk.resolve("by-scp.crt")));
        assertEquals(pem, Files.readString(desk.resolve("by-sftp.crt")));
    }

    @Test
    void doctorRunsUnderItsShellName() throws Exception {
        Result expected = client("", "ssh", AUDITOR, "xmpp doctor --json");
        assertTrue(expected.output().contains("\"findings\""), expected.output());
        assertEquals(expected, client("", "ssh", AUDITOR, "doctor --json"));
        assertEquals(expected, client("", "ssh", AUDITOR, "trestle doctor --json"));
    }

    @Test
    void onlyAnAdministratorDownloadsABackup() throws Exception {
        String passphrase = "correct horse battery\n";
        String snapshot = "backup snapshot nightly --password-file -";
        assertEquals(1, client("short\n", "ssh", ADMIN, snapshot).exit());
        try (Stream<Path> files = Files.list(data.resolve("pki"))) {
            assertEquals(List.of(), files.toList(), "a failed command leaves no file");
        }
        String output = succeeds(client(passphrase, "ssh", ADMIN, snapshot));
        assertTrue(output.contains("download it with sftp or scp"), output);
        assertTrue(client(passphrase, "ssh", ADMIN, snapshot).output().contains("already exists"));
        long size = Files.size(data.resolve("pki/nightly.bak"));
        succeeds(client(passphrase, "ssh", ADMIN, snapshot + " --force"));
        assertTrue(Files.size(data.resolve("pki/nightly.bak")) < size * 3 / 2, "a backup omits earlier backups");
        succeeds(client(passphrase, "ssh", ADMIN, "backup check nightly.bak --password-file -"));

        assertNotEquals(0, scp(AUDITOR + ":nightly.bak", ".").exit());
        assertFalse(Files.exists(desk.resolve("nightly.bak")));
        succeeds(scp(ADMIN + ":nightly.bak", "."));
        assertEquals(-1, Files.mismatch(desk.resolve("nightly.bak"), data.resolve("pki/nightly.bak")));

        // A secret file does not become downloadable by taking the name of a backup.
        succeeds(client("put key\nrename key nightly.bak\n", "sftp", "-b", "-", ADMIN));
        assertNotEquals(0, scp(ADMIN + ":nightly.bak", "key-copy").exit());
    }
}
