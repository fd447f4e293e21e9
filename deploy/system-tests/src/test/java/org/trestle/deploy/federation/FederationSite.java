package org.trestle.deploy.federation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.trestle.deploy.federation.FederationCa.Kind;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;
import org.trestle.deploy.support.client.DirectTls;
import org.trestle.deploy.support.client.RawClient;

/**
 * A three-node cluster, Prosody, ejabberd and nsd on {@link FederationHosts}. With {@code -Dtrestle.timed=true} the cluster has
 * its default timeouts, and with {@code -Dtrestle.keep=true} the logs are kept.
 */
final class FederationSite implements AutoCloseable {
    static final String DOMAIN = "trestle.example";
    static final List<String> NODES = List.of("node1", "node2", "node3");
    static final boolean TIMED = Boolean.getBoolean("trestle.timed");

    /** Further domains of the cluster: with a serverAuth-only certificate, with none of its own, and published at the edge. */
    static final String SERVER_AUTH = "trestle-serverauth.example";

    static final String MISNAMED = "trestle-misnamed.example";
    static final String BEHIND_EDGE = "trestle-edge.example";

    private static final Pattern TOKEN = Pattern.compile("trestle-[A-Za-z0-9_-]{40,}");

    final Path directory = Files.createTempDirectory("trestle-s2s-");
    final FederationHosts hosts = new FederationHosts(directory);
    final FederationCa ca = new FederationCa(directory.resolve("ca"));
    final PeerServers peers = new PeerServers(hosts, ca, directory);

    /** The node on which {@link #console} runs commands. */
    String consoleNode = NODES.get(0);

    /** How long the clients that log in afterwards wait for input. */
    Duration readTimeout = TIMED ? Duration.ofSeconds(10) : Await.TIMEOUT;

    FederationSite() throws Exception {}

    /** Starts everything. Federation is still off afterwards. */
    void start() throws Exception {
        Programs.need("ip", "nsd", "prosody", "erl");
        try {
            hosts.build();
        } catch (IOException notPermitted) {
            Assumptions.abort("this host does not permit network namespaces: " + notPermitted.getMessage());
        }
        ca.issue(DOMAIN, Kind.VALID);
        for (String node : NODES) {
            startNode(node);
        }
        peers.start();
        startDns();
        NODES.forEach(node -> awaitOutput(node, "xmpp cluster status", "State"));
        console("xmpp domain " + DOMAIN);
        console("xmpp cluster initialize");
        for (String node : NODES.subList(1, NODES.size())) {
            console(
                    node,
                    "xmpp cluster join " + hosts.address(NODES.get(0)) + " " + token(console("xmpp cluster invite")));
        }
        awaitHealthy();
        peers.awaitReady();
    }

    void awaitHealthy() {
        for (String node : NODES) {
            awaitOutput(node, "xmpp cluster status", "3 of 3 up");
            hosts.awaitPort(node, 5222, true);
        }
    }

    /** Enables federation with the peers. */
    void federate() throws IOException {
        console("xmpp federation mode open");
        console("xmpp federation networks " + hosts.network());
        console("xmpp federation ca add test " + ca.file());
    }

    static String token(String output) {
        return TOKEN.matcher(output)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError("there is no token in: " + output))
                .group();
    }

    static List<String> trestle(String... arguments) {
        return Stream.concat(
                        Stream.of(
                                "env",
                                "TRESTLE_JAVA_OPTS=" + (TIMED ? NodeProcess.SHIPPED_JAVA : NodeProcess.CHEAP_JAVA),
                                NodeProcess.DISTRIBUTION.resolve("bin/trestle").toString()),
                        Stream.of(arguments))
                .toList();
    }

    void startNode(String node) throws IOException {
        Path config = Files.writeString(directory.resolve(node + ".conf"), """
                trestle {
                  data = "%s"
                  node { name = %s, address = "%s" }
                  tls { key = "%s", certificate = "%s", bundle = "%s" }
                  turn.enabled = false
                  %s
                }
                """.formatted(
                        directory.resolve(node),
                        node,
                        hosts.address(node),
                        ca.key(DOMAIN),
                        ca.certificate(DOMAIN),
                        ca.file(),
                        TIMED ? "" : "cluster { election = 1 s, lease = 6 s, submit = 30 s }"));
        hosts.start(node, trestle("run", "--config", config.toString()));
    }

    private void startDns() throws IOException {
        StringBuilder zone = new StringBuilder(
                "$TTL 60\n. SOA dns. admin. 1 60 60 60 1\n. NS dns.\ndns. A " + hosts.address("dns") + "\n");
        for (String host : List.of("node1", "node2", "node3", "prosody", "ejabberd", "edge")) {
            zone.append(host)
                    .append(".hosts.example. A ")
                    .append(hosts.address(host))
                    .append('\n');
        }
        for (String domain : List.of(DOMAIN, "conference." + DOMAIN, SERVER_AUTH, MISNAMED)) {
            NODES.forEach(node -> zone.append(service("_xmpp-server", domain, 5269, node)));
        }
        // With these records, the peers can connect to the room service with direct TLS.
        NODES.forEach(node -> zone.append(service("_xmpps-server", "conference." + DOMAIN, 5269, node)));
        zone.append(service("_xmpp-server", BEHIND_EDGE, 5269, "edge"));
        for (String peer : PeerServers.PEERS) {
            for (String domain : PeerServers.domains(peer).keySet()) {
                zone.append(
                        domain.contains("-direct")
                                ? service("_xmpps-server", domain, PeerServers.DIRECT_TLS_PORT, peer)
                                : service("_xmpp-server", domain, 5269, peer));
            }
            // The room services have no SRV record, which tests the fallback to the domain's address.
            zone.append("conference.")
                    .append(peer)
                    .append(".example. A ")
                    .append(hosts.address(peer))
                    .append('\n');
        }
        zone.append("_xmpp-server._tcp.closed.example. SRV 0 0 0 .\n");
        Path config = Files.writeString(directory.resolve("nsd.conf"), """
                server:
                  ip-address: %s
                  username: ""
                  database: ""
                  pidfile: ""
                  zonelistfile: "%s/nsd.zones"
                  xfrdfile: ""
                  xfrdir: "%2$s"
                  rrl-ratelimit: 0
                remote-control:
                  control-enable: no
                zone:
                  name: "."
                  zonefile: "%s"
                """.formatted(
                        hosts.address("dns"), directory, Files.writeString(directory.resolve("root.zone"), zone)));
        hosts.start("dns", List.of("nsd", "-d", "-c", config.toString()));
        hosts.awaitPort("dns", 53, true);
    }

    private static String service(String name, String domain, int port, String host) {
        return "%s._tcp.%s. SRV 0 1 %d %s.hosts.example.%n".formatted(name, domain, port, host);
    }

    /** Runs a console command, whose words are separated by spaces. A prompt is answered with the users' password. */
    AdminSocket.Answer tryConsole(String node, String command) {
        AdminSocket.Answer answer =
                AdminSocket.execute(directory.resolve(node), PeerServers.PASSWORD + "\n", command.split(" "));
        return answer == null ? new AdminSocket.Answer(-1, node + " does not answer") : answer;
    }

    String console(String node, String command) {
        AdminSocket.Answer answer = tryConsole(node, command);
        assertTrue(answer.succeeded(), () -> node + "$ " + command + "\n" + answer.text() + hosts.tail(node));
        return answer.text();
    }

    String console(String command) {
        return console(consoleNode, command);
    }

    void awaitOutput(String node, String command, String regex) {
        Pattern pattern = Pattern.compile(regex);
        Await.untilTrue(
                Await.TIMEOUT.multipliedBy(2),
                () -> regex + " in the output of " + command + ":\n"
                        + tryConsole(node, command).text() + hosts.tail(node),
                () -> pattern.matcher(tryConsole(node, command).text()).find());
    }

    /** Creates an account if necessary, and logs it in on a node with initial presence. */
    RawClient localUser(String node, String user, String domain) throws IOException {
        tryConsole(node, "xmpp user add " + user + "@" + domain + " --password-file -");
        return login(new DirectTls("xmpp-client").createSocket(), node, user, domain);
    }

    /** Logs a user in on the peer that hosts the domain, with initial presence. */
    RawClient remoteUser(String user, String domain) throws IOException {
        return login(new Socket(), domain.replaceFirst("[-.].*", ""), user, domain);
    }

    private RawClient login(Socket socket, String host, String user, String domain) throws IOException {
        RawClient client = new RawClient(socket, hosts.testAddress(), new InetSocketAddress(hosts.address(host), 5222));
        socket.setSoTimeout((int) readTimeout.toMillis());
        client.login(domain, user, PeerServers.PASSWORD);
        client.write("<iq type='get' id='roster'><query xmlns='jabber:iq:roster'/></iq><presence/>");
        client.await("<presence");
        return client;
    }

    static String chat(String to, Object body) {
        return "<message to='" + to + "' type='chat' id='m-" + body + "'><body>" + body + "</body></message>";
    }

    /** Returns a pattern for a start tag with these attribute values in any order, given as pairs of name and value. */
    static String tag(String name, String... attributes) {
        StringBuilder pattern = new StringBuilder("<" + name);
        for (int i = 0; i < attributes.length; i += 2) {
            pattern.append("(?=[^>]* ")
                    .append(attributes[i])
                    .append("=['\"]")
                    .append(Pattern.quote(attributes[i + 1]))
                    .append("['\"])");
        }
        return pattern + "[^>]*>";
    }

    /** Sends a message each way, and waits for it. */
    static void exchange(RawClient first, RawClient second) throws IOException {
        first.write(chat(second.jid(), "ping"));
        second.await("<body>ping</body>");
        second.write(chat(first.jid(), "pong"));
        first.await("<body>pong</body>");
    }

    @Override
    public void close() throws IOException, InterruptedException {
        hosts.close();
        if (System.getProperty("trestle.keep") == null) {
            Shell.run("rm", "-rf", directory.toString());
        } else {
            System.out.println("the logs are in " + directory);
        }
    }
}
