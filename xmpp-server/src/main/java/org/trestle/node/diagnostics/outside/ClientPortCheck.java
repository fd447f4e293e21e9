package org.trestle.node.diagnostics.outside;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.trestle.net.SubjectAltNames;
import org.trestle.node.diagnostics.outside.OutsideCheck.Subject;
import org.trestle.xmpp.xml.XmlWriter;

/** Connects as an XMPP client does, and stops when the server offers SASL mechanisms. Blocking. */
final class ClientPortCheck {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final String[] END_OF_FEATURES = {"</stream:features>", "</stream:stream>"};

    private ClientPortCheck() {}

    /** Returns the result for the port and, if TLS was negotiated, for its certificate. */
    static List<OutsideCheck> run(
            String domain, InetSocketAddress target, boolean directTls, ServerCertificateTrustCheck trust) {
        String host = NetUtil.toAddressString(target.getAddress());
        int port = target.getPort();
        String name = "TCP port " + port + " of " + host;
        String header = "<?xml version='1.0'?><stream:stream xmlns='jabber:client'"
                + " xmlns:stream='http://etherx.jabber.org/streams' version='1.0'" + XmlWriter.attribute("to", domain)
                + ">";
        List<OutsideCheck> checks = new ArrayList<>();
        try (ProbeTlsConnection connection = new ProbeTlsConnection(TIMEOUT)) {
            try {
                connection.connect(target);
            } catch (IOException unreachable) {
                return List.of(OutsideCheck.failed(
                        Subject.CLIENT_PORT,
                        host,
                        port,
                        name + " is not reachable from outside: " + ProbeTlsConnection.reason(unreachable),
                        "allow incoming TCP to port " + port + " in the firewall and forward it to the node; a node "
                                + "also refuses connections while it is draining or has no quorum"));
            }
            if (!directTls) {
                require(connection.exchange(header, END_OF_FEATURES), "<starttls", "it does not offer STARTTLS");
                String reply = connection.exchange("<starttls xmlns='urn:ietf:params:xml:ns:xmpp-tls'/>", ">");
                require(reply, "<proceed", "it refuses STARTTLS");
            }
            checks.add(
                    trust.check(connection.startTls(SubjectAltNames.ascii(domain), "xmpp-client"), domain, host, port));
            require(connection.exchange(header, END_OF_FEATURES), "<mechanism", "it offers no way to log in");
            checks.add(0, OutsideCheck.verified(Subject.CLIENT_PORT, host, port, name + " offers logins to " + domain));
        } catch (IOException broken) {
            checks.add(
                    0,
                    OutsideCheck.failed(
                            Subject.CLIENT_PORT,
                            host,
                            port,
                            name + " does not serve XMPP clients of " + domain + ": "
                                    + ProbeTlsConnection.reason(broken),
                            "check the DNS record and the port forwarding; \"dns expected --public\" prints the "
                                    + "records"));
        }
        return checks;
    }

    private static void require(String response, String expected, String failure) throws IOException {
        if (!response.contains(expected)) {
            throw new IOException(failure);
        }
    }
}
