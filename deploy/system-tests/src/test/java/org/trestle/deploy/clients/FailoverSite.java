package org.trestle.deploy.clients;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.DomainCertificate;
import org.trestle.deploy.support.Namespaces;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.TestResources;
import org.trestle.deploy.support.ZoneServer;
import org.trestle.deploy.support.client.RestartTraffic;

/**
 * Three nodes with the default timeouts, and a fourth machine with Gajim and Dino of Debian 13 and an idle component. The peers reach
 * the nodes through a {@link FailoverSetup}, and each fault hits the node that serves them.
 */
final class FailoverSite implements AutoCloseable {
    private static final int PEERS = 4;

    /** Gajim notices a silent server only after three minutes. The nodes keep its session for five. */
    private static final Duration RESUMPTION_TIMEOUT = Duration.ofMinutes(5);

    enum Fault {
        CRASH,
        DRAIN,
        POWER_LOSS
    }

    private final TestResources closing = new TestResources();
    private final List<DesktopClient> clients = new ArrayList<>();
    private final List<ReconnectingPeer> peers = new ArrayList<>();
    private Namespaces network;
    private ProcessCluster cluster;
    private FailoverSetup setup;
    private DesktopTraffic traffic;
    private @Nullable IdleComponent component;
    private @Nullable Fault unrepaired;
    private int victim;
    private int faults;

    /** Starts all machines, and waits until the peers have received their first messages. */
    void start(Function<FailoverSetup.Machines, FailoverSetup> kind, Path directory) throws Exception {
        Programs.need("debootstrap", "ip", "openssl", "unshare");
        String image = Programs.built("desktop-image");
        network = closing.add(Namespaces.open());
        network.add(PEERS);
        network.addDefaultRoute(PEERS); // Without one, the clients consider themselves offline.
        DomainCertificate tls = DomainCertificate.create(directory);
        cluster = closing.add(ProcessCluster.of(5222, network::address, network::wrapper)
                .withDefaultTimeouts()
                .withCheapJavaUnlessShipped());
        setup = kind.apply(new FailoverSetup.Machines(network, cluster, tls, directory, closing));
        if (setup.servesComponents()) {
            IdleComponent.needLibrary();
        }
        for (DesktopClient.Program program : DesktopClient.Program.values()) {
            DesktopClient client = closing.add(new DesktopClient(program, image, network.wrapper(PEERS), directory));
            client.configure(network.address(254), tls.certificate());
            clients.add(client);
        }
        peers.addAll(clients);
        for (NodeProcess node : cluster.nodes()) {
            setup.configure(node);
        }
        cluster.form();
        closing.add(new ZoneServer(network.address(254), 53)).publish(FailoverSetup.records(setup.start()));
        traffic = closing.add(new DesktopTraffic(cluster, clients));
        traffic.startClients();
        if (setup.servesComponents()) {
            String secret = cluster.addBridge(IdleComponent.NAME);
            component = closing.add(new IdleComponent(network.wrapper(PEERS), network.address(254), secret, directory));
            component.awaitOnline();
            peers.add(component);
        }
        setup.offerSecondNode();
        traffic.send();
        traffic.assertAllShownOnceInOrder();
    }

    DesktopTraffic traffic() {
        return traffic;
    }

    /**
     * Repairs the previous fault, and injects this one. The clients are sent messages during and after their pause.
     *
     * @return the time from the fault until each peer was served again, by the peer's label
     */
    Map<String, Duration> inject(Fault fault) throws Exception {
        repair();
        victim = servingNode();
        NodeProcess node = cluster.node(victim);
        String role = node.state();
        Map<ReconnectingPeer, Long> before = new HashMap<>();
        peers.forEach(peer -> before.put(peer, peer.reconnections()));

        long begun = System.nanoTime();
        unrepaired = fault;
        switch (fault) {
            case CRASH -> node.kill();
            case DRAIN -> RestartTraffic.drain(node);
            case POWER_LOSS -> {
                network.setLinkUp(victim, false);
                setup.powerOff(victim);
                node.kill();
            }
        }
        traffic.send();
        Map<String, Duration> pauses = awaitReconnections(before, begun);
        System.out.println("measured: " + fault + " of " + node + " (" + role + "): " + pauses);

        traffic.send();
        if (component != null) {
            String body = "after fault " + ++faults;
            traffic.sendTo(IdleComponent.DOMAIN, body);
            component.awaitMessage(body);
        }
        return pauses;
    }

    private Map<String, Duration> awaitReconnections(Map<ReconnectingPeer, Long> before, long begun) {
        Map<ReconnectingPeer, Duration> back = new HashMap<>();
        Await.untilTrue(
                RESUMPTION_TIMEOUT,
                () -> "a new connection serves "
                        + peers.stream().filter(peer -> !back.containsKey(peer)).toList(),
                () -> {
                    before.forEach((peer, count) -> {
                        if (!back.containsKey(peer) && peer.reconnections() > count) {
                            back.put(peer, Duration.ofNanos(System.nanoTime() - begun));
                        }
                    });
                    return back.size() == peers.size();
                });
        Map<String, Duration> pauses = new LinkedHashMap<>();
        peers.forEach(peer -> pauses.put(peer.label(), back.get(peer)));
        return pauses;
    }

    private void repair() throws Exception {
        if (unrepaired == null) {
            return;
        }
        NodeProcess node = cluster.node(victim);
        if (unrepaired == Fault.POWER_LOSS) {
            network.setLinkUp(victim, true);
            setup.powerOn(victim);
        }
        if (unrepaired == Fault.DRAIN) {
            node.command("node", "drain", "off");
        } else {
            node.start();
        }
        cluster.awaitHealthy();
        setup.awaitReturn(victim);
        unrepaired = null;
    }

    private int servingNode() {
        List<String> addresses = new ArrayList<>();
        clients.forEach(client -> addresses.add(client.address()));
        if (component != null) {
            addresses.add(IdleComponent.DOMAIN);
        }
        NodeProcess observer = cluster.node(3);
        for (int number = 1; number <= 2; number++) {
            String sessions =
                    observer.command("xmpp", "sessions", cluster.node(number).name());
            if (addresses.stream().allMatch(sessions::contains)) {
                return number;
            }
        }
        throw new AssertionError(
                "neither the first nor the second node serves all peers:\n" + observer.command("xmpp", "sessions"));
    }

    @Override
    public void close() {
        closing.close();
    }
}
