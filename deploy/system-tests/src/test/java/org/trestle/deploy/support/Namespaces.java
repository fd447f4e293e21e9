package org.trestle.deploy.support;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Simulates three or more hosts with one network namespace per node. All are attached to one bridge by links that can be
 * disconnected.
 */
public final class Namespaces implements AutoCloseable {
    private final String tag;
    private final int net;
    private final Set<Integer> nodes = new TreeSet<>();

    private boolean hasIpv6;

    private Namespaces(String tag, int net) {
        this.tag = tag;
        this.net = net;
    }

    /** Creates the namespaces. Throws with the reason if the host does not permit that. */
    public static Namespaces open() throws IOException, InterruptedException {
        Random random = new Random();
        Namespaces made = new Namespaces("tr" + random.nextInt(10_000), 1 + random.nextInt(250));
        try {
            made.build();
            return made;
        } catch (IOException notPermitted) {
            made.close();
            throw notPermitted;
        }
    }

    public String address(int node) {
        return "10.219." + net + "." + node;
    }

    /** Returns a node's IPv6 address in its canonical form. */
    public String ipv6(int node) {
        return "fd00:219:" + net + "::" + node;
    }

    /** Gives the existing hosts, and this one as number 254, an IPv6 address too. */
    public void addIpv6() throws IOException, InterruptedException {
        Shell.run("ip", "address", "add", ipv6(254) + "/64", "dev", tag + "br", "nodad");
        for (int node : nodes) {
            run(node, "ip address add " + ipv6(node) + "/64 dev eth0 nodad");
        }
        hasIpv6 = true;
    }

    public boolean hasIpv6() {
        return hasIpv6;
    }

    /** Returns the command prefix that runs a command in the node's namespace. */
    public List<String> wrapper(int node) {
        return List.of("ip", "netns", "exec", tag + "-" + node);
    }

    /** Connects or disconnects a node's link. */
    public void setLinkUp(int node, boolean plugged) throws IOException, InterruptedException {
        Shell.run("ip", "link", "set", tag + "v" + node, plugged ? "up" : "down");
    }

    /** Cuts a node off behind its switch, or connects it again. Unlike with {@link #setLinkUp}, its interface keeps its carrier. */
    public void setForwarding(int node, boolean forwards) throws IOException, InterruptedException {
        // Without this filter, an interface that has left the bridge would still deliver packets to this host.
        Shell.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/" + tag + "v" + node + "/rp_filter");
        List<String> master = forwards ? List.of("master", tag + "br") : List.of("nomaster");
        Shell.run(with(master, "ip", "link", "set", tag + "v" + node));
    }

    /** Makes the node's firewall reset all incoming TCP traffic to or from this port, as if nothing were listening. */
    public void reject(int node, int port) throws IOException, InterruptedException {
        Programs.need("nft");
        String chain = "add chain inet cut in { type filter hook input priority 0 ; }";
        for (String rule : List.of(
                "add table inet cut",
                chain,
                "add rule inet cut in tcp dport " + port + " reject with tcp reset",
                "add rule inet cut in tcp sport " + port + " reject with tcp reset")) {
            Shell.run("ip", "netns", "exec", tag + "-" + node, "nft", rule);
        }
    }

    /** Removes the rules added by {@link #reject}. */
    public void accept(int node) throws IOException, InterruptedException {
        Shell.run("ip", "netns", "exec", tag + "-" + node, "nft", "delete table inet cut");
    }

    /** Drops the node's incoming or outgoing packets that match an nftables expression. */
    public void drop(int node, boolean incoming, String what) throws IOException, InterruptedException {
        Programs.need("nft");
        String hook = incoming ? "input" : "output";
        for (String rule : List.of(
                "add table inet lossy",
                "add chain inet lossy " + hook + " { type filter hook " + hook + " priority 0 ; }",
                "add rule inet lossy " + hook + " " + what + " drop")) {
            Shell.run("ip", "netns", "exec", tag + "-" + node, "nft", rule);
        }
    }

    /** Removes the rules added by {@link #drop}. */
    public void dropNothing(int node) throws IOException, InterruptedException {
        Shell.run("ip", "netns", "exec", tag + "-" + node, "nft", "delete table inet lossy");
    }

    /** Limits the node's bandwidth in both directions, and queues packets for at most {@code millis}. */
    public void limitBandwidth(int node, int kilobits, int millis) throws IOException, InterruptedException {
        List<String> line =
                List.of("root", "tbf", "rate", kilobits + "kbit", "burst", "3000", "latency", millis + "ms");
        Shell.run(with(line, "tc", "qdisc", "add", "dev", tag + "v" + node));
        Shell.run(with(line, "ip", "netns", "exec", tag + "-" + node, "tc", "qdisc", "add", "dev", "eth0"));
    }

    /** Removes the bandwidth limit. */
    public void removeBandwidthLimit(int node) throws IOException, InterruptedException {
        Shell.run("tc", "qdisc", "delete", "dev", tag + "v" + node, "root");
        Shell.run("ip", "netns", "exec", tag + "-" + node, "tc", "qdisc", "delete", "dev", "eth0", "root");
    }

    /** Returns the file that refers to a node's namespace. */
    public Path path(int node) {
        return Path.of("/run/netns", tag + "-" + node);
    }

    /** Runs a shell script in a node's namespace. */
    public void run(int node, String script) throws IOException, InterruptedException {
        Shell.run("ip", "netns", "exec", tag + "-" + node, "sh", "-ec", script);
    }

    /** Adds the interface that an installation of Docker creates. */
    public void addDockerBridge(int node) throws IOException, InterruptedException {
        run(node, "ip link add docker0 type bridge; ip address add 172.17.0.1/16 dev docker0; ip link set docker0 up");
    }

    /** Adds a default route. Its gateway does not exist, so no packet leaves the test's network. */
    public void addDefaultRoute(int node) throws IOException, InterruptedException {
        run(node, "ip route add default via " + address(253) + " metric 100");
    }

    private static String[] with(List<String> more, String... command) {
        return Stream.concat(Stream.of(command), more.stream()).toArray(String[]::new);
    }

    private void build() throws IOException, InterruptedException {
        // Otherwise the bridge has the lowest MAC address of its ports, and changes it when that port leaves.
        Shell.run("ip", "link", "add", tag + "br", "address", "02:00:0a:db:%02x:fe".formatted(net), "type", "bridge");
        Shell.run("ip", "address", "add", address(254) + "/24", "dev", tag + "br");
        Shell.run("ip", "link", "set", tag + "br", "up");
        for (int node = 1; node <= 3; node++) {
            add(node);
        }
        if (!reachable(3)) {
            throw new IOException("the bridge between the namespaces forwards no packets");
        }
    }

    /** Adds a host, unless it exists. */
    public void add(int node) throws IOException, InterruptedException {
        if (!nodes.add(node)) {
            return;
        }
        String namespace = tag + "-" + node;
        Shell.run("ip", "netns", "add", namespace);
        Shell.run("ip", "link", "add", tag + "v" + node, "type", "veth", "peer", "name", "eth0", "netns", namespace);
        Shell.run("ip", "link", "set", tag + "v" + node, "master", tag + "br", "up");
        Shell.run("ip", "-n", namespace, "address", "add", address(node) + "/24", "dev", "eth0");
        Shell.run("ip", "-n", namespace, "link", "set", "eth0", "up");
        Shell.run("ip", "-n", namespace, "link", "set", "lo", "up");
    }

    /** Returns whether the host is reachable. A refused connection means that it is; a timeout means that it is not. */
    boolean reachable(int node) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address(node), 9), 2000);
            return true;
        } catch (ConnectException refused) {
            return true;
        } catch (IOException silence) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        try {
            for (int node : nodes) {
                Shell.tryRun("ip", "link", "delete", tag + "v" + node);
                Shell.tryRun("ip", "netns", "delete", tag + "-" + node);
            }
            Shell.tryRun("ip", "link", "delete", tag + "br");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
