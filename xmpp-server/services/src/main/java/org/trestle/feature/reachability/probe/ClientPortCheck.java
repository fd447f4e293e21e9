package org.trestle.feature.reachability.probe;

import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.trestle.feature.reachability.OutsideCheck;
import org.trestle.feature.reachability.OutsideCheck.Subject;
import org.trestle.feature.reachability.ProbeTlsConnection;
import org.trestle.feature.reachability.ProbeXmppStream;
import org.trestle.feature.reachability.ServerCertificateTrustCheck;
import org.trestle.net.SubjectAltNames;
import org.trestle.protocol.xml.Element;

/** Connects as an XMPP client does, and stops when the server offers SASL mechanisms. Blocking. */
final class ClientPortCheck {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final String TLS = "urn:ietf:params:xml:ns:xmpp-tls";
    private static final String SASL = "urn:ietf:params:xml:ns:xmpp-sasl";
    private static final String SASL2 = "urn:xmpp:sasl:2";

    private ClientPortCheck() {}

    /** Returns the result for the port and, if TLS was negotiated, for its certificate. */
    static List<OutsideCheck> run(
            String domain, InetSocketAddress target, boolean directTls, ServerCertificateTrustCheck trust) {
        String host = NetUtil.toAddressString(target.getAddress());
        int port = target.getPort();
        String name = "TCP port " + port + " of " + host;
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
                ProbeXmppStream plain = ProbeXmppStream.open(connection, ProbeXmppStream.CLIENT, domain);
                Element features = plain.next();
                require(features != null && features.child("starttls", TLS) != null, "it does not offer STARTTLS");
                plain.send("<starttls xmlns='" + TLS + "'/>");
                Element reply = plain.next();
                require(reply != null && reply.is("proceed", TLS), "it refuses STARTTLS");
            }
            checks.add(
                    trust.check(connection.startTls(SubjectAltNames.ascii(domain), "xmpp-client"), domain, host, port));
            Element offered = ProbeXmppStream.open(connection, ProbeXmppStream.CLIENT, domain)
                    .next();
            require(
                    offered != null
                            && (offered.child("mechanisms", SASL) != null
                                    || offered.child("authentication", SASL2) != null),
                    "it offers no way to log in");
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

    private static void require(boolean condition, String failure) throws IOException {
        if (!condition) {
            throw new IOException(failure);
        }
    }
}
