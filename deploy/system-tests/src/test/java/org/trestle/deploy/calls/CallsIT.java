package org.trestle.deploy.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.PageScript;

/**
 * An owner and guests meet in a space, on different nodes and through the relays, while bridges and nodes are killed. The
 * steps are in {@code src/test/javascript/calls.mjs}. {@code -Dtrestle.measured=DIR} writes a report, and
 * {@code -Dtrestle.kills=N} sets the number of node kills.
 */
@Timeout(1200)
@Tag("browser")
final class CallsIT {
    private static final String MEASURED = System.getProperty("trestle.measured");

    /** Published measurements use the default timing rather than the longer timeouts of tests. */
    private static final String USUAL_TIMING = "trestle.cluster { election = 300 ms, lease = 2 s, submit = 5 s }";

    private static final String CALL_ID = "1000";
    private static final String OWNER = "ann@" + ProcessCluster.DOMAIN;
    private static final List<String> STEPS = List.of(
            "refused",
            "joined",
            "seen and heard",
            "chatted",
            "muted",
            "locked",
            "moved to the other bridge",
            "survived a restart of the bridge",
            "removed",
            "survived the loss of a node",
            "left",
            "ended");

    @TempDir
    Path directory;

    @Test
    void callSurvivesTheLossOfBridgesAndNodes() throws Exception {
        PageScript.need();
        CallRecord record = new CallRecord();
        Path noted = directory.resolve("noted");
        try (ProcessCluster cluster = ProcessCluster.onLoopback().withCheapJava()) {
            if (MEASURED != null) {
                cluster.nodes().forEach(node -> node.configure(USUAL_TIMING));
            }
            cluster.form();
            NodeProcess first = cluster.node(1);
            try (BridgeProcess host = new BridgeProcess(first, "bridge1", "trestle.bridge.media = mesh", List.of());
                    BridgeProcess spare =
                            new BridgeProcess(first, "bridge2", "trestle.bridge.media = mesh", List.of())) {
                host.start();
                spare.start();
                cluster.addUser("ann", "pässword of Ann");
                String space = first.command(
                        "space", "add", "Planning", "--call-id", CALL_ID, "--passcode", "2468", "--owner", OWNER);
                host.awaitReady();
                spare.awaitReady();
                Map<String, PageScript.Action> actions = actions(cluster, record);
                // On a busy host, the call may have moved before the first kill.
                actions.put(
                        "KILL THE HOST",
                        () -> hostOfLockedCall(first, host, spare).kill());
                actions.put("RESTART THE LAST BRIDGE", () -> {
                    BridgeProcess last = hostOfLockedCall(first, host, spare);
                    last.kill();
                    last.start();
                });
                actions.put(
                        "END",
                        () -> cluster.nodes().stream()
                                .filter(NodeProcess::alive)
                                .findFirst()
                                .orElseThrow()
                                .command("call", "end", CALL_ID));
                List<String> words = new ArrayList<>(List.of(
                        noted.toString(),
                        System.getProperty("trestle.kills", "1"),
                        CALL_ID,
                        space.substring(space.indexOf("?secret=") + "?secret=".length())
                                .strip()));
                cluster.nodes().forEach(node -> words.add(page(node)));
                assertEquals(
                        STEPS,
                        PageScript.run("calls.mjs", Map.of(), actions, words.toArray(String[]::new)),
                        () -> host.log() + spare.log());
                String logs = host.log() + spare.log();
                assertTrue(logs.contains("not connected to " + first.address()), logs);
            }
            cluster.node(2).awaitLogged("join case=[2-9A-Z-]{7} .* the relays refused .* code 401", Await.TIMEOUT);
        }
        record.read(noted);
        CallReport report = new CallReport(record);
        System.out.print(report.table());
        if (MEASURED != null) {
            report.write(Path.of(MEASURED));
        }
        assertTrue(record.count("Ann", "resumed") > 0, "Ann has resumed no session");
        for (String guest : record.guests()) {
            assertEquals(0, record.count(guest, "new"), guest + " had to log in again");
            assertEquals(0, record.count(guest, "left"), guest + " saw somebody leave");
        }
    }

    private static BridgeProcess hostOfLockedCall(NodeProcess node, BridgeProcess... bridges) {
        String calls = node.list("call", "list", "--json");
        assertTrue(calls.contains("\"locked\":true"), calls);
        return Stream.of(bridges)
                .filter(bridge -> calls.contains("\"bridge\":\"" + bridge.domain() + "\""))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no bridge hosts the call: " + calls));
    }

    private static Map<String, PageScript.Action> actions(ProcessCluster cluster, CallRecord record) {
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
