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

/** XMPP on this node: on or off, and where. Changed by one thread at a time, which may block. */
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

    /** The ports that it needs; none while it is disabled. */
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

    /** Where XMPP listens, or would. */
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

    /** Hands resumable sessions over to other nodes, then stops. {@code withNode}: the node itself stops. */
    void stop(boolean withNode) throws ConsoleException {
        XmppServer running = part;
        if (running != null) {
            try {
                Await.done(running.handOver(), XmppServer.HANDOVER.plus(PATIENCE));
            } catch (ConsoleException stalled) {
                log.warn("XMPP stops before its sessions were handed over: {}", stalled.getMessage());
            }
            part = null;
            elsewhere = null;
            await(withNode ? running.closeWithNode() : running.close());
            log.info("XMPP has stopped on this node");
        }
    }

    /** Sends clients to another host until this is called with null, or XMPP is stopped. */
    void sendElsewhere(@Nullable String host) throws ConsoleException {
        XmppServer running = part;
        if (running == null) {
            throw new ConsoleException(Obstacle.CONFLICT, "XMPP does not run on this node, so no clients are here");
        }
        elsewhere = host;
        running.sendElsewhere(host);
        awaitPorts();
    }

    /** Sends everybody to other nodes until this is called with null, also when XMPP is started meanwhile. */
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

    /** Serves a client that has come to a shared port, on its loop; false if XMPP does not run or refuses clients. */
    public boolean adopt(Channel channel, InetSocketAddress peer) {
        XmppServer running = part;
        return running != null && running.adopt(channel, peer);
    }

    /** For clients that come by HTTP; null when XMPP does not run. */
    public @Nullable WebStreams web() {
        XmppServer running = part;
        return running == null ? null : running.web();
    }

    /** Who is connected to this node. */
    public Stream<Online> online() {
        XmppServer running = part;
        return running == null ? Stream.empty() : running.online();
    }

    /** The call bridges whose active connection is on this node. */
    public List<DomainJid> callBridges() {
        XmppServer running = part;
        return running == null ? List.of() : running.callBridges();
    }

    /** Asks a component of this node in the name of its server; fails when XMPP does not run, or nothing is answered. */
    public CompletionStage<Iq> ask(DomainJid component, Element content) {
        XmppServer running = part;
        return running == null
                ? CompletableFuture.failedFuture(new IllegalStateException("XMPP does not run on this node"))
                : running.ask(component, content);
    }

    /** For {@code xmpp}: what runs, in words. */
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
            return "XMPP server running, but it refuses logins: this node has lost its cluster (\"xmpp cluster status\")";
        }
        if (settings.domain() == null) {
            return "XMPP server running, but it has no domain yet: type \"xmpp domain <domain-name>\"";
        }
        if (others != null) {
            return "XMPP server running, but this node is being emptied (\"trestle node drain off\" takes people again)";
        }
        String host = elsewhere;
        return host == null
                ? "XMPP server running"
                : "XMPP server running, but clients are sent to " + host + " (\"xmpp drain off\" takes them again)";
    }

    /** Null while clients are taken here. */
    @Nullable
    String sentTo() {
        return elsewhere;
    }

    private static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return Await.part(
                stage,
                PATIENCE,
                "XMPP did not start or stop within " + PATIENCE.toSeconds() + " s; type \"xmpp restart\"");
    }
}
