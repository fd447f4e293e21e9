package org.trestle.feature.federation.link;

import java.util.function.Consumer;
import org.trestle.feature.federation.connect.ConnectionStepResult;
import org.trestle.feature.federation.connect.EstablishedStream;
import org.trestle.feature.federation.connect.OutboundConnector;
import org.trestle.feature.federation.policy.DomainPair;
import org.trestle.feature.federation.session.OutboundStream;
import org.trestle.feature.federation.session.S2sSessionDependencies;
import org.trestle.feature.federation.session.ServerSession;

/** Opens the streams of outbound links: over the network in a node, and to a simulated peer in tests. */
public interface LinkConnector {
    LinkConnector NETWORK = (services, pair, established, failed) -> OutboundConnector.connect(
            services.connections(),
            pair,
            new OutboundConnector.Listener() {
                @Override
                public void established(EstablishedStream stream) {
                    established.accept(new ServerSession(services, stream));
                }

                @Override
                public void failed(ConnectionStepResult step) {
                    failed.accept(step);
                }
            },
            false);

    /** Makes one attempt to connect. Calls exactly one of the consumers, in a later task of the federation event loop. */
    void connect(
            S2sSessionDependencies services,
            DomainPair pair,
            Consumer<OutboundStream> established,
            Consumer<ConnectionStepResult> failed);
}
