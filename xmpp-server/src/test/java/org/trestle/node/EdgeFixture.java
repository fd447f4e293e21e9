package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.edge.TestEdge;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;
import org.trestle.server.Wire;
import org.trestle.turn.probe.ProbeLogin;

/** One real node with the users alice and root, an administrator, for the tests of edges. */
final class EdgeFixture implements AutoCloseable {
    static final String PUBLISHED = "join.example.net";

    private final String address = TestEdge.nextAddress();
    private final Node node;

    /** A TURN server from an XEP-0215 answer. */
    record Relay(String type, String transport, String host, int port, ProbeLogin login) {
        String url() {
            return type + ":" + host + ":" + port + "/" + transport;
        }
    }

    EdgeFixture(Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("node.conf"), """
                trestle {
                  data = node
                  node.name = inner1
                  listen { address = "%s", client = 19222, component = 19223, cluster = 19290, web = 19443, ssh = null }
                  turn { port = 19478, tls-port = null, relay-ports = "19500-19599" }
                  cluster.lease = 30 s
                }
                """.formatted(address));
        node = Node.start(NodeOptions.load(file, null));
        TestEdge.eventually(
                "the node serves", () -> output("xmpp cluster status").contains("STANDALONE"));
        // The doctor must not ask this host's resolver. Nothing listens on this port, so its DNS checks are "not
        // verified".
        run("dns add forwardzone . " + address + ":19053");
        run("xmpp domain example.com");
        run("xmpp user add alice@example.com --password-file secret");
        run("xmpp user add root@example.com --admin --password-file top-secret");
    }

    String address() {
        return address;
    }

    /** Runs a command that must succeed, and returns its output. */
    String run(String command) throws IOException {
        return expect(0, command);
    }

    String expect(int exit, String command) throws IOException {
        Recorder terminal = new Recorder();
        assertEquals(exit, execute(command, terminal), () -> command + "\n" + terminal.shown);
        return terminal.shown.toString();
    }

    String output(String command) throws IOException {
        Recorder terminal = new Recorder();
        execute(command, terminal);
        return terminal.shown.toString();
    }

    private int execute(String command, Terminal terminal) throws IOException {
        return node.commands().run(new CommandLineInvocation("trestle", List.of(command.split(" ", -1))), terminal);
    }

    void add(String name, TestEdge edge) throws Exception {
        run("edge add " + name + " " + edge.inner() + ":" + TestEdge.TUNNEL + " "
                + edge.token().encode() + " --publish " + PUBLISHED);
        edge.awaitPorts(true);
    }

    static Wire login(InetSocketAddress server, String resource) throws IOException {
        Wire client = new Wire(server);
        client.startTls("xmpp-client");
        return client.login("alice", resource);
    }

    Wire loginInside(String resource) throws IOException {
        return login(new InetSocketAddress(address, TestEdge.CLIENT), resource);
    }

    static List<Relay> relays(Wire client) throws IOException {
        client.send("<iq type='get' id='relays' to='example.com'><services xmlns='urn:xmpp:extdisco:2'/></iq>")
                .upTo("id='relays'");
        return Pattern.compile("<service [^>]*>")
                .matcher(client.upTo("</iq>"))
                .results()
                .map(service -> new Relay(
                        attribute(service.group(), "type"),
                        attribute(service.group(), "transport"),
                        attribute(service.group(), "host"),
                        Integer.parseInt(attribute(service.group(), "port")),
                        new ProbeLogin(attribute(service.group(), "username"), attribute(service.group(), "password"))))
                .toList();
    }

    private static String attribute(String element, String name) {
        Matcher value = Pattern.compile(" " + name + "='([^']*)'").matcher(element);
        return value.find() ? value.group(1) : "";
    }

    /** Sends one request over TLS with the given server name, and returns the whole response. */
    static String https(InetSocketAddress server, String name, String path, String headers) throws IOException {
        try (Wire client = new Wire(server).withServerName(name)) {
            client.startTls("http/1.1");
            return client.send("GET " + path + " HTTP/1.1\r\nHost: " + name + "\r\nConnection: close\r\n" + headers
                            + "\r\n")
                    .rest();
        }
    }

    static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), () -> "expected \"" + expected + "\" in:\n" + text);
    }

    @Override
    public void close() {
        node.close();
    }

    /** Records the output. Every file contains its own name, which supplies the passwords. */
    private static final class Recorder implements Terminal {
        final StringBuilder shown = new StringBuilder();

        @Override
        public void out(String text) {
            shown.append(text);
        }

        @Override
        public void err(String text) {
            shown.append(text);
        }

        @Override
        public byte[] file(String name) {
            return name.getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public String secret(String prompt) throws ConsoleException {
            throw new ConsoleException("there is no terminal to prompt on");
        }
    }
}
