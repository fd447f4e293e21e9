package org.trestle.feature.turn;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.relay.EmbeddedTurnRelay;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.RelayAddressPlanner;
import org.trestle.runtime.relay.RelayPortCheck;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.relay.AlternateServers;

/** Starts a relay on this node: plans its addresses, checks that its ports are free, and supplies its dependencies. */
public final class RelayLauncher {
    private static final Logger log = LoggerFactory.getLogger(RelayLauncher.class);

    /** The timeout for a relay to start, stop or answer. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final TurnService.Dependencies dependencies;
    private final TurnTlsIdentityProvider identity;
    private final RelayEventLogger journal;

    RelayLauncher(TurnService.Dependencies dependencies, TurnTlsIdentityProvider identity, RelayEventLogger journal) {
        this.dependencies = dependencies;
        this.identity = identity;
        this.journal = journal;
    }

    RelayAddressPlan plan(LocalTurnSettings now) throws ConsoleException {
        NodeConfig.Listen listen = dependencies.node().listen();
        RelayAddressPlan plan = RelayAddressPlanner.plan(
                dependencies.config(),
                now,
                listen.address(),
                dependencies.node().node().client().host(),
                specs -> ListenAddresses.of(specs).addresses());
        if (listen.shared() == 0) {
            return plan;
        }
        if (listen.shared() == plan.tlsPort()) {
            throw new ConsoleException("port " + listen.shared()
                    + " already accepts TURN over TLS together with XMPP (trestle.listen.shared): choose "
                    + "another port for TLS alone");
        }
        return plan.withShared(
                listen.shared(), ListenAddresses.of(List.of(listen.address())).addresses());
    }

    /** Returns the ports of the node's other services, which no client may reach through the relay. */
    private Set<Integer> servicePorts() {
        NodeConfig.Listen listen = dependencies.node().listen();
        return Stream.of(
                        listen.client(),
                        listen.component(),
                        listen.cluster(),
                        listen.shared(),
                        listen.web(),
                        listen.http(),
                        dependencies.sshPort())
                .filter(port -> port != 0)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Starts a relay with the settings in {@code now}. */
    EmbeddedTurnRelay relay(LocalTurnSettings now, String realm, AlternateServers alternates) throws ConsoleException {
        RelayAddressPlan plan = plan(now);
        RelayPortCheck.check(plan, null);
        CredentialRevocations revocations =
                new CredentialRevocations(dependencies.cluster().tables());
        CompletionStage<EmbeddedTurnRelay> starting = EmbeddedTurnRelay.start(
                plan,
                new EmbeddedTurnRelay.Dependencies(
                        realm,
                        dependencies.tables()::credentials,
                        username -> revocations.isReferenceRevoked(username.name(), username.login()),
                        alternates,
                        journal,
                        identity.keys(),
                        servicePorts(),
                        dependencies.relays()::relayedPorts));
        EmbeddedTurnRelay relay = awaitOrUndo(starting, TIMEOUT, late -> late.stop("starting it timed out"));
        TurnConfig config = dependencies.config();
        log.info(
                "TURN relay on {} port {}{}, relayed ports {}-{}",
                plan.listenSpecs(),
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
    int move(EmbeddedTurnRelay running, LocalTurnSettings now) throws ConsoleException {
        RelayAddressPlan plan = plan(now);
        RelayPortCheck.check(plan, running.plan());
        return await(running.move(plan));
    }

    /**
     * Waits for an asynchronous operation of the relay and returns its result. The calling thread must be allowed to
     * block.
     */
    static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return await(stage, TIMEOUT);
    }

    private static <T> T await(CompletionStage<T> stage, Duration timeout) throws ConsoleException {
        return Await.local(
                stage, timeout, "the relay did not answer within " + timeout.toSeconds() + " s; type \"turn restart\"");
    }

    /**
     * Like {@link #await}, but passes a result that arrives after the timeout to {@code undo}. A relay that starts too
     * late can thus be stopped, and does not keep its ports open.
     */
    static <T> T awaitOrUndo(CompletionStage<T> stage, Duration timeout, Consumer<T> undo) throws ConsoleException {
        try {
            return await(stage, timeout);
        } catch (ConsoleException late) {
            stage.thenAccept(undo);
            throw late;
        }
    }
}
