package org.trestle.xmpp.endpoint;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoopGroup;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.trestle.cluster.api.Cluster;

/** The server-to-server part of an XMPP server. It starts after the rest of the server, and closes after it. */
public interface FederationService {
    /**
     * The parts of the XMPP server that federation uses.
     *
     * @param isLocalDomain whether this server serves a domain in any way
     * @param isFederated whether a local domain is available to other servers
     * @param isAccountDomain whether a local domain hosts accounts
     * @param accepting whether the node accepts connections, which it does not while it is draining
     * @param connect makes the router send the stanzas for other servers to a gateway
     */
    record Host(
            Cluster cluster,
            Endpoints endpoints,
            EndpointContext context,
            Predicate<String> isLocalDomain,
            Predicate<String> isFederated,
            Predicate<String> isAccountDomain,
            BooleanSupplier accepting,
            Consumer<FederationGateway> connect,
            MeterRegistry registry) {}

    /** Creates the service for a new XMPP server. */
    interface Factory {
        FederationService create(Host host, EventLoopGroup loops);
    }

    void start();

    /** Completes when the streams to other servers have closed or were handed over. */
    CompletionStage<Void> close();
}
