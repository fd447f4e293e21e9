package org.trestle.operations.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.console.DiagnosticFinding;

final class OptionComparisonTest {
    private final Map<String, OptionReport> reports = new LinkedHashMap<>();

    @TempDir
    Path directory;

    private Path write(String node, String name, String text) throws Exception {
        return Files.writeString(
                Files.createDirectories(directory.resolve(node)).resolve(name), text);
    }

    private void node(String name, String text) throws Exception {
        Options options = ConfigFile.read(write(name, "trestle.conf", text));
        List<SharedOption> shared = SharedOption.allOf(options, options.flag("trestle.cluster.witness"));
        reports.put(name, OptionReport.decode(new OptionReport("/trestle.conf", "", List.of(), shared).encode()));
    }

    private String findings() {
        return OptionComparison.findings(reports).stream()
                .map(DiagnosticFinding::text)
                .collect(Collectors.joining());
    }

    private String lines() {
        return findings().lines().skip(2).map(line -> line.strip() + "\n").collect(Collectors.joining());
    }

    @Test
    void twoNewNodesFollowTheSurvivorAndTheirLinesCanBePasted() throws Exception {
        node("old", """
                trestle { web.monitors = ["10.0.0.20/32"], alarms.gather = 1 min, listen.shared = 443, listen.ssh = null }
                """);
        node("new1", "");
        node("new2", "");
        assertEquals(2, OptionComparison.findings(reports).size());

        reports.remove("new2");
        assertEquals("""
                WARNING: new1 differs from old in options on which all nodes should agree: trestle.alarms.gather, \
                trestle.listen.shared, trestle.listen.ssh, trestle.web.monitors
                  unless the values of old are wrong, add this to the end of /trestle.conf on new1, and run "trestle node restart" there:
                  trestle.alarms.gather = "1 min"
                  trestle.listen.shared = 443
                  trestle.listen.ssh = null
                  trestle.web.monitors = ["10.0.0.20/32"]
                """, findings());
        node("new1", lines());
        assertEquals("", findings());
    }

    @Test
    void theMajorityDecidesBetweenConfiguredValues() throws Exception {
        node("a", "trestle.limits.depth = 50");
        node("b", "trestle.limits.depth = 60");
        assertTrue(findings().startsWith("WARNING: b differs from a"), findings());

        node("c", "trestle.limits.depth = 60");
        assertTrue(findings().startsWith("WARNING: a differs from b"), findings());
    }

    @Test
    void spellingsAndAMachinesOwnValuesAreNoDifferences() throws Exception {
        node("a", """
                trestle { cluster.lease = 2000 ms, limits.stanza = 1 MiB, acme { enabled = yes, challenge = AUTO }
                  web.monitors = ["10.0.0.0/8", "fd00::/8"], alarms.mail.server = NULL
                  node { name = a, public-name = a.example.com }, listen { client = 5322, shared = 443 }, site = east }
                """);
        node("b", """
                trestle { limits.stanza = 1048576, acme.enabled = true, web.monitors = ["FD00:0::/8", "10.0.0.0/8"]
                  node.public-name = b.example.com, listen.shared = 8444, log.level = debug, turn.keys = [unused] }
                """);

        assertEquals("", findings());
    }

    @Test
    void anotherNodesNameIsNotOfferedForPasting() throws Exception {
        node("a", "trestle.node.public-name = a.example.com");
        node("b", "");

        assertEquals("# trestle.node.public-name: set this node's own value; a has \"a.example.com\"\n", lines());
    }

    @Test
    void secretsAreComparedButNeitherSentNorShown() throws Exception {
        String options = """
                trestle.alarms.webhook { url = "https://%s.example.com", secret-file = hook }
                trestle.acme.directory = "https://ca.example.com/%<s"
                trestle.outbound.proxy = "http://user:%<s@proxy"
                """;
        write("a", "hook", "Xk7-first-secret\n");
        write("b", "hook", "Xk7-other-secret\n");
        node("a", options.formatted("Xk7"));
        node("b", options.formatted("Xk7b"));

        assertEquals("""
                # trestle.acme.directory: copy this option from a; its value is not shown
                trestle.alarms.webhook.secret-file = "hook"  # and copy that file from a, because its content differs
                # trestle.alarms.webhook.url: copy this option from a; its value is not shown
                """, lines());
        assertFalse(new String(reports.get("a").encode(), StandardCharsets.UTF_8).contains("Xk7"));
    }

    @Test
    void aFileCountsByItsContent() throws Exception {
        String options = "trestle { alarms.webhook.secret-file = %s, outbound.bundle = %<s.pem }";
        write("a", "one", "Xk7-first-secret\n");
        write("a", "one.pem", "AAAA\nBBBB\n");
        write("b", "two.pem", "AAAA\r\nBBBB");
        node("b", options.formatted("two"));
        node("a", options.formatted("one"));
        assertEquals(
                "trestle.alarms.webhook.secret-file = \"one\"  # and copy that file from a, because this node cannot read its own\n",
                lines());

        write("b", "two", "Xk7-first-secret\r\n");
        node("b", options.formatted("two"));
        assertEquals("", findings());
    }

    @Test
    void aWitnessNeedsOnlyTheOptionsOfTheCluster() throws Exception {
        node("a", "trestle { cluster.lease = 5 s, web.monitors = [\"10.0.0.0/8\"] }");
        node("witness", "trestle { cluster.witness = true, limits.depth = 7 }");

        assertEquals("trestle.cluster.lease = \"5 s\"\n", lines());
    }
}
