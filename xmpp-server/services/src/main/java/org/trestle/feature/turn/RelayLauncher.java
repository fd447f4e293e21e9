package org.trestle.feature.turn;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.ports.ListenAddresses;
import org.trestle.runtime.relay.EmbeddedTurnRelay;
import org.trestle.runtime.relay.RelayAddressPlan;
import org.trestle.runtime.relay.RelayAddressPlanner;
import org.trestle.runtime.relay.RelayAddressTracker;
import org.trestle.runtime.relay.TurnConfig;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.relay.AlternateServers;
import org.trestle.turn.relay.RelayClock;

/** Starts a relay on this node: plans its addresses, checks that its ports are free, and supplies its dependencies. */
public final class RelayLauncher {
    private static final Logger log = LoggerFactory.getLogger(RelayLauncher.class);

    /** The timeout for a relay to start, stop or answer. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final TurnService.Dependencies dependencies;
    private final TurnTlsIdentityProvider identity;
    private final RelayEventLogger journal;
    private final RelayAddressTracker addresses;
    private volatile boolean retryDue;

    RelayLauncher(TurnService.Dependencies dependencies, TurnTlsIdentityProvider identity, RelayEventLogger journal) {
        this.dependencies = dependencies;
        this.identity = identity;
        this.journal = journal;
        this.addresses = new RelayAddressTracker(dependencies.names(), dependencies.timers()::nanos);
    }

    private RelayAddressPlanner.Request request(LocalTurnSettings now) {
        NodeConfig node = dependencies.node();
        return new RelayAddressPlanner.Request(
                dependencies.config(),
                now,
                node.listen().address(),
                node.node().address().host());
    }

    /** Returns the addresses that the relay would have with these settings. Thread-safe. */
    RelayAddressPlan preview(LocalTurnSettings now) throws ConsoleException {
        return sharingPort()
                .apply(addresses.preview(request(now), dependencies.network().current()));
    }

    /** Checks that the addresses and names that an operator has just changed can be used. */
    void verify(LocalTurnSettings before, LocalTurnSettings after) throws ConsoleException {
        RelayAddressPlanner.Request request = request(after);
        if (!Objects.equals(before.listen(), after.listen())) {
            ListenAddresses.of(request.listenSpecs());
        }
        HostNetwork network = dependencies.network().refresh();
        boolean samePublicAddress = Objects.equals(before.publicAddress(), after.publicAddress());
        RelayAddressPlan plan =
                samePublicAddress ? addresses.preview(request, network) : addresses.verify(request, network);
        requireSeparatePorts(plan);
        if (!samePublicAddress) {
            RelayAddressPlanner.checkPublicAddress(plan, network);
        }
    }

    private RelayAddressPlan plan(LocalTurnSettings now, @Nullable RelayAddressPlan running) throws ConsoleException {
        RelayAddressPlan plan =
                addresses.plan(request(now), dependencies.network().refresh(), running);
        requireSeparatePorts(plan);
        return sharingPort().apply(plan);
    }

    private void requireSeparatePorts(RelayAddressPlan plan) throws ConsoleException {
        int shared = dependencies.node().listen().shared();
        if (shared != 0 && shared == plan.tlsPort()) {
            throw new ConsoleException("port " + shared
                    + " already accepts TURN over TLS together with XMPP (trestle.listen.shared): choose "
                    + "another port for TLS alone");
        }
    }

    private UnaryOperator<RelayAddressPlan> sharingPort() throws ConsoleException {
        NodeConfig.Listen listen = dependencies.node().listen();
        if (listen.shared() == 0) {
            return plan -> plan;
        }
        List<InetAddress> shared = ListenAddresses.available(
                        List.of(listen.address()), dependencies.network().current())
                .addresses();
        return plan ->
                plan.withShared(listen.shared(), dependencies.node().node().sharedPort(), shared);
    }

    /** Moves a running relay if the addresses of the host have changed, and returns the number of allocations that ended. */
    int follow(EmbeddedTurnRelay running, LocalTurnSettings now) throws ConsoleException {
        return addresses.follow(running, request(now), dependencies.network().current(), sharingPort());
    }

    /** Returns whether the addresses of the host have changed since the latest attempt to start. */
    boolean addressesHaveChanged(LocalTurnSettings now) {
        return addresses.hasChanged(request(now), dependencies.network().current());
    }

    /** Returns whether the latest start has missed its deadline, and has released its ports since. */
    boolean isRetryDue() {
        return retryDue;
    }

    /** Returns why the relay does not use all of its addresses. Thread-safe. */
    List<String> addressProblems() {
        return addresses.problems();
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
        retryDue = false;
        RelayAddressPlan plan = plan(now, null);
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
                        dependencies.relays()::relayedPorts),
                RelayClock.withDate(() -> dependencies.timers().now().toEpochMilli()));
        EmbeddedTurnRelay relay =
                awaitOrUndo(starting, TIMEOUT, late -> late.stop("starting it timed out"), () -> retryDue = true);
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
        return await(running.move(plan(now, running.plan())));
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
     *
     * @param retry runs after a timeout, when the late attempt has failed or has been undone
     */
    static <T> T awaitOrUndo(
            CompletionStage<T> stage, Duration timeout, Function<T, CompletionStage<?>> undo, Runnable retry)
            throws ConsoleException {
        try {
            return await(stage, timeout);
        } catch (ConsoleException late) {
            if (late.category() == ErrorCategory.BUSY) {
                stage.thenCompose(undo::apply).whenComplete((undone, failure) -> retry.run());
            }
            throw late;
        }
    }
}
