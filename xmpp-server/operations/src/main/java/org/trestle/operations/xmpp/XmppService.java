package org.trestle.operations.xmpp;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.net.ServerIdentity;
import org.trestle.net.peer.ConnectionPeer;
import org.trestle.operations.xmpp.XmppAdminOperations.ServiceStatus;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.server.ConnectedPeerInfo;
import org.trestle.server.DrainProgress;
import org.trestle.server.RecipientBacklog;
import org.trestle.server.RedirectTargets;
import org.trestle.server.XmppServer;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.endpoint.FederationService;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.stream.c2s.WebSocketBoshAcceptor;

/**
 * Starts, stops and drains this node's XMPP server. The methods that change its state may block, and must be called by
 * one thread at a time.
 */
public final class XmppService {
    private static final Logger log = LoggerFactory.getLogger(XmppService.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final NodeConfig config;
    private final Function<ListenAddresses, CompletionStage<XmppServer>> opener;
    private volatile @Nullable XmppServer server;
    private volatile @Nullable ListenAddresses bound;
    private volatile @Nullable String failure;
    private volatile @Nullable String redirectHost;
    private volatile @Nullable RedirectTargets evacuationTargets;

    public XmppService(NodeConfig config, Function<ListenAddresses, CompletionStage<XmppServer>> opener) {
        this.config = config;
        this.opener = opener;
    }

    /** Returns the ports that XMPP needs; none if it is disabled. */
    public static List<PortCheck.Port> ports(NodeConfig config, LocalNodeSettings state) throws ConsoleException {
        if (!state.enabled()) {
            return List.of();
        }
        List<PortCheck.Port> ports = new ArrayList<>();
        for (InetAddress each : listening(config, state).addresses()) {
            ports.add(new PortCheck.Port("clients", each, config.listen().client(), "trestle.listen.client"));
            ports.add(new PortCheck.Port("components", each, config.listen().component(), "trestle.listen.component"));
        }
        return ports;
    }

    private static ListenAddresses listening(NodeConfig config, LocalNodeSettings state) throws ConsoleException {
        return ListenAddresses.available(
                state.listen().isEmpty() ? List.of(config.listen().address()) : state.listen());
    }

    boolean running() {
        return server != null;
    }

    /** Returns the addresses on which XMPP listens with these settings. */
    ListenAddresses listening(LocalNodeSettings state) throws ConsoleException {
        return listening(config, state);
    }

    /** Returns whether XMPP runs without one of the operator's interfaces or addresses, which is now usable. */
    boolean missesAnAddress(HostNetwork network) {
        ListenAddresses addresses = bound;
        return running() && addresses != null && addresses.missesAName(network);
    }

    /** Checks that a restart can open the ports on the addresses that XMPP does not use yet. */
    void checkNewPorts(LocalNodeSettings state) throws ConsoleException {
        List<InetAddress> used = Objects.requireNonNull(bound).addresses();
        PortCheck.check(ports(config, state).stream()
                .filter(port -> !used.contains(port.address()))
                .toList());
    }

    /** Returns why XMPP does not listen on some of the operator's interfaces or addresses. Thread-safe. */
    public List<String> addressProblems() {
        ListenAddresses addresses = bound;
        return running() && addresses != null ? addresses.skipped() : List.of();
    }

    void start(LocalNodeSettings state) throws ConsoleException {
        if (server != null) {
            return;
        }
        try {
            ListenAddresses addresses = listening(state);
            addresses.skipped().forEach(reason -> log.warn("XMPP starts without one of its addresses: {}", reason));
            XmppServer opened = await(opener.apply(addresses));
            bound = addresses;
            if (evacuationTargets != null) {
                opened.drainNode(evacuationTargets);
            }
            server = opened;
            failure = null;
        } catch (ConsoleException refused) {
            failure = String.valueOf(refused.getMessage());
            throw refused;
        }
    }

    void stop() throws ConsoleException {
        stop(false);
    }

    /**
     * Hands resumable sessions over to other nodes, then stops. {@code withNode} is true if the whole node is shutting
     * down.
     */
    void stop(boolean withNode) throws ConsoleException {
        XmppServer running = server;
        if (running != null) {
            try {
                Await.done(running.transferSessions(), XmppServer.TRANSFER_TIMEOUT.plus(TIMEOUT));
            } catch (ConsoleException stalled) {
                log.warn("stopping XMPP before all sessions were handed over: {}", stalled.getMessage());
            }
            server = null;
            redirectHost = null;
            await(withNode ? running.closeWithNode() : running.close());
            log.info("XMPP has stopped on this node");
        }
    }

    /** Redirects clients to another host until this is called with null or XMPP stops. */
    void redirectClients(@Nullable String host) throws ConsoleException {
        XmppServer running = server;
        if (running == null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "XMPP is not running on this node, so there are no clients to redirect");
        }
        redirectHost = host;
        running.drainClients(host);
        awaitPorts();
    }

    /**
     * Redirects all streams to the nodes in {@code targets}; null cancels the redirection. If XMPP is not running, the
     * setting takes effect when it starts.
     */
    void evacuate(@Nullable RedirectTargets targets) {
        evacuationTargets = targets;
        XmppServer running = server;
        if (running != null) {
            running.drainNode(targets);
        }
    }

    /** Redirects the connected components, and returns the number of those that are still connected. Thread-safe. */
    public IntSupplier redirectComponents(String host) throws ConsoleException {
        XmppServer running = server;
        if (running == null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "XMPP is not running on this node, so there are no bridges to redirect");
        }
        return running.redirectComponents(host);
    }

    /** Waits until the ports are open or closed as the node's state requires. */
    void awaitPorts() throws ConsoleException {
        XmppServer running = server;
        if (running != null) {
            await(running.updatePorts());
        }
    }

    /** Returns whether XMPP runs and accepts new clients. Thread-safe. */
    public boolean acceptsClients() {
        XmppServer running = server;
        return running != null && running.isReady();
    }

    boolean isDraining() {
        return redirectHost != null || evacuationTargets != null;
    }

    /** Returns why XMPP is not running if its last start has failed, and otherwise null. Thread-safe. */
    public @Nullable String startFailure() {
        return running() ? null : failure;
    }

    DrainProgress remaining() {
        XmppServer running = server;
        return running == null ? DrainProgress.NOTHING : running.remaining();
    }

    /**
     * Takes over a client connection from the shared port, on its event loop. Returns false if XMPP is not running or
     * refuses clients.
     */
    public boolean adopt(Channel channel, ConnectionPeer peer) {
        XmppServer running = server;
        return running != null && running.adopt(channel, peer);
    }

    /** Returns the entry point for WebSocket and BOSH clients, or null if XMPP is not running. */
    public @Nullable WebSocketBoshAcceptor web() {
        XmppServer running = server;
        return running == null ? null : running.web();
    }

    /** Returns the server-to-server service, or null if XMPP is not running. */
    public @Nullable FederationService federation() {
        XmppServer running = server;
        return running == null ? null : running.federation();
    }

    /** Returns an installed feature, or null if XMPP is not running. */
    public <F extends Feature> @Nullable F feature(Class<F> type) {
        XmppServer running = server;
        return running == null ? null : running.feature(type);
    }

    /** Returns the connections on this node. */
    public Stream<ConnectedPeerInfo> online() {
        XmppServer running = server;
        return running == null ? Stream.empty() : running.online();
    }

    public List<ConnectorNote> connectorNotes() {
        XmppServer running = server;
        return running == null ? List.of() : running.connectorNotes();
    }

    /** Returns what waits on this node for its recipients. */
    public Collection<RecipientBacklog> backlogs() {
        XmppServer running = server;
        return running == null ? List.of() : running.backlogs();
    }

    /** Returns the call bridges whose active connection is on this node. */
    public List<DomainJid> callBridges() {
        XmppServer running = server;
        return running == null ? List.of() : running.callBridges();
    }

    /**
     * Sends an IQ request from the server to a component on this node. Fails if XMPP is not running or the component
     * does not reply.
     */
    public CompletionStage<Iq> sendIq(DomainJid component, Element content) {
        XmppServer running = server;
        return running == null
                ? CompletableFuture.failedFuture(new IllegalStateException("XMPP is not running on this node"))
                : running.ask(component, content);
    }

    /** Returns whether a call bridge that has no connection may still continue its calls. */
    public boolean mayReturn(String bridge) {
        XmppServer running = server;
        return running != null && running.mayReturn(bridge);
    }

    /** Returns the status that the {@code xmpp} command shows. */
    ServiceStatus status(
            LocalNodeSettings state,
            ServerIdentity identity,
            ClusterWideSettingsStore settings,
            BooleanSupplier quorum) {
        List<String> listening =
                state.listen().isEmpty() ? List.of(config.listen().address()) : state.listen();
        return new ServiceStatus(
                running(),
                statusText(state, settings, quorum),
                listening,
                identity.keyFile(),
                identity.certificateFile(),
                identity.bundleFile());
    }

    private String statusText(LocalNodeSettings state, ClusterWideSettingsStore settings, BooleanSupplier quorum) {
        String reason = failure;
        if (!state.enabled()) {
            return "XMPP server not running (disabled; \"xmpp enable\" starts it)";
        }
        if (!running()) {
            return "XMPP server not running" + (reason == null ? "" : ": " + reason);
        }
        if (!quorum.getAsBoolean()) {
            return "XMPP server running, but it refuses logins: this node has no quorum (\"xmpp cluster " + "status\")";
        }
        if (settings.domain() == null) {
            return "XMPP server running, but it has no domain yet: run \"xmpp domain <domain-name>\"";
        }
        if (evacuationTargets != null) {
            return "XMPP server running, but this node is draining (\"trestle node drain off\" makes it "
                    + "accept clients again)";
        }
        String host = redirectHost;
        return host == null
                ? "XMPP server running"
                : "XMPP server running, but clients are redirected to " + host
                        + " (\"xmpp drain off\" makes it accept clients again)";
    }

    /** Returns the host to which clients are redirected, or null if this node accepts them. */
    @Nullable
    String redirectedTo() {
        return redirectHost;
    }

    private static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return Await.local(
                stage,
                TIMEOUT,
                "XMPP did not start or stop within " + TIMEOUT.toSeconds() + " s; run \"xmpp restart\"");
    }
}
