package org.trestle.deploy.edge;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.deploy.support.Shell;

/**
 * Simulates the network of the edge tutorial with namespaces and nftables.
 *
 * <pre>
 * guest -- INTERNET -- outer router -- OUTER -- dmz1, dmz2 -- INNER -- inner router -- INSIDE -- node1 to node3, office
 * </pre>
 *
 * <p>The routers implement the tutorial's firewall table. The outer one does static NAT without reflection. The test process is
 * attached to the internet and to the inside network, and is the DNS server of both. Neither router has a default route, so no
 * packet leaves the simulation.
 */
final class DmzNetwork implements AutoCloseable {
    static final List<String> NODES = List.of("node1", "node2", "node3");
    static final List<String> EDGES = List.of("dmz1", "dmz2");
    static final String GUEST = "guest";
    static final String OFFICE = "office";

    /** The number of additional internet addresses of the test process, for loads that exceed the limits per address. */
    static final int LOAD_ADDRESSES = 100;

    private static final String OUTER_ROUTER = "outer";
    private static final String INNER_ROUTER = "inner";
    private static final int ROUTER = 1;
    private static final int WORKSTATION = 100;
    private static final int FIRST_LOAD_ADDRESS = 150;
    private static final int TEST_PROCESS = 254;
    private static final Pattern PACKETS = Pattern.compile("packets (\\d+)");

    /** A network, with its prefix in the tutorial and the start of its prefix in the simulation. */
    enum Segment {
        /** Its addresses are in the range for network tests (RFC 2544). */
        INTERNET("203.0.113.", "198.19."),
        OUTER("172.16.0.", "10.223."),
        INNER("10.0.1.", "10.222."),
        INSIDE("10.0.0.", "10.221.");

        private final String documented;
        private final String simulated;

        Segment(String documented, String simulated) {
            this.documented = documented;
            this.simulated = simulated;
        }

        private String device() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Random random = new Random();
    private final String tag = "te" + random.nextInt(10_000);
    private final int subnet = 1 + random.nextInt(250);
    private final Path directory;
    private final List<String> namespaces = new ArrayList<>();
    private final List<String> links = new ArrayList<>();

    /** @param directory receives the rule sets and the resolver configurations */
    DmzNetwork(Path directory) {
        this.directory = directory;
    }

    /** Returns the common start of a network's addresses, including the last dot. */
    String prefix(Segment segment) {
        return segment.simulated + subnet + ".";
    }

    String address(Segment segment, String host) {
        int number = NODES.contains(host)
                ? 11 + NODES.indexOf(host)
                : EDGES.contains(host) ? 5 + EDGES.indexOf(host) : WORKSTATION;
        return prefix(segment) + number;
    }

    String testAddress(Segment segment) {
        return prefix(segment) + TEST_PROCESS;
    }

    String loadAddress(int client) {
        return prefix(Segment.INTERNET) + (FIRST_LOAD_ADDRESS + client % LOAD_ADDRESSES);
    }

    /** Replaces the tutorial's addresses with those of the simulation. */
    String substitute(String text) {
        for (Segment segment : Segment.values()) {
            text = text.replace(segment.documented, prefix(segment));
        }
        return text;
    }

    /** Returns the command prefix that runs a command on a host, with the DNS server of the host's side. */
    List<String> on(String host) {
        // "ip netns exec" creates a private mount namespace, so the mount is invisible to other processes.
        Path resolver = directory.resolve(NODES.contains(host) || host.equals(OFFICE) ? "inside.dns" : "internet.dns");
        return List.of(
                "ip",
                "netns",
                "exec",
                namespace(host),
                "sh",
                "-c",
                "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\"",
                resolver.toString());
    }

    /** Runs a command that must succeed on a host, and returns its output. */
    String run(String host, String... command) {
        return execute(Stream.concat(Stream.of("ip", "netns", "exec", namespace(host)), Stream.of(command))
                .toArray(String[]::new));
    }

    /** Drops the packets that match an nftables expression at the outer router, which sees the edges' outer addresses. */
    void blockAtOuterRouter(String expression) {
        run(OUTER_ROUTER, "nft", "add rule ip site faults " + expression + " drop");
    }

    void blockAtInnerRouter(String expression) {
        run(INNER_ROUTER, "nft", "add rule ip site faults " + expression + " drop");
    }

    /** Drops all packets from and to an edge, as if its host had lost power. */
    void isolate(String edge) {
        for (String direction : List.of("ip saddr ", "ip daddr ")) {
            blockAtOuterRouter(direction + address(Segment.OUTER, edge));
            blockAtInnerRouter(direction + address(Segment.INNER, edge));
        }
    }

    /** Restores the firewall table of the tutorial. */
    void unblock() {
        run(OUTER_ROUTER, "nft", "flush chain ip site faults");
        run(INNER_ROUTER, "nft", "flush chain ip site faults");
    }

    /** Returns the number of packets with which the DMZ has tried to begin a flow toward the inside. */
    long inwardAttempts() {
        return counter(INNER_ROUTER, "inward");
    }

    /** Returns the number of connections that were opened to the tunnel port of an edge. */
    long tunnelConnections() {
        return counter(INNER_ROUTER, "tunnels");
    }

    /** Returns the number of packets that an edge has sent to its own public address. */
    long hairpinPackets() {
        return counter(OUTER_ROUTER, "hairpin");
    }

    private long counter(String router, String name) {
        String listing = run(router, "nft", "list counter ip site " + name);
        Matcher packets = PACKETS.matcher(listing);
        if (!packets.find()) {
            throw new AssertionError("nft lists no packet count: " + listing);
        }
        return Long.parseLong(packets.group(1));
    }

    /** Creates the namespaces and links. Requires root. */
    void build() throws IOException {
        for (Segment segment : Segment.values()) {
            String bridge = tag + segment.device();
            execute("ip", "link", "add", bridge, "up", "type", "bridge");
            links.add(bridge);
        }
        for (Segment segment : List.of(Segment.INTERNET, Segment.INSIDE)) {
            execute("ip", "address", "add", testAddress(segment) + "/24", "dev", tag + segment.device());
            Files.writeString(
                    directory.resolve(segment.device() + ".dns"), "nameserver " + testAddress(segment) + "\n");
        }
        StringBuilder batch = new StringBuilder();
        for (int client = 0; client < LOAD_ADDRESSES; client++) {
            batch.append("address add %s/24 dev %sinternet%n".formatted(loadAddress(client), tag));
        }
        batch.append("route add %s0/24 via %s%n".formatted(prefix(Segment.INNER), router(Segment.INSIDE)));
        execute(
                "ip",
                "-batch",
                Files.writeString(directory.resolve("addresses"), batch).toString());

        addRouter(OUTER_ROUTER, Segment.INTERNET, Segment.OUTER, outerRules());
        addRouter(INNER_ROUTER, Segment.INSIDE, Segment.INNER, innerRules());
        addHost(GUEST, Segment.INTERNET);
        addHost(OFFICE, Segment.INSIDE);
        NODES.forEach(node -> addHost(node, Segment.INSIDE));
        for (String edge : EDGES) {
            addHost(edge, Segment.OUTER);
            connect(edge, Segment.INNER, address(Segment.INNER, edge));
            ip(edge, "route add " + prefix(Segment.INSIDE) + "0/24 via " + router(Segment.INNER));
            ip(OUTER_ROUTER, "address add " + address(Segment.INTERNET, edge) + "/24 dev internet");
        }
    }

    private String outerRules() {
        StringBuilder incoming = new StringBuilder();
        StringBuilder outgoing = new StringBuilder();
        StringBuilder hairpin = new StringBuilder();
        for (String edge : EDGES) {
            String outer = address(Segment.OUTER, edge);
            String published = address(Segment.INTERNET, edge);
            incoming.append("iifname \"internet\" ip daddr %s dnat to %s; ".formatted(published, outer));
            outgoing.append("oifname \"internet\" ip saddr %s snat to %s; ".formatted(outer, published));
            hairpin.append("ip saddr %s ip daddr %s counter name hairpin; ".formatted(outer, published));
        }
        return """
                counter hairpin {}
                chain observe { type filter hook prerouting priority -300; %s}
                chain incoming { type nat hook prerouting priority -100; %s}
                chain outgoing { type nat hook postrouting priority 100; %s}
                chain firewall {
                  type filter hook forward priority 0; policy drop
                  ct state established,related accept
                  iifname "internet" ct status dnat tcp dport { 80, 443, 3478, 5222 } accept
                  iifname "internet" ct status dnat udp dport { 3478, 24000-29999 } accept
                  iifname "outer" udp sport 24000-29999 accept
                }
                """.formatted(hairpin, incoming, outgoing);
    }

    private static String innerRules() {
        return """
                counter inward {}
                counter tunnels {}
                chain observe {
                  type filter hook prerouting priority 0
                  ip daddr 224.0.0.0/4 accept comment "the Linux bridges send IGMP reports"
                  iifname "inner" ct state new meta l4proto != tcp counter name inward
                  iifname "inner" tcp flags & (syn | ack) == syn counter name inward
                }
                chain firewall {
                  type filter hook forward priority 0; policy drop
                  ct state established,related accept
                  iifname "inside" tcp dport 5291 counter name tunnels accept
                  iifname "inside" udp dport 3478 accept
                }
                """;
    }

    private void addRouter(String name, Segment first, Segment second, String rules) throws IOException {
        addNamespace(name);
        connect(name, first, router(first));
        connect(name, second, router(second));
        run(name, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward");
        Path file = Files.writeString(directory.resolve(name + ".nft"), """
                table ip site {
                chain itself { type filter hook input priority 0; policy drop; }
                chain faults { type filter hook forward priority -10; }
                %s}
                """.formatted(rules));
        run(name, "nft", "-f", file.toString());
    }

    private String router(Segment segment) {
        return prefix(segment) + ROUTER;
    }

    private void addHost(String name, Segment segment) {
        addNamespace(name);
        connect(name, segment, address(segment, name));
        ip(name, "route add default via " + router(segment));
    }

    private void addNamespace(String name) {
        execute("ip", "netns", "add", namespace(name));
        namespaces.add(namespace(name));
        ip(name, "link set lo up");
    }

    private void connect(String host, Segment segment, String address) {
        String link = tag + "v" + links.size();
        String device = segment.device();
        execute("ip", "link", "add", link, "type", "veth", "peer", "name", device, "netns", namespace(host));
        links.add(link);
        execute("ip", "link", "set", link, "master", tag + device, "up");
        ip(host, "address add " + address + "/24 dev " + device);
        ip(host, "link set dev " + device + " up");
    }

    private void ip(String host, String words) {
        execute(("ip -n " + namespace(host) + " " + words).split(" "));
    }

    private String namespace(String host) {
        return tag + "-" + host;
    }

    static String execute(String... command) {
        try {
            return Shell.run(command);
        } catch (IOException failed) {
            throw new AssertionError(failed.getMessage(), failed);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AssertionError(interrupted);
        }
    }

    @Override
    public void close() throws IOException, InterruptedException {
        for (String link : links) {
            Shell.tryRun("ip", "link", "delete", link);
        }
        for (String namespace : namespaces) {
            Shell.tryRun("ip", "netns", "delete", namespace);
        }
    }
}
