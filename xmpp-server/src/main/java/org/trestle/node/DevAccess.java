package org.trestle.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.reachability.ProbeTlsConnection;
import org.trestle.feature.reachability.ProbeXmppStream;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.json.Json;
import org.trestle.protocol.xml.Element;

/**
 * The addresses and secrets of the node of {@code trestle dev}.
 *
 * @param users the passwords by JID
 */
record DevAccess(
        String domain,
        String host,
        int clientPort,
        int componentPort,
        String bridge,
        String secret,
        Map<String, String> users,
        Path data) {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String SASL = "urn:ietf:params:xml:ns:xmpp-sasl";

    private Path certificate() {
        return data.resolve("tls/self.crt");
    }

    /** Logs in as the bridge and as each user. No connection remains afterwards. */
    void verify() throws IOException {
        try (ProbeTlsConnection connection = connect(componentPort)) {
            ProbeXmppStream stream = ProbeXmppStream.open(connection, ProbeXmppStream.COMPONENT, bridge);
            stream.send(
                    "<handshake>" + ConnectorProtocol.handshake(String.valueOf(stream.id()), secret) + "</handshake>");
            requireAnswer(stream.next(), "handshake", bridge);
            stream.end();
            while (stream.isOpen()) {
                var _ = stream.next();
            }
        }
        for (Map.Entry<String, String> user : users.entrySet()) {
            try (ProbeTlsConnection connection = connect(clientPort)) {
                ProbeXmppStream stream = ProbeXmppStream.open(connection, ProbeXmppStream.CLIENT, domain);
                requireAnswer(stream.next(), "features", user.getKey());
                String login = "\0" + user.getKey().replace("@" + domain, "") + "\0" + user.getValue();
                stream.send("<auth xmlns='" + SASL + "' mechanism='PLAIN'>"
                        + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)) + "</auth>");
                requireAnswer(stream.next(), "success", user.getKey());
            }
        }
    }

    private ProbeTlsConnection connect(int port) throws IOException {
        ProbeTlsConnection connection = new ProbeTlsConnection(TIMEOUT);
        try (var file = Files.newInputStream(certificate())) {
            connection.connect(new InetSocketAddress(host, port));
            if (!connection
                    .startTls(domain)
                    .getFirst()
                    .equals(CertificateFactory.getInstance("X.509").generateCertificate(file))) {
                throw new IOException("its certificate is not " + certificate());
            }
            return connection;
        } catch (IOException | CertificateException failure) {
            connection.close();
            throw new IOException("the port " + port + " does not work: " + failure.getMessage(), failure);
        }
    }

    private static void requireAnswer(@Nullable Element answer, String expected, String jid) throws IOException {
        if (answer == null || !answer.name().equals(expected)) {
            throw new IOException(
                    "the login of " + jid + " has failed: " + (answer == null ? "the node closed the stream" : answer));
        }
    }

    String json() {
        return Json.text(Json.of(
                        "success", true,
                        "domain", domain,
                        "host", host,
                        "clientPort", clientPort,
                        "componentPort", componentPort,
                        "bridge", bridge,
                        "secret", secret,
                        "users", users,
                        "certificate", certificate().toString(),
                        "data", data.toString()))
                + "\n";
    }

    String text() {
        String accounts = users.entrySet().stream()
                .map(user -> "User        : " + user.getKey() + ", password " + user.getValue())
                .collect(Collectors.joining("\n"));
        return """
                This node is only for tests. Its data is deleted when it ends; Ctrl-C ends it.
                Components  : %s:%s
                Clients     : %s:%s
                Bridge      : %s, secret %s
                %s
                Certificate : %s
                Commands    : trestle --node %s status
                """.formatted(host, componentPort, host, clientPort, bridge, secret, accounts, certificate(), data);
    }
}
