package org.trestle.deploy.clients;

import static org.trestle.deploy.support.ProcessCluster.DOMAIN;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.proxy.ClusterHaproxy;
import org.trestle.deploy.proxy.ExampleKeepalived;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.DomainCertificate;
import org.trestle.deploy.support.EdgeProcess;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;

/**
 * The way by which peers reach the three nodes. Each setup leads all peers to the first node, and from then on to the first or the
 * second, so that one fault hits all of them and never the sender on the third.
 */
abstract class FailoverSetup {
    /** The machine of a proxy or an edge. */
    static final int FRONT = 5;

    /** The parts of a site that a setup uses. */
    record Machines(
            Namespaces network, ProcessCluster cluster, DomainCertificate tls, Path directory, TestResources closing) {}

    final Machines machines;

    FailoverSetup(Machines machines) {
        this.machines = machines;
    }

    /** Configures a node before its first start. */
    void configure(NodeProcess node) throws IOException {
        node.configure(machines.tls().nodeOptions());
    }

    /** Starts the setup's programs, and returns the targets of the SRV records for clients, the preferred one first. */
    abstract List<InetSocketAddress> start() throws Exception;

    /** Returns whether a component that never pings returns after a power loss. It connects to the targets' addresses. */
    boolean servesComponents() {
        return false;
    }

    /** Offers the second node too, after the peers have connected to the first. */
    void offerSecondNode() throws Exception {}

    /** Ends the setup's programs on a machine that has lost power. */
    void powerOff(int machine) throws Exception {}

    /** Starts what {@link #powerOff} has ended. */
    void powerOn(int machine) throws Exception {}

    /** Waits until a restarted node could take over the peers. */
    void awaitReturn(int node) throws Exception {}

    /** Returns the SRV and A records for these targets. */
    static List<String> records(List<InetSocketAddress> targets) {
        return targets.stream()
                .<String>mapMulti((target, records) -> {
                    int priority = targets.indexOf(target);
                    String host = "xmpp" + (priority + 1) + "." + DOMAIN + ".";
                    records.accept(host + " 300 IN A " + target.getHostString());
                    records.accept(IdleComponent.SERVER + ". 300 IN A " + target.getHostString());
                    records.accept("_xmpp-client._tcp.%s. 300 IN SRV %d 1 %d %s"
                            .formatted(DOMAIN, priority, target.getPort(), host));
                })
                .toList();
    }

    /** The clients connect to the nodes' own addresses. */
    static final class DnsOnly extends FailoverSetup {
        DnsOnly(Machines machines) {
            super(machines);
        }

        @Override
        List<InetSocketAddress> start() {
            return machines.cluster().nodes().stream()
                    .map(node -> new InetSocketAddress(node.address(), node.clientPort()))
                    .toList();
        }
    }

    /** All peers connect to HAProxy, which runs the shipped example. */
    static final class Haproxy extends FailoverSetup {
        private ClusterHaproxy proxy;

        Haproxy(Machines machines) {
            super(machines);
            Programs.need("haproxy");
        }

        @Override
        void configure(NodeProcess node) throws IOException {
            node.configure(machines.tls().nodeOptions()
                    + ClusterHaproxy.nodeOptions(machines.network().address(FRONT)));
        }

        @Override
        List<InetSocketAddress> start() throws Exception {
            machines.network().add(FRONT);
            proxy = machines.closing()
                    .add(new ClusterHaproxy(machines.network(), FRONT, machines.tls(), machines.directory()));
            proxy.offer(2, false);
            proxy.offer(3, false);
            proxy.awaitUp(1);
            return List.of(new InetSocketAddress(machines.network().address(FRONT), 5222));
        }

        @Override
        boolean servesComponents() {
            return true;
        }

        @Override
        void offerSecondNode() {
            proxy.offer(2, true);
            proxy.awaitUp(2);
        }

        @Override
        void awaitReturn(int node) {
            proxy.awaitUp(node);
        }
    }

    /** The clients connect to an edge, which has no port for components. A node without a tunnel gets no clients. */
    static final class Edge extends FailoverSetup {
        Edge(Machines machines) {
            super(machines);
            Programs.need("nft");
        }

        @Override
        List<InetSocketAddress> start() throws Exception {
            Namespaces network = machines.network();
            network.add(FRONT);
            network.reject(2, EdgeProcess.TUNNEL_PORT);
            network.reject(3, EdgeProcess.TUNNEL_PORT);
            EdgeProcess edge =
                    machines.closing().add(new EdgeProcess(machines.cluster().node(1), network, FRONT));
            awaitReturn(1);
            return List.of(edge.clients());
        }

        @Override
        void offerSecondNode() throws Exception {
            machines.network().accept(2);
            awaitReturn(2);
        }

        @Override
        void awaitReturn(int number) {
            NodeProcess node = machines.cluster().node(number);
            Await.untilTrue(
                    Await.TIMEOUT,
                    () -> node + " has a tunnel: " + node.command("edge", "status"),
                    () -> node.command("edge", "status")
                            .lines()
                            .anyMatch(
                                    line -> line.contains(node + ": up for") && !line.contains("accepts no clients")));
        }
    }

    /**
     * Each machine runs keepalived with the shipped example. The peers prefer the first machine's floating address. After a crash they try
     * the next address, which the third node may have, so a crash must be the last fault.
     */
    static final class FloatingAddresses extends FailoverSetup {
        private final Map<Integer, ExampleKeepalived> keepalived = new HashMap<>();

        FloatingAddresses(Machines machines) {
            super(machines);
            Programs.need("keepalived", "ss");
        }

        @Override
        void configure(NodeProcess node) throws IOException {
            super.configure(node);
            node.listenOnAllAddresses();
        }

        @Override
        List<InetSocketAddress> start() throws Exception {
            List<InetSocketAddress> targets = new ArrayList<>();
            for (int machine = 1; machine <= 3; machine++) {
                powerOn(machine);
                targets.add(new InetSocketAddress(ExampleKeepalived.address(machines.network(), machine), 5222));
            }
            keepalived.values().forEach(ExampleKeepalived::awaitOwnAddress);
            return targets;
        }

        @Override
        boolean servesComponents() {
            return true;
        }

        @Override
        void powerOff(int machine) throws Exception {
            keepalived.remove(machine).close();
        }

        @Override
        void powerOn(int machine) throws IOException {
            keepalived.put(
                    machine,
                    machines.closing().add(new ExampleKeepalived(machines.network(), machine, machines.directory())));
        }

        @Override
        void awaitReturn(int node) {
            keepalived.get(node).awaitEligible();
        }
    }
}
