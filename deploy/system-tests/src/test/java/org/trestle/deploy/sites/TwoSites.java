package org.trestle.deploy.sites;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.trestle.deploy.bench.CpuGroups;
import org.trestle.deploy.bench.sites.SiteNetwork;
import org.trestle.deploy.bench.sites.SiteNetwork.Host;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.Shell;

/** Two nodes in each of two sites and a witness in a third, with 20 ms between the sites. */
final class TwoSites implements AutoCloseable {
    static final List<String> SITES = List.of("east", "west");
    static final String WITNESS_SITE = "third";
    static final Duration ROUND_TRIP = Duration.ofMillis(20);

    private static final List<String> LAYOUT = List.of("east", "east", "west", "west", WITNESS_SITE);
    private static final Pattern TERM = Pattern.compile("\"term\":(\\d+)");
    private static final Pattern PEAK_MEMORY = Pattern.compile("VmHWM:\\s*(\\d+) kB");

    final SiteNetwork network;
    final ProcessCluster cluster;
    private final List<Host> hosts = new ArrayList<>();
    private final CpuGroups groups = new CpuGroups(Path.of("src/package/systemd"));

    /** A member that reports itself as the leader of a Raft term. */
    record Leadership(NodeProcess leader, long term) {}

    /** Creates the hosts. Throws with the reason if this machine does not permit that. */
    TwoSites() throws IOException {
        network = SiteNetwork.open(LAYOUT.stream().distinct().toList());
        for (String site : LAYOUT) {
            hosts.add(network.addHost(site, "node" + (hosts.size() + 1)));
        }
        cluster = ProcessCluster.of(
                hosts.size(),
                5222,
                number -> hosts.get(number - 1).address(),
                number -> asService(hosts.get(number - 1), "trestle.service"));
    }

    /** @param defaultTimeouts whether the members use the product's timeouts, which need an idle host */
    void form(boolean defaultTimeouts) throws IOException {
        network.setRoundTrip(ROUND_TRIP);
        for (Host other : List.of(hosts.get(2), host(witness()))) {
            double millis = network.ping(hosts.get(0), other);
            System.out.println("measured: the round trip from east to " + other.site() + ": " + millis + " ms");
            assertTrue(millis >= ROUND_TRIP.toMillis(), "the packets are not delayed");
        }
        for (NodeProcess node : cluster.nodes()) {
            if (defaultTimeouts) {
                node.useDefaultTimeouts();
            }
            // A relay denies private addresses as peers unless they are listed, and all hosts here have one.
            node.configure(
                    "trestle { site = %s, turn.peers.allow = [\"%s\"] }".formatted(siteOf(node), network.network()));
        }
        witness().makeWitness();
        cluster.form();
    }

    /**
     * Returns the command prefix for a service on a host. In a timed run, the service has the CPU weights of its unit, because
     * the browsers would otherwise starve it.
     */
    List<String> asService(Host host, String unit) {
        List<String> wrapper = new ArrayList<>(host.wrapper());
        if (SiteMeasurements.TIMED) {
            try {
                wrapper.addAll(0, groups.wrapper(groups.like("trestle.slice", host.name()), groups.like(unit, unit)));
            } catch (IOException refused) {
                throw new UncheckedIOException(refused);
            }
        }
        return wrapper;
    }

    Host host(NodeProcess node) {
        return hosts.get(cluster.nodes().indexOf(node));
    }

    String siteOf(NodeProcess node) {
        return host(node).site();
    }

    static String otherSite(String site) {
        return SITES.get(1 - SITES.indexOf(site));
    }

    List<NodeProcess> nodesIn(String site) {
        return cluster.nodes().stream()
                .filter(node -> siteOf(node).equals(site))
                .toList();
    }

    /** Returns the nodes that serve clients. */
    List<NodeProcess> servers() {
        return SITES.stream().flatMap(site -> nodesIn(site).stream()).toList();
    }

    NodeProcess witness() {
        return nodesIn(WITNESS_SITE).get(0);
    }

    /** Returns the leader of the highest term, if any member reports itself as a leader. */
    Optional<Leadership> leadership() {
        Optional<Leadership> newest = Optional.empty();
        for (NodeProcess node : cluster.nodes()) {
            AdminSocket.Answer status = node.tryCommand("xmpp", "cluster", "status", "--json");
            if (status != null && status.text().contains("\"state\":\"LEADER\"")) {
                long term = number(TERM, status.text());
                if (newest.isEmpty() || term > newest.get().term()) {
                    newest = Optional.of(new Leadership(node, term));
                }
            }
        }
        return newest;
    }

    /** Waits for a leader other than the witness. */
    Leadership awaitLeadership() {
        return Await.until(
                Await.TIMEOUT,
                () -> "a node in one of the two sites leads",
                () -> leadership().filter(found -> found.leader() != witness()).orElse(null));
    }

    /** Sends SIGKILL to all members in a site before it waits for any of them. */
    void kill(String site) throws InterruptedException {
        nodesIn(site).forEach(node -> ProcessHandle.of(node.pid()).ifPresent(ProcessHandle::destroyForcibly));
        for (NodeProcess node : nodesIn(site)) {
            node.kill();
        }
    }

    /** Restores the network, starts the killed members, and waits until all are up. */
    void repair() throws IOException {
        network.repair();
        for (NodeProcess node : cluster.nodes()) {
            if (!node.alive()) {
                node.start();
            }
        }
        cluster.awaitHealthy();
    }

    /** Returns the protocol and address of each listening TCP socket and unconnected UDP socket on the witness's host. */
    List<String> witnessSockets() throws IOException, InterruptedException {
        return Shell.run("ss", "--net", host(witness()).namespace(), "-Hltun")
                .lines()
                .map(line -> line.split(" +"))
                .map(fields -> fields[0] + " " + fields[4].replaceAll("^\\[::ffff:(.*)]", "$1"))
                .toList();
    }

    /** Returns the highest resident memory of the running witness process so far. */
    long witnessPeakMiB() throws IOException {
        return number(PEAK_MEMORY, Files.readString(Path.of("/proc/" + witness().pid() + "/status"))) / 1024;
    }

    private static long number(Pattern pattern, String text) {
        MatchResult match = pattern.matcher(text).results().findFirst().orElseThrow();
        return Long.parseLong(match.group(1));
    }

    @Override
    public void close() throws IOException {
        try (groups) {
            cluster.close();
        } finally {
            network.close();
        }
    }
}
