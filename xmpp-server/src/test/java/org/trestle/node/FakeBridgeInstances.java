package org.trestle.node;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.server.FakeConnector;
import org.trestle.xmpp.component.BridgeMeasurement;
import org.trestle.xmpp.component.Disconnect;
import org.trestle.xmpp.endpoint.ComponentTraffic;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.TrafficSummary;
import org.trestle.xmpp.lease.ConnectorLeases;

/** Two instances of the call bridge cb1, which follow each switch-over as connectors do. */
final class FakeBridgeInstances {
    private static final String DOMAIN = "cb1.example.com";

    private final Cluster cluster;
    private final ConnectorLeases leases;
    private final AtomicInteger links = new AtomicInteger();

    FakeBridgeInstances(Cluster cluster, Timers timers) {
        this.cluster = cluster;
        this.leases = new ConnectorLeases(cluster, timers);
    }

    void start() {
        byte[] measured = new BridgeMeasurement(
                        3,
                        12L,
                        "192.0.2.1",
                        new Disconnect(Instant.parse("2026-11-21T15:30:00Z"), "the peer sent\nbad-format"))
                .encode();
        cluster.rpc().register(BridgeMeasurement.RPC.subject(), address -> CompletableFuture.completedFuture(measured));
        ComponentTraffic traffic = new ComponentTraffic(DOMAIN, List.of(), new SimpleMeterRegistry());
        for (int millis : List.of(10, 12, 3000)) {
            traffic.onWritten();
            traffic.onReceived();
            traffic.onAnswered(TimeUnit.MILLISECONDS.toNanos(millis));
        }
        traffic.onWritten();
        traffic.onUnanswered();
        traffic.onReturned(false, "not-connected");
        cluster.rpc()
                .register(
                        TrafficSummary.RPC.subject(),
                        address -> CompletableFuture.completedFuture(
                                traffic.summary().encode()));
        connect(1, 2);
        leases.onChanged((address, lease) -> {
            if (lease.pairing().requestedSwitch() != null) {
                CompletableFuture.runAsync(
                        () -> claim(lease.holder().instance().name().equals("media1") ? 2 : 1));
            } else if (lease.isYielding()) {
                CompletableFuture.runAsync(
                        () -> leases.release(DOMAIN, lease.holder().session()));
            }
        });
        leases.onEnded((address, session) -> {
            int next = leases.of(DOMAIN).successor().equals("media1") ? 1 : 2;
            CompletableFuture.runAsync(() -> connect(next, 3 - next));
        });
    }

    private void connect(int active, int standby) {
        cluster.directory()
                .attachments(DOMAIN)
                .forEach(each -> cluster.directory().detach(DOMAIN, each.connection()));
        String connection = claim(active);
        claim(standby);
        cluster.directory().attach(DOMAIN, connection).toCompletableFuture().join();
        leases.report(DOMAIN, leases.of(DOMAIN).holder().link(), ProgramState.WORKING, PingHabit.ANSWERS, false)
                .toCompletableFuture()
                .join();
    }

    /** Returns the ID of the instance's connection. */
    private String claim(int instance) {
        String link = "link" + links.incrementAndGet();
        String connection = "node.1" + ConnectorSessions.connectionIdSuffix(link);
        leases.claim(
                        new ConnectorLeases.Claim(
                                DOMAIN,
                                ConnectorSessions.sessionOf(DOMAIN, connection),
                                new FakeConnector("media" + instance, link).leaseRequest(),
                                new InetSocketAddress("192.0.2." + instance, 1)),
                        () -> false)
                .toCompletableFuture()
                .join();
        return connection;
    }
}
