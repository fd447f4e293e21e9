package org.trestle.deploy.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.BridgeProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.client.PageScript;

/**
 * Browsers meet through the bridge's private Janus, while Janus, the bridge and a node are killed. The steps are in {@code
 * src/test/javascript/large-call.mjs}, which prints the recovery times. {@code -Dtrestle.participants=12} sets the size of the
 * call, and {@code -Dtrestle.timing=default} gives the cluster its default timeouts, as a measurement needs.
 */
@Timeout(1200)
@Tag("browser")
final class LargeCallIT {
    private static final String DEFAULT_TIMING = "trestle.cluster { election = 300 ms, lease = 2 s, submit = 5 s }";
    private static final String CALL_ID = "1000";
    private static final List<String> STEPS = List.of(
            "everyone sees everyone",
            "active speaker",
            "switched layers",
            "shared a screen",
            "muted in Janus",
            "left and came back",
            "survived the loss of Janus",
            "survived the loss of the bridge",
            "survived the loss of a node");

    @Test
    void callThroughJanusSurvivesTheLossOfEachProcess() throws Exception {
        PageScript.need();
        Programs.need("janus");
        try (IsolatedHost host = new IsolatedHost();
                ProcessCluster cluster = ProcessCluster.of(15_000, i -> "127.0.0." + i, i -> host.wrapper())
                        .withCheapJava()) {
            if ("default".equals(System.getProperty("trestle.timing"))) {
                cluster.nodes().forEach(node -> node.configure(DEFAULT_TIMING));
            }
            cluster.form();
            NodeProcess first = cluster.node(1);
            try (BridgeProcess bridge = new BridgeProcess(first, "bridge1", "", host.wrapper())) {
                bridge.start();
                cluster.addUser("ann", "password of Ann");
                first.command(
                        "space",
                        "add",
                        "All hands",
                        "--call-id",
                        CALL_ID,
                        "--passcode",
                        "none",
                        "--owner",
                        "ann@" + ProcessCluster.DOMAIN);
                bridge.awaitReady();
                String status = first.list("bridge", "status");
                assertTrue(status.contains("janus"), () -> status + bridge.log());
                assertIsPrivate(bridge.janus(), host);
                assertEquals(STEPS, runCall(host, cluster, bridge), bridge::log);
            }
        }
    }

    private static List<String> runCall(IsolatedHost host, ProcessCluster cluster, BridgeProcess bridge)
            throws Exception {
        Map<String, PageScript.Action> actions = new HashMap<>(Map.of(
                "KILL JANUS", () -> assertTrue(bridge.janus().destroyForcibly()), "KILL THE BRIDGE", () -> {
                    ProcessHandle janus = bridge.janus();
                    bridge.kill();
                    bridge.start();
                    // A process that has exited has no command, even before it is reaped.
                    Await.untilTrue(
                            Await.TIMEOUT,
                            () -> "Janus ends with its bridge",
                            () -> janus.info().command().isEmpty());
                }));
        cluster.nodes().forEach(node -> actions.put("KILL THE NODE AT " + node.address(), node::kill));
        List<String> words = new ArrayList<>(List.of(System.getProperty("trestle.participants", "3"), CALL_ID));
        cluster.nodes().forEach(node -> words.add("https://" + node.address() + ":" + node.sharedPort() + "/join"));
        return PageScript.run(host.wrapper(), "large-call.mjs", Map.of(), actions, words.toArray(String[]::new));
    }

    /** Janus has loaded two modules, and listens on one TCP port, on loopback. */
    private static void assertIsPrivate(ProcessHandle janus, IsolatedHost host) throws IOException {
        String maps = Files.readString(Path.of("/proc/" + janus.pid() + "/maps"));
        assertEquals(
                List.of("libjanus_videoroom", "libjanus_websockets"),
                Pattern.compile("libjanus_\\w+")
                        .matcher(maps)
                        .results()
                        .map(module -> module.group())
                        .distinct()
                        .sorted()
                        .toList());
        List<String> command = new ArrayList<>(host.wrapper());
        command.addAll(List.of("ss", "--listening", "--tcp", "--numeric", "--processes"));
        List<String> sockets = new ProcessBuilder(command)
                .start()
                .inputReader(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.contains("pid=" + janus.pid() + ","))
                .toList();
        assertTrue(sockets.size() == 1 && sockets.get(0).contains(" 127.0.0.1"), sockets::toString);
    }
}
