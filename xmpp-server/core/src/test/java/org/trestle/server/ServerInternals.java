package org.trestle.server;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.component.Components;
import org.trestle.xmpp.endpoint.SessionMemoryBudgets;
import org.trestle.xmpp.feature.FeatureDispatcher;
import org.trestle.xmpp.route.Router;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.session.binding.SessionBindingBackend;

/** Gives the tests in other packages access to the package-private parts of a server. */
public final class ServerInternals {
    /** The interval of a server's periodic work. */
    public static final Duration TICK = RoutingAndSessionWiring.TICK;

    private final RoutingAndSessionWiring core;

    ServerInternals(RoutingAndSessionWiring core) {
        this.core = core;
    }

    public static ServerInternals of(XmppServer server) {
        return new ServerInternals(server.core());
    }

    /** Returns the address of the server's first client port. */
    public static InetSocketAddress clientAddress(XmppServer server) {
        return server.clients().get(0);
    }

    /** Returns the address of the server's first component port. */
    public static InetSocketAddress componentAddress(XmppServer server) {
        return server.components().get(0);
    }

    public SessionBindingBackend clientHost() {
        return core.clientHost();
    }

    public Sessions sessions() {
        return core.sessions();
    }

    public Components components() {
        return core.components();
    }

    public SessionMemoryBudgets memory() {
        return core.memory();
    }

    /** Redirects the clients to a host, or ends that if it is null. */
    public void drainClients(String host) {
        core.drainer().drainClients(host);
    }

    /** Begins a graceful stop, after which the server can be closed. */
    public CompletionStage<Void> transferForShutdown() {
        return core.drainer().transferForShutdown();
    }

    public Router router() {
        return core.router();
    }

    public FeatureDispatcher features() {
        return core.features();
    }

    public int replicaCount() {
        return core.replicaCount();
    }

    public int guestSessionCount() {
        return core.guestSessions().size();
    }

    public List<DomainJid> activeLocalCallBridges() {
        return core.activeLocalCallBridges();
    }

    public DrainProgress remaining() {
        return core.remaining();
    }

    /** Sends the server's request to a call bridge. In a pool, the instance that has the named call gets it. */
    public CompletionStage<Iq> ask(DomainJid bridge, Element content) {
        return core.ask(bridge, content);
    }

    /** Sends the server's request to a component, without choosing an instance of a pool. */
    public CompletionStage<Iq> askComponent(DomainJid component, Element content) {
        return core.requests().ask(component, content);
    }

    public void close(String text, boolean nodeStopping) {
        core.close(text, nodeStopping);
    }

    public void closeRouter(boolean nodeStopping) {
        core.closeRouter(nodeStopping);
    }
}
