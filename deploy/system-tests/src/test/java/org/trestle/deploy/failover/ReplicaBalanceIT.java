package org.trestle.deploy.failover;

import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.client.RawClient;

/** Each real node holds the replicas of exactly one other node after the formation, a failover and a rolling restart. */
@Timeout(600)
@Tag("system")
final class ReplicaBalanceIT {
    private static final String PASSWORD = "alice's password";

    private final TestResources closing = new TestResources();
    private ProcessCluster cluster;

    @AfterEach
    void stop() {
        closing.close();
    }

    @Test
    void replicasAreSpreadEvenly() throws Exception {
        cluster = closing.add(ProcessCluster.onLoopback().withDefaultTimeouts());
        cluster.form();
        cluster.addUser("alice", PASSWORD);
        addSessionsAndAwaitBalance("the formation");

        NodeProcess leader = cluster.leader();
        leader.kill();
        start(leader);
        addSessionsAndAwaitBalance("a failover");

        for (NodeProcess node : cluster.nodes()) {
            node.command("node", "drain", "--wait", "90");
            node.stop();
            start(node);
        }
        addSessionsAndAwaitBalance("a rolling restart");
    }

    private void start(NodeProcess node) throws IOException {
        node.start();
        node.awaitConsole();
        cluster.awaitHealthy();
    }

    private void addSessionsAndAwaitBalance(String event) throws IOException {
        for (NodeProcess node : cluster.nodes()) {
            for (int i = 0; i < 3; i++) {
                RawClient client = closing.add(RawClient.tls(node, "127.0.0.1"));
                client.login(ProcessCluster.DOMAIN, "alice", PASSWORD);
                client.write("<enable xmlns='urn:xmpp:sm:3' resume='true'/>");
                client.await("<enabled");
            }
        }
        Supplier<String> counts = () -> "after " + event + ", the sessions " + sorted("xmpp_sessions")
                + " have the replicas " + sorted("xmpp_sessions_replicas");
        Await.untilTrue(Await.TIMEOUT, counts, () -> sorted("xmpp_sessions").equals(sorted("xmpp_sessions_replicas")));
        System.out.println("measured: " + counts.get());
    }

    private List<Double> sorted(String metric) {
        return cluster.nodes().stream()
                .map(node -> node.metrics().stream()
                        .filter(line -> line.matches(metric + "[ {].*"))
                        .findFirst()
                        .orElseThrow())
                .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' '))))
                .sorted()
                .toList();
    }
}
