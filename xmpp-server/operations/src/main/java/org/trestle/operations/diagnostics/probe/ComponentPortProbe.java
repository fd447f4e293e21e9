package org.trestle.operations.diagnostics.probe;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.trestle.feature.reachability.ProbeTlsConnection;
import org.trestle.feature.reachability.ProbeXmppStream;
import org.trestle.net.SubjectAltNames;
import org.trestle.protocol.xml.Element;

/**
 * Connects to a node as a call bridge does, and disconnects before the XEP-0114 handshake, because a completed
 * handshake would displace the connected call bridge. Blocks for at most two seconds.
 */
final class ComponentPortProbe {
    private static final Duration TIMEOUT = Duration.ofMillis(900);

    /** The namespace of the descriptive text of a stream error (RFC 6120 4.9.2). */
    private static final String STREAM_ERRORS = "urn:ietf:params:xml:ns:xmpp-streams";

    private final String jid;
    private final String domain;
    private final List<ProbeStep> steps = new ArrayList<>();

    private ComponentPortProbe(String jid, String domain) {
        this.jid = jid;
        this.domain = domain;
    }

    /**
     * Connects to a component port, and returns the result of each connection step. The probe stops at the first step
     * that fails.
     *
     * @param jid the JID of the call bridge, such as {@code cb1.example.com}
     * @param domain the domain that the call bridge belongs to
     * @param host the target of the SRV record
     */
    static List<ProbeStep> at(String jid, String domain, String host, InetAddress address, int port) {
        ComponentPortProbe probe = new ComponentPortProbe(jid, domain);
        String target = host + " (" + address.getHostAddress() + " port " + port + ")";
        try (ProbeTlsConnection connection = new ProbeTlsConnection(TIMEOUT)) {
            try {
                connection.connect(new InetSocketAddress(address, port));
            } catch (IOException refused) {
                String hint = refused instanceof ConnectException
                        ? "; a node also refuses while it is draining or has no quorum"
                        : "";
                return List.of(ProbeStep.failed(
                        "tcp", target + " does not accept connections: " + refused.getMessage() + hint));
            }
            probe.steps.add(ProbeStep.done("tcp", target + " accepts connections"));
            probe.negotiate(connection, host, target);
        } catch (IOException broken) {
            probe.steps.add(ProbeStep.failed(
                    "stream", target + " closed the connection: " + ProbeTlsConnection.reason(broken)));
        }
        return probe.steps;
    }

    private void negotiate(ProbeTlsConnection connection, String host, String target) throws IOException {
        X509Certificate shown;
        try {
            shown = connection.startTls(host).get(0);
        } catch (IOException refused) {
            steps.add(ProbeStep.failed("tls", target + " failed the TLS handshake: " + refused.getMessage()));
            return;
        }
        steps.add(ProbeStep.done("tls", target + " negotiated " + connection.tlsVersion()));
        steps.add(names(shown, host, target));
        steps.add(openStream(connection, target));
    }

    /** Call bridges expect both the domain and the host name in the certificate. */
    private ProbeStep names(X509Certificate shown, String host, String target) {
        List<String> missing = new ArrayList<>();
        for (String name : List.of(domain, host)) {
            if (!SubjectAltNames.covers(shown, name)) {
                missing.add(name);
            }
        }
        Instant end = shown.getNotAfter().toInstant();
        if (!missing.isEmpty()) {
            return ProbeStep.failed(
                    ProbeStep.CERTIFICATE,
                    "the certificate of " + target + " is for " + String.join(", ", SubjectAltNames.of(shown))
                            + ", not for " + String.join(" and ", missing));
        }
        if (end.isBefore(Instant.now())) {
            return ProbeStep.failed(
                    ProbeStep.CERTIFICATE, "the certificate of " + target + " has expired (" + end + ")");
        }
        return ProbeStep.done(
                ProbeStep.CERTIFICATE, "its certificate is for " + domain + " and " + host + ", until " + end);
    }

    private ProbeStep openStream(ProbeTlsConnection connection, String target) throws IOException {
        ProbeXmppStream stream = ProbeXmppStream.open(connection, ProbeXmppStream.COMPONENT, jid);
        if (!stream.isOpen()) {
            return ProbeStep.failed("stream", target + " is not a port for call bridges");
        }
        // A node that refuses the call bridge sends an error after its header. Otherwise it only closes its stream too.
        stream.end();
        Element error = stream.next();
        if (error == null || !error.is("error", ProbeXmppStream.STREAMS)) {
            return ProbeStep.done("stream", target + " opens a stream for " + jid);
        }
        Element why = error.child("text", STREAM_ERRORS);
        return ProbeStep.failed(
                "stream",
                target + " refuses " + jid
                        + (why == null ? " because it does not serve " + domain : ": " + why.text()));
    }
}
