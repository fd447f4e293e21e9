package org.trestle.node.turn;

import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.node.config.NodeConfig;
import org.trestle.node.console.Await;
import org.trestle.node.ports.Listening;
import org.trestle.node.ports.Ports;
import org.trestle.node.settings.TurnState;
import org.trestle.node.shell.ConsoleException;
import org.trestle.turn.journal.RelayJournal;
import org.trestle.turn.relay.Alternates;

/** Starts a relay on this node: plans its addresses, checks that its ports are free, and supplies its dependencies. */
public final class TurnStart {
    private static final Logger log = LoggerFactory.getLogger(TurnStart.class);

    /** The timeout for a relay to start, stop or answer. */
    static final Duration PATIENCE = Duration.ofSeconds(10);

    private final TurnService.Parts parts;
    private final TurnIdentity identity;
    private final RelayJournal journal;

    TurnStart(TurnService.Parts parts, TurnIdentity identity, RelayJournal journal) {
        this.parts = parts;
        this.identity = identity;
        this.journal = journal;
    }

    RelayPlan plan(TurnState now) throws ConsoleException {
        NodeConfig.Listen listen = parts.node().listen();
        RelayPlan plan = RelayAddresses.plan(
                parts.config(),
                now,
                listen.address(),
                parts.node().node().client().host(),
                words -> Listening.of(words).addresses());
        if (listen.shared() == 0) {
            return plan;
        }
        if (listen.shared() == plan.tlsPort()) {
            throw new ConsoleException("port " + listen.shared()
                    + " already accepts TURN over TLS together with XMPP (trestle.listen.shared): choose "
                    + "another port for TLS alone");
        }
        return plan.withShared(
                listen.shared(), Listening.of(List.of(listen.address())).addresses());
    }

    /** Starts a relay with the settings in {@code now}. */
    NodeRelay relay(TurnState now, String realm, Alternates alternates) throws ConsoleException {
        RelayPlan plan = plan(now);
        check(plan, null);
        NodeConfig.Listen listen = parts.node().listen();
        CompletionStage<NodeRelay> starting = NodeRelay.start(
                plan,
                new NodeRelay.Parts(
                        realm,
                        parts.tables()::book,
                        alternates,
                        journal,
                        identity.keys(),
                        Set.of(listen.client(), listen.component(), listen.cluster(), listen.shared()),
                        parts.relays()::relayedPorts));
        NodeRelay relay = orGiveUp(starting, PATIENCE, late -> late.stop("starting it timed out"));
        TurnConfig config = parts.config();
        log.info(
                "TURN relay on {} port {}{}, relayed ports {}-{}",
                plan.words(),
                plan.port(),
                plan.tlsPort() == 0 ? "" : ", TLS " + plan.tlsPort(),
                config.relayPorts().first(),
                config.relayPorts().last());
        return relay;
    }

    /**
     * Moves a running relay to the addresses in {@code now}, and returns the number of allocations that ended as a
     * result.
     */
    int move(NodeRelay running, TurnState now) throws ConsoleException {
        RelayPlan plan = plan(now);
        check(plan, running.plan());
        return await(running.move(plan));
    }

    /**
     * Checks that all ports are free. The exception names the process that holds a port.
     *
     * @param ours the plan of the running relay, whose ports are excluded; null if none is running
     */
    public static void check(RelayPlan plan, @Nullable RelayPlan ours) throws ConsoleException {
        List<Ports.Port> ports = ports(plan);
        if (ours != null) {
            ports.removeAll(ports(ours));
        }
        Ports.check(ports);
        Ports.checkDatagrams(ports);
    }

    private static List<Ports.Port> ports(RelayPlan plan) {
        List<Ports.Port> ports = new ArrayList<>();
        for (InetAddress address : plan.listen()) {
            ports.add(new Ports.Port("TURN", address, plan.port(), "trestle.turn.port"));
            if (plan.tlsPort() != 0 && plan.tlsPort() != plan.port()) {
                ports.add(new Ports.Port("TURN over TLS", address, plan.tlsPort(), "trestle.turn.tls-port"));
            }
        }
        return ports;
    }

    /** Waits for the relay. The calling thread must be allowed to block. */
    static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return await(stage, PATIENCE);
    }

    private static <T> T await(CompletionStage<T> stage, Duration most) throws ConsoleException {
        return Await.part(
                stage, most, "the relay did not answer within " + most.toSeconds() + " s; type \"turn restart\"");
    }

    /** Like {@link #await}, but undoes a result that arrives after the timeout, so that its ports are not leaked. */
    static <T> T orGiveUp(CompletionStage<T> stage, Duration most, Consumer<T> undo) throws ConsoleException {
        try {
            return await(stage, most);
        } catch (ConsoleException late) {
            stage.thenAccept(undo);
            throw late;
        }
    }
}
