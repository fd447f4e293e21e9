package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.WebApi;

/** Checks the output of a node's {@code /metrics}. */
public final class MetricsChecks {
    private static final Pattern METRIC =
            Pattern.compile("\\b(xmpp|turn|cluster|web|alarms|budget|certificate|jvm|process)_[a-z_]+");

    private MetricsChecks() {}

    /** Returns a client that needs no credentials, because the node trusts loopback for metrics. */
    public static WebApi of(NodeProcess node) {
        return new WebApi(node, "", "");
    }

    /** Fails if {@code file}, a dashboard or a file of rules, names a metric that the node does not export. */
    public static void assertExported(Path file, NodeProcess node) throws IOException {
        Set<String> missing = METRIC.matcher(Files.readString(file))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.toCollection(TreeSet::new));
        assertTrue(missing.size() > 10, () -> file + " names only " + missing);
        of(node).metrics().keySet().forEach(sample -> missing.remove(sample.split("\\{", 2)[0]));
        assertEquals(Set.of(), missing, file.toString());
    }

    public static void assertPromtoolAccepts(NodeProcess node) throws IOException, InterruptedException {
        Programs.need("promtool");
        Path scraped = Files.writeString(node.directory().resolve("metrics.txt"), of(node).get("/metrics"));
        Shell.Result result = Shell.tryRun("sh", "-c", "promtool check metrics <\"$0\"", scraped.toString());
        assertEquals(0, result.exit(), result.text());
    }
}
