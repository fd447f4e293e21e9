package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.edge.protocol.EnrollmentToken;

final class EdgeMainTest {
    @TempDir
    Path directory;

    private String run(int expectedExit, String... words) {
        ByteArrayOutputStream shown = new ByteArrayOutputStream();
        PrintStream stream = new PrintStream(shown, true, StandardCharsets.UTF_8);
        List<String> all = new ArrayList<>(List.of(words));
        all.add("--config=" + directory.resolve("edge.conf"));
        int exit = EdgeMain.run(all, stream, stream);
        assertEquals(expectedExit, exit, shown.toString(StandardCharsets.UTF_8));
        return shown.toString(StandardCharsets.UTF_8);
    }

    private static EnrollmentToken token(String output) {
        return EnrollmentToken.parse(output.substring(output.lastIndexOf(' ')));
    }

    @Test
    void initWritesTheConfigurationAndPrintsTheCommandForANode() throws Exception {
        String[] init = {
            "init",
            "--data",
            directory.resolve("my data").toString(),
            "--inner",
            "127.0.0.8",
            "--outer=127.0.0.9",
            "--public-address",
            "203.0.113.5",
            "--turn-name",
            "turn.example.net"
        };
        String first = run(0, init);
        String second = run(0, init);

        assertTrue(
                first.matches("(?s).*reach it at 203.0.113.5.*trestle edge add \\S+ 127.0.0.8 trestle-edge-\\w+\n"),
                first);
        assertEquals(token(first).fingerprint(), token(second).fingerprint());
        assertNotEquals(token(first).secret(), token(second).secret());
        assertEquals(
                "turn.example.net",
                NodeOptions.load(directory.resolve("edge.conf"), null).turn().name());
        assertEquals(
                "rwx------",
                PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("my data"))));
        assertTrue(run(1, "init", "--inner", "127.0.0.7").contains("set trestle.edge.inner in that file"));
    }

    @ParameterizedTest
    @CsvSource({
        "--inner,          dmz.example.net, an IPv4 or IPv6 address",
        "--outer,          203.0.113.5,     belongs in trestle.edge.public-address",
        "--public-address, 0.0.0.0,         as clients see it",
        "--turn-name,      *.example.net,   wildcard",
        "--publish,        x,               unknown option --publish"
    })
    void aWrongOptionLeavesNoFile(String option, String value, String message) {
        String output = run(1, "init", "--data", directory.resolve("data").toString(), option, value);

        assertTrue(output.contains(message), output);
        assertFalse(Files.exists(directory.resolve("edge.conf")));
        assertFalse(Files.exists(directory.resolve("data")));
    }

    @Test
    void anEdgeWithoutAKeyOrWithADamagedOneSaysWhatToDo() throws Exception {
        Files.writeString(directory.resolve("edge.conf"), "trestle.edge.data = data");
        assertTrue(run(1, "run").contains("create it with \"trestle edge init\""));

        Files.writeString(directory.resolve("data/identity"), "\1garbage");
        assertTrue(run(1, "run").contains("move the file aside"));
    }

    @Test
    void twoOptionsCannotShareAPort() throws Exception {
        Files.writeString(directory.resolve("edge.conf"), "trestle.edge { data = data, client = 443 }");

        assertTrue(run(1, "run").contains("trestle.edge.client = 443, expected a port that no other option"));
    }
}
