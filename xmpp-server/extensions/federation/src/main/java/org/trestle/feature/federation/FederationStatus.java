package org.trestle.feature.federation;

import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.federation.connect.EstablishedStream;
import org.trestle.feature.federation.link.LinkStatus;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.session.ServerSession;

/**
 * The state of federation on one node.
 *
 * @param listening the addresses of the open ports
 * @param portFailure why a port cannot be opened, or null
 * @param refusals the latest reason why a peer was not authenticated, by the domain that it claimed
 */
public record FederationStatus(
        List<InetSocketAddress> listening,
        @Nullable String portFailure,
        List<LinkStatus> links,
        List<StreamStatus> streams,
        Map<String, String> refusals) {

    /**
     * The status of an authenticated server-to-server stream.
     *
     * @param initiated whether this node has opened the stream
     * @param management the level of stream management (XEP-0198) in use: {@code none}, {@code acknowledged} or
     *     {@code resumable}
     */
    public record StreamStatus(
            DomainPair pair,
            boolean initiated,
            boolean bidirectional,
            String address,
            String mechanism,
            String management,
            Instant since,
            long sent,
            long received) {
        static StreamStatus of(ServerSession session) {
            EstablishedStream stream = session.stream();
            return new StreamStatus(
                    stream.pair(),
                    stream.initiated(),
                    stream.bidirectional(),
                    stream.connection().peer().toString(),
                    stream.mechanism(),
                    session.resumptionId() != null ? "resumable" : session.isManaged() ? "acknowledged" : "none",
                    session.since(),
                    session.stanzasSent(),
                    session.stanzasReceived());
        }
    }
}
