package org.trestle.deploy.bench.turn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.bench.server.BenchmarkCertificate;

/** Uses stub programs that print a version and options as coturn does. */
final class CoturnFinderTest {
    private static final String OLD_OPTIONS = " --no-dtls   Do not start DTLS.\n --no-cli   Turn OFF the CLI.";
    private static final String NEW_OPTIONS = " --no-tls   If --no-tls and --no-dtls are given, or --no-cli ...";

    @TempDir
    private Path directory;

    private Path program(String name, String output, String options) throws IOException {
        Path program = directory.resolve(name);
        Files.writeString(program, """
                #!/bin/sh
                case $1 in
                --version) echo "%s" ;;
                *) echo "%s"; exit 255 ;;
                esac
                """.formatted(output, options));
        assertTrue(program.toFile().setExecutable(true));
        return program;
    }

    private static List<String> names(List<CoturnServer> coturns) {
        return coturns.stream().map(CoturnServer::name).toList();
    }

    @Test
    void aNewerOneIsMeasuredBesideTheUsualOne() throws Exception {
        Path usual = program("a", "4.6.1", OLD_OPTIONS);
        Path newer = program("b", "Coturn-4.17.1 'Gorst'", NEW_OPTIONS);
        List<CoturnServer> both = CoturnFinder.of(List.of(usual), List.of(newer), directory);
        assertEquals(List.of("coturn 4.6.1", "coturn 4.17.1"), names(both));
        assertEquals("(" + newer.toRealPath() + ")", both.get(1).version());
    }

    @Test
    void aCopyOfTheSameReleaseIsMeasuredTooButAnotherNameOfTheSameProgramIsNot() throws Exception {
        Path usual = program("a", "4.6.1", OLD_OPTIONS);
        Path copy = program("b", "4.6.1", OLD_OPTIONS);
        Path link = Files.createSymbolicLink(directory.resolve("c"), usual);
        assertEquals(
                List.of("coturn 4.6.1", "coturn 4.6.1 (2)"),
                names(CoturnFinder.of(List.of(usual, link), List.of(copy, usual), directory)));
    }

    @Test
    void otherProgramIsSkippedIfDiscoveredAndRejectedIfRequested() throws Exception {
        Path other = program("a", "ls (GNU coreutils) 9.1", "");
        assertEquals(List.of(), CoturnFinder.of(List.of(other), List.of(), directory));
        assertTrue(assertThrows(
                        IllegalArgumentException.class, () -> CoturnFinder.of(List.of(), List.of(other), directory))
                .getMessage()
                .contains(other + " is not coturn"));
        Path missing = directory.resolve("missing");
        assertThrows(IllegalArgumentException.class, () -> CoturnFinder.of(List.of(), List.of(missing), directory));
    }

    @Test
    void removedOptionsAreNotPassed() throws Exception {
        BenchmarkCertificate keys = new BenchmarkCertificate(directory.resolve("cert"), directory.resolve("key"));
        CoturnServer old = new CoturnServer(program("a", "4.6.1", OLD_OPTIONS), "old", directory);
        CoturnServer newest = new CoturnServer(program("b", "4.17.2", NEW_OPTIONS), "new", directory);
        assertTrue(old.command(keys).containsAll(List.of("--no-dtls", "--no-cli")));
        assertFalse(newest.command(keys).contains("--no-dtls"));
        assertFalse(newest.command(keys).contains("--no-cli"));
    }
}
