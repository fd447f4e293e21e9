package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.trestle.deploy.support.FakeTime;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.ZoneServer;

/**
 * One of three hosts has a firewall that blocks media, or a wrong clock. {@code xmpp doctor} must name that cause
 * first.
 */
@Timeout(300)
@Tag("system")
@Tag("alone") // The doctor would name a busy host first.
final class FirewallIT {
    private static final String RELAYED = "24000-29999";
    private static final int WRONG = 3;

    private final TestResources closing = new TestResources();
    private Namespaces network;
    private ProcessCluster cluster;
    private FakeTime time;

    @BeforeEach
    void start() throws Exception {
        try {
            network = closing.add(Namespaces.open());
        } catch (IOException notPermitted) {
            abort("SKIPPED: network namespaces cannot be made here: " + notPermitted.getMessage());
            return;
        }
        time = closing.add(new FakeTime());
        cluster = closing.add(ProcessCluster.of(
                        5222,
                        network::address,
                        node -> Stream.concat(
                                        network.wrapper(node).stream(),
                                        (node == WRONG ? time.wrapper() : List.<String>of()).stream())
                                .toList())
                .withCheapJava());
        cluster.form();
        ZoneServer zone = closing.add(new ZoneServer(network.address(254)));
        for (NodeProcess node : cluster.nodes()) {
            node.command("dns", "add", "forwardzone", ".", zone.address());
        }
        zone.publish(cluster.node(1)
                .command("dns", "expected")
                .lines()
                .filter(line -> !line.startsWith(";"))
                .toList());
    }

    @AfterEach
    void stop() throws Exception {
        closing.close();
    }

    private void first(String cause) {
        DoctorIT.awaitFirstCause(cluster.node(1), cause);
    }

    @Test
    void theCauseIsNamedFirst() throws Exception {
        first(DoctorIT.HEALTHY);
        network.drop(2, true, "udp dport " + RELAYED);
        first("FAILURE: nothing arrived: packets from the relayed address " + network.address(1));
        network.dropNothing(2);
        network.drop(2, false, "udp sport " + RELAYED);
        first("FAILURE: reply lost: packets go from " + network.address(1));
        network.dropNothing(2);
        first(DoctorIT.HEALTHY);
        if (FakeTime.isInstalled()) {
            time.add(94);
            first("the clock of node3 is 1 min ");
        }
    }
}
