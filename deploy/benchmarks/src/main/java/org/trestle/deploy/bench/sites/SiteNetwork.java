package org.trestle.deploy.bench.sites;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.ServerProcess;

/**
 * Simulates sites with network namespaces. Each site has a router with a bridge for its hosts, a link to the other
 * sites that passes a {@link DelayLine}, and a link without delay to the network of the users, to which this JVM
 * is attached. Requires root, iproute2, nftables, ping and Python.
 */
public final class SiteNetwork implements AutoCloseable {
    /** The network that reaches every site without delay. */
    public static final String USERS = "users";

    /** Further addresses that the sites route to this JVM. The load generator gives one to each client. */
    static final String LOAD_NETWORK = "10.1.0.0/16";

    private static final Pattern ROUND_TRIP = Pattern.compile("time=([0-9.]+) ms");
    private static final int FIRST_HOST = 7;

    private final String tag;
    private final String net;
    private final List<String> sites;
    private final List<String> namespaces = new ArrayList<>();
    private @Nullable DelayLine delayLine;

    /** A host with its own network namespace. */
    public record Host(String name, String site, String address, String namespace) {
        /** Returns the command prefix that runs a program on this host. */
        public List<String> wrapper() {
            return List.of("ip", "netns", "exec", namespace);
        }
    }

    private SiteNetwork(List<String> sites) {
        Random random = new Random();
        this.tag = "ts" + random.nextInt(100_000);
        this.net = "10." + (230 + random.nextInt(20));
        this.sites = List.copyOf(sites);
    }

    /** Creates sites without hosts or delay. Throws with the reason if the host does not permit that. */
    public static SiteNetwork open(List<String> sites) throws IOException {
        SiteNetwork network = new SiteNetwork(sites);
        try {
            network.build();
            return network;
        } catch (IOException failed) {
            network.close();
            throw failed;
        }
    }

    private void build() throws IOException {
        Map<String, String> devices = new LinkedHashMap<>();
        sites.forEach(site -> devices.put(tag + site, prefix(site)));
        delayLine = new DelayLine(devices);
        addRouter(USERS);
        run("""
                ip link add %1$s type veth peer name tester netns %2$s
                ip -n %2$s link set tester up master lan
                ip link set %1$s up
                ip address add %3$s/24 dev %1$s
                """.formatted(tag, router(USERS), testerAddress()));
        for (String site : sites) {
            addRouter(site);
            run("""
                    router=%s wan=%s
                    ip link set $wan netns $router name wan
                    ip -n %s link add $wan up master lan type veth peer name users netns $router
                    ip -n $router -batch - <<END
                    link set wan up txqueuelen 10000
                    route add %s.0.0/18 dev wan
                    link set users up
                    address add %s/24 dev users
                    route add %s via %s
                    END
                    ip netns exec $router sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'
                    """.formatted(
                    router(site), tag + site, router(USERS), net, gateway(site), LOAD_NETWORK, testerAddress()));
        }
        run(routesToSites("ip"));
    }

    /** Adds a router with a bridge. No router has a default route, so that no packet leaves the simulation. */
    private void addRouter(String site) throws IOException {
        namespaces.add(router(site));
        run("""
                ip netns add %1$s
                ip -n %1$s link add lan up type bridge
                ip -n %1$s address add %2$s.1/24 dev lan
                """.formatted(router(site), prefix(site)));
    }

    private String routesToSites(String ip) {
        return sites.stream()
                .map(site -> ip + " route add " + prefix(site) + ".0/24 via " + gateway(site))
                .collect(Collectors.joining("\n"));
    }

    /** Adds a host to a site, or to the network of the {@link #USERS}. */
    public Host addHost(String site, String name) throws IOException {
        int number = FIRST_HOST + namespaces.size();
        Host host = new Host(name, site, prefix(site) + "." + number, tag + "-" + name);
        namespaces.add(host.namespace());
        run("""
                router=%s host=%s port=host%s
                ip netns add $host
                ip -n $router link add $port up master lan type veth peer name eth0 netns $host
                ip -n $host -batch - <<END
                link set lo up
                link set eth0 up
                address add %s/24 dev eth0
                route add default via %s.1
                END
                """.formatted(router(site), host.namespace(), number, host.address(), prefix(site)));
        if (site.equals(USERS)) {
            run(routesToSites("ip -n " + host.namespace()));
        }
        return host;
    }

    /** Sets the round-trip time between any two sites. */
    public void setRoundTrip(Duration roundTrip) throws IOException {
        Objects.requireNonNull(delayLine).setDelay(roundTrip.dividedBy(2));
    }

    /** Returns the median round-trip time between two hosts in milliseconds. Throws if a ping is not answered. */
    public double ping(Host from, Host to) throws IOException {
        int count = 9;
        String output =
                run("ip netns exec %s ping -n -c %s -i 0.02 -W 1 %s".formatted(from.namespace(), count, to.address()));
        List<Double> times = new ArrayList<>();
        for (Matcher time = ROUND_TRIP.matcher(output); time.find(); ) {
            times.add(Double.valueOf(time.group(1)));
        }
        if (times.size() != count) {
            throw new IOException("packets from " + from.name() + " to " + to.name() + " are lost: " + output);
        }
        return times.stream().sorted().toList().get(count / 2);
    }

    /** Drops all packets between a site and the rest of the network, including the users. */
    public void cutOff(String site) throws IOException {
        drop(site, "iifname { wan, users }", "oifname { wan, users }");
    }

    /** Drops all packets between two sites. Both still reach the other sites and the users. */
    public void cutLink(String site, String other) throws IOException {
        drop(site, "ip saddr " + prefix(other) + ".0/24", "ip daddr " + prefix(other) + ".0/24");
    }

    private void drop(String site, String incoming, String outgoing) throws IOException {
        run("""
                ip netns exec %s nft -f - <<END
                table ip cut {
                  chain forward {
                    type filter hook forward priority 0
                    %s drop
                    %s drop
                  }
                }
                END
                """.formatted(router(site), incoming, outgoing));
    }

    /** Undoes {@link #cutOff} and {@link #cutLink}. */
    public void repair() throws IOException {
        for (String site : sites) {
            run("ip netns exec " + router(site) + " nft flush ruleset");
        }
    }

    /** Returns the network that contains all hosts and the users' addresses, in CIDR notation. */
    public String network() {
        return net + ".0.0/16";
    }

    /** Returns the process that delays the packets. */
    public long delayProcess() {
        return Objects.requireNonNull(delayLine).pid();
    }

    private String prefix(String site) {
        return net + "." + (site.equals(USERS) ? 100 : 1 + sites.indexOf(site));
    }

    private String testerAddress() {
        return prefix(USERS) + ".2";
    }

    /** Returns the address of a site's router in the users' network. */
    private String gateway(String site) {
        return prefix(USERS) + "." + (3 + sites.indexOf(site));
    }

    private String router(String site) {
        return tag + "-router-" + site;
    }

    private static String run(String script) throws IOException {
        return ServerProcess.run(new ProcessBuilder("sh", "-ec", script), "");
    }

    @Override
    public void close() {
        if (delayLine != null) {
            delayLine.close();
        }
        ServerProcess.outputOrEmpty("ip", "link", "delete", tag);
        namespaces.forEach(namespace -> ServerProcess.outputOrEmpty("ip", "netns", "delete", namespace));
    }
}
