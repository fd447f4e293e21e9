package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.pki.PemText;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.process.DataDirectoryLock;

/** When no node is running, the doctor's first line gives the cause, and nothing is modified. */
final class DoctorMainTest {
    @TempDir
    Path directory;

    private Path data;

    @BeforeEach
    void data() throws IOException {
        data = Files.createDirectory(directory.resolve("data"));
    }

    private String runDoctor(String options, String... more) throws IOException {
        Path config = Files.writeString(
                directory.resolve("trestle.conf"), """
                trestle {
                  data = "%s"
                  domain = example.com
                  listen { address = 127.0.0.1, client = %d, component = %d, cluster = %d, web = null }
                  %s
                }
                """.formatted(data, free(), free(), free(), options));
        ByteArrayOutputStream shown = new ByteArrayOutputStream();
        List<String> words = new ArrayList<>(List.of("--config", config.toString()));
        words.addAll(List.of(more));
        assertEquals(1, DoctorMain.run(words, new PrintStream(shown, true, StandardCharsets.UTF_8)));
        return shown.toString(StandardCharsets.UTF_8);
    }

    private static int free() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            return socket.getLocalPort();
        }
    }

    private static void assertFirstLine(String cause, String output) {
        assertTrue(output.lines().findFirst().orElse("").contains(cause), output);
    }

    @Test
    void stoppedNode() throws IOException {
        String output = runDoctor("");
        assertFirstLine("FAILURE: no node is running in " + data, output);
        assertTrue(output.contains("start it: \"trestle run --config "), output);
        try (Stream<Path> files = Files.list(data)) {
            assertEquals(0, files.count(), "no file was created");
        }
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aNodeThatRunsButDoesNotAnswer() throws IOException {
        try (ServerSocketChannel frozen = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            frozen.bind(UnixDomainSocketAddress.of(data.resolve("admin.sock")));
            assertFirstLine("FAILURE: the node in " + data + " runs, but does not answer", runDoctor(""));
        }
    }

    @Test
    void unknownOptionPrintsOnlyTheError() throws IOException {
        String output = runDoctor("", "--confg=other.conf");
        assertTrue(
                output.startsWith("FAILURE: unknown option --confg=other.conf; usage: trestle doctor [--config FILE]"),
                output);
        assertTrue(!output.contains("users can log in\n"), output);
        assertTrue(
                runDoctor("", "--confg", "--json").startsWith("{\"success\":false,\"error\":\"unknown option --confg"));
    }

    @Test
    void jsonHasTheSameCause() throws IOException {
        String output = runDoctor("", "--json");
        assertTrue(output.startsWith("{\"success\":false,\"cause\":\"no node is running in "), output);
    }

    @Test
    void portInUse() throws IOException {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            assertFirstLine(
                    "port " + other.getLocalPort() + " (clients) on 127.0.0.1 is in use",
                    runDoctor("listen.client = " + other.getLocalPort()));
        }
    }

    @Test
    void anOptionIsWrong() throws IOException {
        assertFirstLine("trestle.conf, line 5: there is no option trestle.lsten", runDoctor("lsten.client = 1"));
    }

    @Test
    void aFileOfTheDataDirectoryCannotBeRead() throws IOException {
        Path closed = Files.writeString(data.resolve("node.key"), "secret");
        Files.setPosixFilePermissions(closed, PosixFilePermissions.fromString("---------"));
        if (Files.getOwner(data).getName().equals("root")) { // root can read every file
            var nobody = data.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
            Files.setOwner(data, nobody);
            Files.setOwner(closed, nobody);
        }
        assertFirstLine("cannot read and write " + closed, runDoctor(""));
    }

    @Test
    void missingKeyFile() throws IOException {
        assertFirstLine("missing.key", runDoctor("tls { key = missing.key, certificate = missing.crt }"));
    }

    @Test
    void theCertificateIsForAnotherName() throws Exception {
        Certificates.KeyAndCertificate made = Certificates.selfSigned(
                CertificateSubject.of(List.of("a.example.net")), Instant.now(), new SecureRandom());
        Files.write(directory.resolve("a.key"), PemText.write(made.key()));
        Files.write(directory.resolve("a.crt"), PemText.write(made.certificate()));
        String output = runDoctor("tls { key = a.key, certificate = a.crt }");
        assertFirstLine("no node is running in", output);
        assertTrue(output.contains("it is for a.example.net, not for example.com"), output);
    }

    @Test
    void aNodeThatHasNotOpenedItsConsoleIsRunning() throws Exception {
        try (DataDirectoryLock starting = DataDirectoryLock.acquire(data)) {
            String output = runDoctor("");
            assertFirstLine(
                    "FAILURE: the node in " + starting.path() + " is running, but its console is not open", output);
            assertFalse(output.contains("start it:"), output);
        }
        assertFirstLine("FAILURE: no node is running", runDoctor(""));
    }
}
