package org.trestle.node.xmpp;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.Obstacle;
import org.trestle.net.ServerIdentity;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.Await;
import org.trestle.node.ports.Listening;
import org.trestle.node.ports.Ports;
import org.trestle.node.settings.NodeState;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.xmpp.XmppControl.Serving;
import org.trestle.xmpp.jid.DomainJid;
import org.trestle.xmpp.server.Elsewhere;
import org.trestle.xmpp.server.Online;
import org.trestle.xmpp.server.Remaining;
import org.trestle.xmpp.server.XmppServer;
import org.trestle.xmpp.stanza.Iq;
import org.trestle.xmpp.stream.WebStreams;
import org.trestle.xmpp.xml.Element;

/**
 * Starts, stops and drains this node's XMPP server. The methods that change its state may block, and must be called by
 * one thread at a time.
 */
public final class XmppService {
    private static final Logger log = LoggerFactory.getLogger(XmppService.class);
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final NodeConfig config;
    private final Function<Listening, CompletionStage<XmppServer>> opener;
    private volatile @Nullable XmppServer part;
    private volatile @Nullable String failure;
    private volatile @Nullable String elsewhere;
    private volatile @Nullable Elsewhere others;

    public XmppService(NodeConfig config, Function<Listening, CompletionStage<XmppServer>> opener) {
        this.config = config;
        this.opener = opener;
    }

    /** Returns the ports that XMPP needs; none if it is disabled. */
    public static List<Ports.Port> ports(NodeConfig config, NodeState state) throws ConsoleException {
        if (!state.enabled()) {
            return List.of();
        }
        List<Ports.Port> ports = new ArrayList<>();
        for (InetAddress each : listening(config, state).addresses()) {
            ports.add(new Ports.Port("clients", each, config.listen().client(), "trestle.listen.client"));
            ports.add(new Ports.Port("components", each, config.listen().component(), "trestle.listen.component"));
        }
        return ports;
    }

    private static Listening listening(NodeConfig config, NodeState state) throws ConsoleException {
        return Listening.of(state.listen().isEmpty() ? List.of(config.listen().address()) : state.listen());
    }

    boolean running() {
        return part != null;
    }

    /** Returns the addresses on which XMPP listens with these settings. */
    Listening listening(NodeState state) throws ConsoleException {
        return listening(config, state);
    }

    void start(NodeState state) throws ConsoleException {
        if (part != null) {
            return;
        }
        try {
            XmppServer opened = await(opener.apply(listening(state)));
            if (others != null) {
                opened.leave(others);
            }
            part = opened;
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
        XmppServer running = part;
        if (running != null) {
            try {
                Await.done(running.handOver(), XmppServer.HANDOVER.plus(PATIENCE));
            } catch (ConsoleException stalled) {
                log.warn("stopping XMPP before all sessions were handed over: {}", stalled.getMessage());
            }
            part = null;
            elsewhere = null;
            await(withNode ? running.closeWithNode() : running.close());
            log.info("XMPP has stopped on this node");
        }
    }

    /** Redirects clients to another host until this is called with null or XMPP stops. */
    void sendElsewhere(@Nullable String host) throws ConsoleException {
        XmppServer running = part;
        if (running == null) {
            throw new ConsoleException(
                    Obstacle.CONFLICT, "XMPP is not running on this node, so there are no clients to redirect");
        }
        elsewhere = host;
        running.sendElsewhere(host);
        awaitPorts();
    }

    /** Moves all streams to other nodes until this is called with null. This also applies if XMPP is started later. */
    void leave(@Nullable Elsewhere there) {
        others = there;
        XmppServer running = part;
        if (running != null) {
            running.leave(there);
        }
    }

    /** Waits until the ports are open or closed as the node's state requires. */
    void awaitPorts() throws ConsoleException {
        XmppServer running = part;
        if (running != null) {
            await(running.updatePorts());
        }
    }

    /** Whether XMPP runs but refuses new clients. */
    public boolean refusesClients() {
        XmppServer running = part;
        return running != null && !running.isReady();
    }

    Remaining remaining() {
        XmppServer running = part;
        return running == null ? Remaining.NOTHING : running.remaining();
    }

    /**
     * Takes over a client connection from the shared port, on its event loop. Returns false if XMPP is not running or
     * refuses clients.
     */
    public boolean adopt(Channel channel, InetSocketAddress peer) {
        XmppServer running = part;
        return running != null && running.adopt(channel, peer);
    }

    /** Returns the entry point for WebSocket and BOSH clients, or null if XMPP is not running. */
    public @Nullable WebStreams web() {
        XmppServer running = part;
        return running == null ? null : running.web();
    }

    /** Returns the connections on this node. */
    public Stream<Online> online() {
        XmppServer running = part;
        return running == null ? Stream.empty() : running.online();
    }

    /** Returns the call bridges whose active connection is on this node. */
    public List<DomainJid> callBridges() {
        XmppServer running = part;
        return running == null ? List.of() : running.callBridges();
    }

    /**
     * Sends an IQ request from the server to a component on this node. Fails if XMPP is not running or the component
     * does not reply.
     */
    public CompletionStage<Iq> ask(DomainJid component, Element content) {
        XmppServer running = part;
        return running == null
                ? CompletableFuture.failedFuture(new IllegalStateException("XMPP is not running on this node"))
                : running.ask(component, content);
    }

    /** Returns the status that the {@code xmpp} command shows. */
    Serving serving(NodeState state, ServerIdentity identity, SharedSettings settings, BooleanSupplier quorum) {
        List<String> listening =
                state.listen().isEmpty() ? List.of(config.listen().address()) : state.listen();
        return new Serving(
                running(),
                words(state, settings, quorum),
                listening,
                identity.keyFile(),
                identity.certificateFile(),
                identity.bundleFile());
    }

    private String words(NodeState state, SharedSettings settings, BooleanSupplier quorum) {
        String why = failure;
        if (!state.enabled()) {
            return "XMPP server not running (disabled; \"xmpp enable\" starts it)";
        }
        if (!running()) {
            return "XMPP server not running" + (why == null ? "" : ": " + why);
        }
        if (!quorum.getAsBoolean()) {
            return "XMPP server running, but it refuses logins: this node has no quorum (\"xmpp cluster " + "status\")";
        }
        if (settings.domain() == null) {
            return "XMPP server running, but it has no domain yet: run \"xmpp domain <domain-name>\"";
        }
        if (others != null) {
            return "XMPP server running, but this node is draining (\"trestle node drain off\" makes it "
                    + "accept clients again)";
        }
        String host = elsewhere;
        return host == null
                ? "XMPP server running"
                : "XMPP server running, but clients are redirected to " + host
                        + " (\"xmpp drain off\" makes it accept clients again)";
    }

    /** Returns the host to which clients are redirected, or null if this node accepts them. */
    @Nullable
    String sentTo() {
        return elsewhere;
    }

    private static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return Await.part(
                stage,
                PATIENCE,
                "XMPP did not start or stop within " + PATIENCE.toSeconds() + " s; run \"xmpp restart\"");
    }
}
