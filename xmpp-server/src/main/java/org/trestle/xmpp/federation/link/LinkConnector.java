package org.trestle.xmpp.federation.link;

import java.util.function.Consumer;
import org.trestle.xmpp.federation.connect.ConnectionStepResult;
import org.trestle.xmpp.federation.connect.EstablishedStream;
import org.trestle.xmpp.federation.connect.OutboundConnector;
import org.trestle.xmpp.federation.policy.DomainPair;
import org.trestle.xmpp.federation.session.OutboundStream;
import org.trestle.xmpp.federation.session.S2sSessionDependencies;
import org.trestle.xmpp.federation.session.ServerSession;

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
