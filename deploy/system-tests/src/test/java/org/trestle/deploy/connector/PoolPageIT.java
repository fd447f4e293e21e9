package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.PageScript;

/**
 * An operator turns a bridge with two standbys into a pool during a call, and drains it, in Chromium. The steps are in
 * {@code src/test/javascript/pool.mjs}.
 */
@Timeout(600)
@Tag("browser")
final class PoolPageIT {
    private static final String PASSWORD = "operator's password";

    private final TestResources closing = new TestResources();
    private NodeProcess node;

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void anOperatorSetsUpAndDrainsAPool() throws Exception {
        PageScript.need();
        Programs.needPythonModule("slixmpp");
        ProcessCluster cluster = closing.add(ProcessCluster.onLoopback().withCheapJava());
        node = cluster.node(1);
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        node.commandWithInput(PASSWORD + "\n", "user", "add", "admin", "admin", "--password-file", "-");
        String secret = cluster.addBridge(node, "cb1");
        node.command("xmpp", "callbridge", "handover", "cb1", "on");
        startInstance("media1", secret, "active");
        startInstance("media2", secret, "standby");
        startInstance("media3", secret, "standby");
        CallGuest first = CallGuest.admit(node);
        closing.add(first.join(node.address(), List.of()));
        closing.add(CallGuest.admit(node).join(node.address(), List.of(first)));

        List<String> steps = PageScript.run(
                "pool.mjs",
                Map.of("PASSWORD", PASSWORD),
                Map.of(),
                "https://" + node.address() + ":" + node.sharedPort() + "/");

        assertEquals(List.of("drainBridge", "turnOn", "drainInstances", "moveCall", "dashboard"), steps);
        awaitMetric("xmpp_pool_participants\\{.*connector=\"media2\".*} 2");
        awaitMetric("xmpp_pool_state\\{.*connector=\"media1\".*state=\"drained\".*} 1");
        closing.add(CallGuest.admit(node).join(node.address(), List.of(first)));
    }

    private void startInstance(String name, String secret, String role) throws IOException {
        ConnectorProcess connector = closing.add(new ConnectorProcess(node, name, "cb1"));
        connector.configure("instance = " + name);
        connector.start();
        closing.add(CallGuest.startBridge(List.of(), connector, "cb1." + ProcessCluster.DOMAIN, secret));
        Pattern listed = Pattern.compile(name + " at \\S+, " + role);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> name + " is " + role + "\n" + connector.log(),
                () -> listed.matcher(node.command("xmpp", "callbridge", "status", "cb1"))
                        .find());
    }

    private void awaitMetric(String regex) {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the metrics have " + regex,
                () -> node.metrics().stream().anyMatch(Pattern.compile(regex).asPredicate()));
    }
}
