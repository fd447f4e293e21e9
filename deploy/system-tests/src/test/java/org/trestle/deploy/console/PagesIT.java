package org.trestle.deploy.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.PageScript;
import org.trestle.deploy.support.client.TestClient;

/** The administrators' pages in Chromium; the steps are in {@code src/test/javascript/pages.mjs}. */
@Timeout(900)
@Tag("browser")
final class PagesIT {
    private static final String PASSWORD = "admin's password";

    private ProcessCluster cluster;

    @BeforeEach
    void programs() throws IOException {
        PageScript.need();
        cluster = ProcessCluster.onLoopback().withCheapJava();
    }

    @AfterEach
    void stop() throws IOException {
        if (cluster != null) {
            cluster.close();
        }
    }

    private static void addAdministrator(NodeProcess node) {
        node.commandWithInput(
                PASSWORD + "\n",
                "xmpp",
                "user",
                "add",
                "admin@" + ProcessCluster.DOMAIN,
                "--admin",
                "--password-file",
                "-");
    }

    @Test
    void showWhatANodeDoesAndWhetherCallsWork() throws Exception {
        NodeProcess node = cluster.node(1);
        node.start();
        node.awaitConsole();
        node.command("xmpp", "domain", ProcessCluster.DOMAIN);
        node.commandWithInput(PASSWORD + "\n", "user", "add", "admin", "admin", "--password-file", "-");
        node.commandWithInput(
                "secret\n", "xmpp", "user", "add", "alice@" + ProcessCluster.DOMAIN, "--password-file", "-");
        String resource = "<img src=x onerror=alert(1)>";
        try (TestClient alice = TestClient.login(node, "alice", "secret", resource)) {
            assertEquals(
                    List.of("log-in", "dashboard", "doctor", "text stays text", "relay check"),
                    steps(node, null),
                    alice::toString);
        }
    }

    @Test
    void showAnotherLeaderWhenOneIsKilled() throws Exception {
        cluster.form();
        addAdministrator(cluster.node(2));
        cluster.addBridge("cb1");
        assertEquals(List.of("log-in", "another leader", "removed"), steps(cluster.follower(), cluster.leader()));
    }

    private static List<String> steps(NodeProcess watched, @Nullable NodeProcess leader) throws Exception {
        return PageScript.run(
                "pages.mjs",
                Map.of("PASSWORD", PASSWORD),
                leader == null ? Map.of() : Map.of("KILL", leader::kill),
                "https://" + watched.address() + ":" + watched.sharedPort() + "/",
                leader == null ? "-" : leader.name());
    }
}
