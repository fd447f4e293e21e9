package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.PageScript;

/**
 * Guests are in a call on a slixmpp bridge that shares no state with its standby. The machine of the active instance, which also runs a
 * node, loses power. All timeouts are the defaults. The steps are in {@code src/test/javascript/bridge-handover.mjs}.
 */
@Timeout(600)
@Tag("browser")
final class BridgeHandoverIT {
    private final TestResources closing = new TestResources();

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void aCallContinuesOnTheStandby() throws Exception {
        PageScript.need();
        Programs.need("pulseaudio", "parec");
        Programs.needPythonModule("slixmpp");
        Namespaces network = closing.add(Namespaces.open());
        ProcessCluster cluster = closing.add(
                ProcessCluster.of(5222, network::address, network::wrapper).withDefaultTimeouts());
        cluster.form();
        String secret = cluster.addBridge("cb1");
        cluster.node(1).command("xmpp", "callbridge", "handover", "cb1", "on");
        TestResources active = startInstance(cluster.node(1), network.wrapper(1), secret, "active");
        startInstance(cluster.node(2), network.wrapper(2), secret, "standby");

        PageScript.Action cutPower = () -> {
            // Chromium would abort its requests if a link of its own host went down.
            network.drop(1, false, "oifname eth0");
            cluster.node(1).kill();
            active.close();
        };
        String[] pages = cluster.nodes().stream()
                .map(node -> "https://" + node.address() + ":" + node.sharedPort() + "/join")
                .toArray(String[]::new);
        assertEquals(
                List.of("in a call", "a newcomer is heard", "nobody has left", "both hear the newcomer"),
                PageScript.run(
                        "bridge-handover.mjs", Map.of("no_proxy", "*"), Map.of("CUT THE POWER", cutPower), pages));
    }

    /** Starts a connector and the program on a node's machine, and waits until the status shows their role. */
    private TestResources startInstance(NodeProcess node, List<String> machine, String secret, String role)
            throws IOException {
        TestResources instance = closing.add(new TestResources());
        ConnectorProcess connector = instance.add(new ConnectorProcess(node, role, "cb1"));
        connector.start(machine);
        List<String> command = new ArrayList<>(machine);
        command.addAll(List.of(
                Programs.PYTHON,
                "system-tests/src/test/python/call_bridge.py",
                Integer.toString(connector.componentPort()),
                "cb1." + ProcessCluster.DOMAIN));
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
        builder.environment().put("SECRET", secret);
        Process program = builder.start();
        instance.add(() -> program.destroyForcibly().waitFor());
        Pattern listed = Pattern.compile(connector.instance() + " at \\S+, " + role);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the instance is " + role + ":\n" + connector.log(),
                () -> listed.matcher(node.command("xmpp", "callbridge", "status", "cb1"))
                        .find());
        return instance;
    }
}
