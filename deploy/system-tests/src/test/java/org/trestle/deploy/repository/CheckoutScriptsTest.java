package org.trestle.deploy.repository;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Shell;
import org.trestle.runtime.shell.BuildInfo;

/** Runs the scripts that inspect the Git checkout, {@code .ci/check-files} and {@code build-info}, on a new repository. */
@Tag("system")
@Tag("selection")
final class CheckoutScriptsTest {
    private static final int MIB = 1024 * 1024;

    @TempDir
    Path checkout;

    @BeforeEach
    void initialize() throws Exception {
        git("init", "-q");
        track("README.md", "text\n".getBytes());
    }

    @Test
    void ciRejectsLargeFilesCoreDumpsAndPrivateKeys() throws Exception {
        byte[] der = KeyPairGenerator.getInstance("EC")
                .generateKeyPair()
                .getPrivate()
                .getEncoded();
        String header = "-----BEGIN PRIVATE KEY-----";
        String pem = header + "\n" + Base64.getMimeEncoder().encodeToString(der) + "\n-----END PRIVATE KEY-----\n";
        track("at the limit", new byte[MIB]);
        track("program", elf(2));
        track("Parser.java", ("String header = \"" + header + "\";").getBytes());
        track("module/src/test/resources/keys/test.key", pem.getBytes());
        Files.write(checkout.resolve("untracked"), new byte[MIB + 1]);
        assertEquals("", Shell.run("../.ci/check-files", checkout.toString()).strip());

        track("over the limit", new byte[MIB + 1]);
        track("module/src/test/resources/crash", elf(4));
        track("conf/server.txt", pem.getBytes());
        track("conf/server.der", der);
        track(
                "module/src/test/java/Key.java",
                pem.replace("\r", "").replace("\n", "\\n").getBytes());
        var result = Shell.tryRun("../.ci/check-files", checkout.toString());

        assertEquals(1, result.exit());
        assertEquals(
                List.of(
                        "conf/server.der contains a private key",
                        "conf/server.txt contains a private key",
                        "module/src/test/java/Key.java contains a private key",
                        "module/src/test/resources/crash is a core dump",
                        "over the limit is larger than 1 MiB"),
                result.text()
                        .lines()
                        .map(line -> line.replaceAll("^check-files: |[,;].*", ""))
                        .sorted()
                        .toList());
        assertTrue(Files.readAllLines(Path.of("../.ci/run")).contains(".ci/check-files"));
    }

    /** The release check gives the linters one of its cores, which they would keep for long with a lower priority. */
    @Test
    void theLintersKeepThePriorityOfTheirCaller() throws Exception {
        // These fields are the nice value and the scheduling policy.
        Path maven = Files.writeString(checkout.resolve("mvn"), "#!/bin/sh\ncut -d ' ' -f 19,41 /proc/self/stat\n");
        assertTrue(maven.toFile().setExecutable(true));
        assertEquals(
                Shell.run(maven.toString()),
                Shell.run("env", "PATH=" + checkout + ":" + System.getenv("PATH"), "PYTHON=true", "../.ci/lint"));
    }

    @Test
    void buildRecordsItsCommitOrSaysThatItHasNone() throws Exception {
        git("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-q", "-m", "first");
        String commit = git("rev-parse", "--short=8", "HEAD").strip();
        assertEquals("1.2.3 (commit " + commit + ")", build(checkout).text());

        Files.writeString(checkout.resolve("README.md"), "changed\n");
        assertEquals(commit + "-dirty", build(checkout).commit());

        Path unpacked = Files.createDirectory(checkout.resolve("unpacked sources"));
        assertEquals(
                "1.2.3 (commit unknown: not built in a Git checkout)",
                build(unpacked).text());
    }

    @Test
    void eachCommitGivesThePackageAHigherRevision() throws Exception {
        String previous = "1.2.3";
        for (int i = 0; i < 3; i++) {
            git("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--allow-empty", "-m", "next");
            String version = "1.2.3-"
                    + Shell.run("src/package/revision", checkout.toString()).strip();
            assertEquals(
                    0,
                    Shell.tryRun("dpkg", "--compare-versions", previous, "lt", version)
                            .exit(),
                    version);
            previous = version;
        }
    }

    private static BuildInfo build(Path sources) throws Exception {
        Path file = sources.resolve("lib/build.properties");
        Shell.run(
                "env", "-u", "TRESTLE_COMMIT", "src/package/build-info", sources.toString(), "1.2.3", file.toString());
        return BuildInfo.read(file.getParent());
    }

    /** Returns the header of a 64-bit ELF file. The type is 2 for a program and 4 for a core dump. */
    private static byte[] elf(int type) {
        byte[] header = Arrays.copyOf(HexFormat.of().parseHex("7f454c46020101"), 64);
        header[16] = (byte) type;
        return header;
    }

    private void track(String name, byte[] content) throws IOException, InterruptedException {
        Path file = checkout.resolve(name);
        Files.createDirectories(file.getParent());
        Files.write(file, content);
        git("add", name);
    }

    private String git(String... arguments) throws IOException, InterruptedException {
        return Shell.run(Stream.concat(Stream.of("git", "-C", checkout.toString()), Stream.of(arguments))
                .toArray(String[]::new));
    }
}
