package org.trestle.operations.backup;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.cluster.api.ClusterIdentity;
import org.trestle.cluster.pki.ClusterIdentityProbe;
import org.trestle.feature.reachability.ProbeTlsConnection;
import org.trestle.feature.reachability.ProbeXmppStream;
import org.trestle.protocol.xml.Element;

/** Asks the members that a backup names over the network. It sends no credential. */
public record FormerMemberProbe(InstantSource clock) implements LiveOriginalGuard.Probe {
    private static final Logger LOG = LoggerFactory.getLogger(FormerMemberProbe.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final String TLS = "urn:ietf:params:xml:ns:xmpp-tls";

    @Override
    public @Nullable ClusterIdentity clusterAt(NodeAddress clusterPort) {
        return ClusterIdentityProbe.probe(clusterPort, clock.instant());
    }

    @Override
    public @Nullable X509Certificate certificateAt(NodeAddress clientPort, String domain) {
        try (ProbeTlsConnection connection = new ProbeTlsConnection(TIMEOUT)) {
            connection.connect(new InetSocketAddress(clientPort.host(), clientPort.port()));
            ProbeXmppStream stream = ProbeXmppStream.open(connection, ProbeXmppStream.CLIENT, domain);
            if (stream.next() == null) {
                return null;
            }
            stream.send("<starttls xmlns='" + TLS + "'/>");
            Element reply = stream.next();
            return reply != null && reply.is("proceed", TLS)
                    ? connection.startTls(clientPort.host()).get(0)
                    : null;
        } catch (IOException silent) {
            LOG.debug("the former member at {} does not answer: {}", clientPort, silent.toString());
            return null;
        }
    }
}
