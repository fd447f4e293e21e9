package org.trestle.deploy.diagnostics;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/**
 * Simulates a site behind a router with 1:1 NAT and a stateful firewall, using network namespaces and nftables.
 *
 * <pre>
 * hosts 1 to n --- private network --- router --- public network --- outside host
 *                        |                              |
 *                        +--------- test process -------+
 * </pre>
 *
 * <p>The test process is attached to both networks. It is an inside client when it connects to a {@linkplain
 * #privateAddress private address}, and an outside client when it connects to a {@linkplain #publicAddress public
 * address}. The outside host can reach only the public network. Like many real routers, this one does not reflect
 * traffic: a host cannot reach any public address of its own site until {@link #reflect} is called.
 */
final class NatNetwork implements AutoCloseable {
    private static final int OUTSIDE_HOST = 100;
    private static final int ROUTER = 250;
    private static final int TEST_PROCESS = 254;

    private final String tag;
    private final int subnet;
    private final int hosts;
    private final List<String> namespaces = new ArrayList<>();
    private final List<String> links = new ArrayList<>();

    private NatNetwork(String tag, int subnet, int hosts) {
        this.tag = tag;
        this.subnet = subnet;
        this.hosts = hosts;
    }

    /** Creates a site whose firewall allows everything. Throws with the reason if the host does not permit that. */
    static NatNetwork open(int hosts) throws IOException, InterruptedException {
        Programs.need("nft");
        Random random = new Random();
        NatNetwork network = new NatNetwork("tn" + random.nextInt(10_000), 1 + random.nextInt(250), hosts);
        try {
            network.build();
            return network;
        } catch (IOException notPermitted) {
            network.close();
            throw notPermitted;
        }
    }

    String privateAddress(int host) {
        return "10.220." + subnet + "." + host;
    }

    /** Returns the address that the router maps to the host. It is in the range for network tests (RFC 2544). */
    String publicAddress(int host) {
        return "198.18." + subnet + "." + host;
    }

    /** Returns the public network. A relay denies it as a peer unless {@code trestle.turn.peers.allow} lists it. */
    String publicNetwork() {
        return publicAddress(0) + "/24";
    }

    String outsideHostAddress() {
        return publicAddress(OUTSIDE_HOST);
    }

    /** Returns the address at which the test process can run a server for the site's hosts. */
    String testAddressInside() {
        return privateAddress(TEST_PROCESS);
    }

    /** Returns the address at which the test process can run a server for the outside host. */
    String testAddressOutside() {
        return publicAddress(TEST_PROCESS);
    }

    /** Returns the command prefix that runs a command on a host of the site. */
    List<String> onHost(int host) {
        return in(Integer.toString(host));
    }

    /** Returns the command prefix that runs a command on the outside host. */
    List<String> onOutsideHost() {
        return in("out");
    }

    /**
     * Drops new flows from outside that match an nftables expression, such as {@code udp dport 3478}. Replies to
     * outgoing traffic still pass. The expression sees private destination addresses.
     */
    void blockIncoming(String expression) throws IOException, InterruptedException {
        nft("add rule ip site firewall iifname wan ct direction original " + expression + " drop");
    }

    /** Like {@link #blockIncoming} for TCP, but resets the connection, so that the client need not wait for a timeout. */
    void rejectIncoming(String expression) throws IOException, InterruptedException {
        nft("add rule ip site firewall iifname wan ct direction original " + expression + " reject with tcp reset");
    }

    /** Drops all packets to the outside that match an nftables expression, including replies. */
    void blockOutgoing(String expression) throws IOException, InterruptedException {
        nft("add rule ip site firewall oifname wan " + expression + " drop");
    }

    /** Removes all firewall rules. The address translation stays. */
    void allowEverything() throws IOException, InterruptedException {
        nft("flush chain ip site firewall");
    }

    /** Lets the site's hosts reach their own public addresses (hairpinning, RFC 4787 section 6). */
    void reflect() throws IOException, InterruptedException {
        for (int host = 1; host <= hosts; host++) {
            nft("add rule ip site incoming ip daddr " + publicAddress(host) + " dnat to " + privateAddress(host));
            nft("add rule ip site outgoing ip saddr " + privateAddress(host) + " snat to " + publicAddress(host));
        }
    }

    private void build() throws IOException, InterruptedException {
        addBridge("lan", testAddressInside());
        addBridge("wan", testAddressOutside());
        addNamespace("router");
        connect("router", "lan", privateAddress(ROUTER));
        connect("router", "wan", publicAddress(ROUTER));
        run("router", "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward");
        nft("add table ip site");
        nft("add chain ip site incoming { type nat hook prerouting priority -100 ; }");
        nft("add chain ip site outgoing { type nat hook postrouting priority 100 ; }");
        nft("add chain ip site firewall { type filter hook forward priority 0 ; }");
        nft("add chain ip site itself { type filter hook input priority 0 ; policy drop ; }");
        for (int host = 1; host <= hosts; host++) {
            String name = Integer.toString(host);
            String inside = privateAddress(host);
            String outside = publicAddress(host);
            addNamespace(name);
            connect(name, "lan", inside);
            run(name, "ip", "route", "add", "default", "via", privateAddress(ROUTER));
            run("router", "ip", "address", "add", outside + "/24", "dev", "wan");
            nft("add rule ip site incoming iifname wan ip daddr " + outside + " dnat to " + inside);
            nft("add rule ip site outgoing oifname wan ip saddr " + inside + " snat to " + outside);
        }
        addNamespace("out");
        connect("out", "wan", outsideHostAddress());
        // Browsers use only the interface of the default route. The router drops what the outside host sends there.
        run("out", "ip", "route", "add", "default", "via", publicAddress(ROUTER));
        nft("add chain ip site edge { type filter hook prerouting priority -300 ; }");
        nft("add rule ip site edge iifname wan ip daddr != " + publicNetwork() + " drop");
    }

    private void addBridge(String network, String address) throws IOException, InterruptedException {
        String bridge = tag + network;
        Shell.run("ip", "link", "add", bridge, "type", "bridge");
        links.add(bridge);
        Shell.run("ip", "address", "add", address + "/24", "dev", bridge);
        Shell.run("ip", "link", "set", bridge, "up");
    }

    private void addNamespace(String name) throws IOException, InterruptedException {
        Shell.run("ip", "netns", "add", tag + "-" + name);
        namespaces.add(tag + "-" + name);
        run(name, "ip", "link", "set", "lo", "up");
    }

    /** Attaches a namespace to a network, through an interface that is named after the network. */
    private void connect(String name, String network, String address) throws IOException, InterruptedException {
        String link = tag + "v" + links.size();
        Shell.run("ip", "link", "add", link, "type", "veth", "peer", "name", network, "netns", tag + "-" + name);
        links.add(link);
        Shell.run("ip", "link", "set", link, "master", tag + network, "up");
        run(name, "ip", "address", "add", address + "/24", "dev", network);
        run(name, "ip", "link", "set", network, "up");
    }

    private void nft(String command) throws IOException, InterruptedException {
        run("router", "nft", command);
    }

    private void run(String name, String... command) throws IOException, InterruptedException {
        Shell.run(Stream.concat(in(name).stream(), Stream.of(command)).toArray(String[]::new));
    }

    private List<String> in(String name) {
        return List.of("ip", "netns", "exec", tag + "-" + name);
    }

    @Override
    public void close() throws IOException {
        try {
            for (String link : links) {
                Shell.tryRun("ip", "link", "delete", link);
            }
            for (String namespace : namespaces) {
                Shell.tryRun("ip", "netns", "delete", namespace);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
