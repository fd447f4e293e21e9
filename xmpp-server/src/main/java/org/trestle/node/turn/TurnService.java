package org.trestle.node.turn;

import io.netty.channel.Channel;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.time.Timers;
import org.trestle.net.ServerIdentity;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.pki.Concern;
import org.trestle.node.pki.FileArea;
import org.trestle.node.pki.PkiException;
import org.trestle.node.settings.NodeChanges;
import org.trestle.node.settings.NodeState;
import org.trestle.node.settings.TurnState;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.journal.RelayJournal;
import org.trestle.turn.journal.RelayUsage;
import org.trestle.turn.net.NetCounters;
import org.trestle.turn.net.RelayServer;
import org.trestle.turn.probe.ProbeTarget.Way;
import org.trestle.turn.relay.RelayCounters;
import org.trestle.turn.relay.Transport;

/** This node's TURN relay as the rest of the node sees it. {@link TurnSwitch} performs the changes. */
public final class TurnService implements TurnControl {
    private static final Logger log = LoggerFactory.getLogger(TurnService.class);

    /** The default realm, used until the cluster has one. */
    public static final String REALM = "trestle";

    private final Parts parts;
    private final TurnConfig config;
    private final RelayJournal journal = new RelayJournal(System::currentTimeMillis);
    private final TurnIdentity identity;
    private final TurnStart starts;
    private final TurnSwitch relay;
    private final RelayName found;
    private final Subscription realms;

    /**
     * The dependencies of the service.
     *
     * @param config the relay's options
     * @param fallback the node's identity, which TLS uses if the relay has none of its own
     */
    public record Parts(
            NodeConfig node,
            TurnConfig config,
            Cluster cluster,
            TurnTables tables,
            ClusterRelays relays,
            FileArea files,
            Supplier<ServerIdentity> fallback,
            NodeChanges changes,
            RelayName.Resolver names,
            Timers timers) {}

    public TurnService(Parts parts) throws PkiException {
        this.parts = parts;
        this.config = parts.config();
        TurnState state = parts.changes().now().turn();
        this.identity = new TurnIdentity(parts, state);
        this.starts = new TurnStart(parts, identity, journal);
        this.relay = new TurnSwitch(parts, starts, identity, this::realm, state);
        this.found = new RelayName(identity::names, this::planNow, parts.names(), parts.timers());
        this.realms = parts.tables().watchRealm(() -> relay.later(relay::refresh));
    }

    @Override
    public void begin() {
        relay.begin();
        parts.relays().begin(relay::relay, relay.draining()::isDraining, this::names);
        found.begin();
    }

    private ClusterRelays.Names names() {
        String told = tlsName();
        return new ClusterRelays.Names(told.isEmpty() ? identity.name() : told, told);
    }

    /**
     * Returns the name advertised to TLS clients: the configured name, otherwise a name in the certificate that
     * resolves to this relay, otherwise an empty string.
     */
    private String tlsName() {
        String set =
                relay.state().name() == null ? config.name() : relay.state().name();
        return set == null || set.isEmpty() ? found.found() : set;
    }

    private @Nullable RelayPlan planNow() {
        NodeRelay running = relay.relay();
        return running == null ? null : running.plan();
    }

    @Override
    public TurnState state() {
        return parts.changes().now().turn();
    }

    @Override
    public void change(TurnState after) throws ConsoleException {
        parts.changes().inTurn(() -> {
            if (!after.equals(state())) {
                parts.changes().keep(parts.changes().now().withTurn(after), () -> {
                    relay.change(after);
                    found.look();
                    tell();
                });
            }
        });
    }

    /** Waits a bounded time until the other nodes can read the change. After a timeout, it is announced later. */
    private void tell() {
        try {
            TurnStart.await(parts.relays().changed());
        } catch (ConsoleException late) {
            log.debug("announcing the relay to the cluster failed; will retry: {}", late.getMessage());
        }
    }

    /** Applies a change of the node's certificates or the cluster's realm. */
    public void refresh() {
        relay.refresh();
        found.look();
    }

    /** Reloads the relay's certificate if its files have been renewed. The caller must hold the node's change lock. */
    public void renew() {
        NodeState.Certificate newer = identity.follow(state());
        parts.changes().unattended("relay-certificate-renewal", () -> {
            if (newer != null) {
                TurnState after = state().withCertificate(newer);
                parts.changes().keep(parts.changes().now().withTurn(after), () -> relay.change(after));
            }
        });
    }

    @Override
    public void close() throws ConsoleException {
        relay.finish();
        realms.close();
        found.close();
        relay.noMore();
        parts.relays().close();
        relay.close();
        parts.tables().close();
    }

    @Override
    public boolean enabled() {
        return relay.enabled();
    }

    @Override
    public void drain(Duration deadline) throws ConsoleException {
        relay.drain(deadline);
        tell();
    }

    @Override
    public void turnAway(boolean on) {
        relay.draining().turnAway(on);
        tell();
    }

    @Override
    public List<Instant> calls() throws ConsoleException {
        NodeRelay running = relay.relay();
        return running == null
                ? List.of()
                : TurnStart.await(running.allocations()).stream()
                        .map(view -> Instant.ofEpochMilli(view.openedAtMillis()))
                        .sorted()
                        .toList();
    }

    @Override
    public void resume() throws ConsoleException {
        relay.resume();
        tell();
    }

    @Override
    public void restart() throws ConsoleException {
        relay.restart();
        tell();
    }

    @Override
    public TurnTables shared() {
        return parts.tables();
    }

    @Override
    public String realm() {
        String shared = parts.tables().realm();
        if (shared != null) {
            return shared;
        }
        return config.realm() == null ? REALM : config.realm();
    }

    @Override
    public RelayJournal journal() {
        return journal;
    }

    @Override
    public int endedByMoves() {
        return relay.ended();
    }

    @Override
    public RelayUsage usage() throws ConsoleException {
        NodeRelay running = relay.relay();
        return running == null ? RelayUsage.NONE : TurnStart.await(running.usage());
    }

    @Override
    public List<ClusterRelays.Known> relays() {
        return parts.relays().all();
    }

    @Override
    public List<RelayProbes.Probed> probe(String from, String to, List<Way> ways) throws ConsoleException {
        return new RelayProbes(parts.relays(), parts.tables(), parts.timers()::now, new SecureRandom())
                .run(from, to, ways);
    }

    @Override
    public Instant now() {
        return parts.timers().now();
    }

    @Override
    public Relaying relaying() {
        NodeRelay running = relay.relay();
        RelayPlan plan = running == null ? planOrNull() : running.plan();
        InetAddress relayed = plan == null ? null : plan.relayIpv4() == null ? plan.relayIpv6() : plan.relayIpv4();
        InetAddress outer = plan == null ? null : plan.publicAddress();
        ServerIdentity shown = identity.now();
        return new Relaying(
                running != null,
                words(running),
                plan == null ? List.of() : plan.words(),
                relayed == null ? null : relayed.getHostAddress(),
                outer == null ? null : outer.getHostAddress(),
                config.port(),
                plan == null ? config.tlsPort() : plan.tlsPort(),
                plan == null ? 0 : plan.sharedPort(),
                config.relayPorts().first() + "-" + config.relayPorts().last(),
                tlsName(),
                shown.covers(tlsName()),
                shown.keyFile(),
                shown.certificateFile(),
                shown.bundleFile(),
                running == null ? 0 : running.quotas().total(),
                running == null ? null : relay.draining().deadline());
    }

    /** Returns why the relay is not running although it is enabled, or null if it is running or disabled. */
    public @Nullable String trouble() {
        return relay.enabled() && relay.relay() == null ? words(null) : null;
    }

    private @Nullable RelayPlan planOrNull() {
        try {
            return starts.plan(relay.state());
        } catch (ConsoleException unusable) {
            return null;
        }
    }

    private String words(@Nullable NodeRelay running) {
        if (running != null) {
            return relay.draining().isDraining()
                    ? "TURN server running, but it takes no new allocations: "
                            + running.quotas().total() + " remain"
                    : "TURN server running";
        }
        if (!relay.enabled()) {
            return "TURN server not running (disabled; \"turn enable\" starts it)";
        }
        String why = relay.failure();
        return "TURN server not running" + (why == null ? "; \"turn enable\" starts it" : ": " + why);
    }

    /** Takes over a connection that a shared port has accepted. Returns null if the relay is not running. */
    public @Nullable CompletionStage<Void> adopt(Channel channel, RelayServer.Adopted whose) {
        NodeRelay running = relay.relay();
        return running == null ? null : running.adopt(channel, whose);
    }

    /** Returns the problems with the relay's certificate. Thread-safe. */
    public List<Concern> concerns() {
        List<Concern> found = new ArrayList<>(identity.concerns());
        String told = tlsName();
        if (relay.relay() != null && !told.isEmpty() && !identity.now().covers(told)) {
            found.add(new Concern(
                    Concern.Kind.NAME_MISSING,
                    told,
                    TurnNames.uncovered(identity.now().certificateFile(), told),
                    "\"turn certs <key> <crt>\" installs another one"));
        }
        return found;
    }

    /** Returns the identity that the relay presents to TLS clients. */
    public TurnIdentity identity() {
        return identity;
    }

    /** Returns the address advertised to the relay's clients, or null if the relay is not running. */
    public @Nullable InetAddress reached() {
        NodeRelay running = relay.relay();
        return running == null ? null : running.plan().reached();
    }

    /** Returns the relay counters for metrics, or an empty list if the relay is not running. */
    List<RelayCounters> counters() {
        NodeRelay running = relay.relay();
        return running == null ? List.of() : running.counters();
    }

    /** Returns the socket counters for metrics, or an empty list if the relay is not running. */
    List<NetCounters> netCounters() {
        NodeRelay running = relay.relay();
        return running == null ? List.of() : running.netCounters();
    }

    /** Returns the current number of allocations whose clients use this transport, for metrics. */
    long allocations(Transport transport) {
        return counters().stream().mapToLong(loop -> loop.get(transport)).sum();
    }

    /** Returns the number of client connections over TCP, TLS and DTLS, for metrics. */
    int connections() {
        NodeRelay running = relay.relay();
        return running == null ? 0 : running.connections();
    }

    long bufferedBytes() {
        NodeRelay running = relay.relay();
        return running == null ? 0 : running.bufferedBytes();
    }

    TurnConfig config() {
        return config;
    }
}
