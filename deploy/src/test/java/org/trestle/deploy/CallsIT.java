package org.trestle.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.bridge.BridgeTraffic;

/**
 * Guests on different nodes exchange audio and video through the relays, also while each node is killed in turn. The
 * steps are in {@code src/test/javascript/calls.mjs}. {@code -Dtrestle.measured=DIR} writes a report, and
 * {@code -Dtrestle.kills=N} sets the number of kills.
 */
@Timeout(1200)
final class CallsIT {
    private static final String MEASURED = System.getProperty("trestle.measured");

    /** Published measurements use the default timing rather than the longer timeouts of tests. */
    private static final String USUAL_TIMING = "trestle.cluster { election = 300 ms, lease = 2 s, submit = 5 s }";

    @TempDir
    Path directory;

    @Test
    void callsSurviveEachNodeFailure() throws Exception {
        PageScript.need();
        CallRecord record = new CallRecord();
        Path noted = directory.resolve("noted");
        try (TestCluster cluster = TestCluster.onLoopback()) {
            if (MEASURED != null) {
                cluster.nodes().forEach(node -> node.configure(USUAL_TIMING));
            }
            cluster.form();
            Map<String, String> secrets = Map.of("cb1." + TestCluster.DOMAIN, cluster.addBridge("cb1"));
            try (BridgeTraffic bridge = new BridgeTraffic(
                    secrets,
                    List.of(cluster.components(2), cluster.components(1), cluster.components(3)),
                    line -> {})) {
                bridge.connect();
                List<String> words =
                        new ArrayList<>(List.of(noted.toString(), System.getProperty("trestle.kills", "3"), "1000"));
                cluster.nodes().forEach(node -> words.add(page(node)));
                assertEquals(
                        List.of("refused", "joined", "seen and heard", "gone on", "left"),
                        PageScript.run("calls.mjs", Map.of(), actions(cluster, record), words.toArray(String[]::new)));
            }
            cluster.node(2).awaitLogged("join case=[2-9A-Z-]{7} .* the relays refused .* code 401", Await.TIMEOUT);
        }
        record.read(noted);
        CallReport report = new CallReport(record);
        System.out.print(report.table());
        if (MEASURED != null) {
            report.write(Path.of(MEASURED));
        }
        for (String guest : record.guests()) {
            assertTrue(record.count(guest, "resumed") > 0, guest + " has resumed no session");
            assertEquals(0, record.count(guest, "new"), guest + " had to log in anew");
            assertEquals(0, record.count(guest, "left"), guest + " saw somebody leave");
        }
    }

    private static Map<String, PageScript.Action> actions(TestCluster cluster, CallRecord record) {
        Map<String, PageScript.Action> actions = new HashMap<>();
        for (int i = 1; i <= 3; i++) {
            NodeProcess node = cluster.node(i);
            actions.put("KILL " + i, () -> {
                record.killed(node);
                node.kill();
            });
            actions.put("START " + i, () -> {
                node.start();
                cluster.awaitHealthy();
            });
        }
        return actions;
    }

    private static String page(NodeProcess node) {
        return "https://" + node.address() + ":" + node.sharedPort() + "/join";
    }
}
