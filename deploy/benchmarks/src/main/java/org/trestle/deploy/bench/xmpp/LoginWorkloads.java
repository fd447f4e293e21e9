package org.trestle.deploy.bench.xmpp;

import static org.trestle.deploy.bench.PerformanceTarget.atMost;
import static org.trestle.deploy.bench.PerformanceTarget.ofBest;
import static org.trestle.deploy.bench.client.ClientTransport.PLAIN;
import static org.trestle.deploy.bench.client.ClientTransport.TLS;
import static org.trestle.deploy.bench.client.ClientTransport.WEB_SOCKET;
import static org.trestle.deploy.bench.server.RosterBenchmarkAccounts.CONTACTS;
import static org.trestle.deploy.bench.server.RosterBenchmarkAccounts.COUNT;
import static org.trestle.deploy.bench.server.TrestleXmppServer.ONE_NODE;
import static org.trestle.deploy.bench.server.TrestleXmppServer.THREE_NODES;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload.Sample;
import org.trestle.deploy.bench.Workload.SecondaryResult;
import org.trestle.deploy.bench.client.ArrivingUser;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClientTransport;
import org.trestle.deploy.bench.client.CpuTimeSample;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.server.RosterBenchmarkAccounts;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Measures the CPU time of logins at the first node, 50 at a time, and the memory of the idle sessions. */
final class LoginWorkloads {
    private static final String CPU = "CPU ms/login";
    private static final String MEMORY = "KiB/connection";
    private static final int CONCURRENCY = 50;
    private static final int LOGINS = 500;
    private static final int IDLE_CLIENTS = 10_000;
    private static final long ARRIVAL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final Duration WARM_UP = Duration.ofSeconds(6);
    private static final Duration SETTLE_TIME = Duration.ofSeconds(5);

    private LoginWorkloads() {}

    static List<XmppWorkload> all() {
        return List.of(
                logins(PLAIN, 0.6),
                logins(TLS, 1.4),
                new XmppWorkload(
                        String.format(Locale.ROOT, "%,d logins in 10 s, %d contacts each", COUNT, CONTACTS),
                        CPU,
                        60,
                        XmppWorkload.ONE_NODE,
                        LoginWorkloads::measureArrivals,
                        ofBest(ONE_NODE, 0.5, "Prosody", "ejabberd")),
                idle(PLAIN, 12),
                idle(TLS, 25),
                idle(WEB_SOCKET, 30),
                idle("resumable sessions", XmppWorkload.ONE_OR_THREE_NODES, LoginWorkloads::measureResumable));
    }

    static List<ResumableClient> login(LoadGenerator generator, ClientEndpoint endpoint, int count) throws IOException {
        List<ResumableClient> clients = generator.add(List.of(endpoint), count, false);
        generator.forEach(count, CONCURRENCY, i -> clients.get(i).connect(), "the logins");
        return clients;
    }

    private static XmppWorkload logins(ClientTransport transport, double targetMillis) {
        XmppWorkload.Load load = (generator, server) -> {
            ClientEndpoint node = ClientEndpoint.unmanaged(server, transport).get(0);
            for (long end = System.nanoTime() + WARM_UP.toNanos(); System.nanoTime() < end; ) {
                login(generator, node, 2 * CONCURRENCY);
                generator.endSessions();
            }
            CpuTimeSample before = CpuTimeSample.take(server.processes());
            login(generator, node, LOGINS);
            CpuTimeSample used = CpuTimeSample.take(server.processes()).since(before);
            return new Sample(used.serverMicros() / 1e3 / LOGINS, Math.round(LOGINS / used.seconds()) + " logins/s");
        };
        String title = "login, SCRAM-SHA-1, " + transport.title();
        return new XmppWorkload(
                title, CPU, 10, XmppBenchmarkServer::takesAllTraffic, load, atMost(ONE_NODE, targetMillis));
    }

    /** A workday starts: the users log in at even intervals, fetch their rosters, and wait for the presence of every contact. */
    private static Sample measureArrivals(LoadGenerator generator, XmppBenchmarkServer server) throws IOException {
        server.createRosters();
        int rehearsals = WarmUpRuns.run(() -> arriveAndLeave(generator, server, 0));
        CpuTimeSample used = arriveAndLeave(generator, server, ARRIVAL_INTERVAL_NANOS);
        return new Sample(used.serverMicros() / 1e3 / COUNT, WarmUpRuns.describe(used, rehearsals));
    }

    private static CpuTimeSample arriveAndLeave(LoadGenerator generator, XmppBenchmarkServer server, long intervalNanos)
            throws IOException {
        ClientEndpoint node = new ClientEndpoint(
                server.clients(), server.domain(), PLAIN, number -> RosterBenchmarkAccounts.name(number % COUNT), 0);
        List<ResumableClient> clients = generator.add(List.of(node), COUNT, false);
        List<ArrivingUser> users = clients.stream().map(ArrivingUser::new).toList();
        CpuTimeSample before = CpuTimeSample.take(server.processes());
        long start = System.nanoTime();
        IntFunction<CompletableFuture<Void>> arrival = i -> generator
                .at(start + i * intervalNanos)
                .thenCompose(due -> clients.get(i).connect())
                .thenCompose(connected -> users.get(i).arrive("<presence/>"));
        generator.forEach(COUNT, CONCURRENCY, arrival, "the arrivals");
        generator.awaitCondition(
                () -> users.stream().allMatch(user -> user.available() == CONTACTS + 1),
                "the presence of all contacts");
        CpuTimeSample used = CpuTimeSample.take(server.processes()).since(before);
        generator.endSessions();
        generator.pause(Duration.ofSeconds(2));
        return used;
    }

    private static XmppWorkload idle(ClientTransport transport, double targetKib) {
        XmppWorkload.Load load = (generator, server) -> {
            long before = ResourceUsage.of(server.processes()).memoryBytes();
            login(generator, ClientEndpoint.unmanaged(server, transport).get(0), IDLE_CLIENTS);
            return memorySince(before, generator, server);
        };
        return idle(transport.title(), XmppWorkload.ONE_NODE, load, atMost(ONE_NODE, targetKib));
    }

    private static XmppWorkload idle(
            String kind, Predicate<XmppBenchmarkServer> servers, XmppWorkload.Load load, PerformanceTarget... targets) {
        String title = String.format(Locale.ROOT, "%,d idle connections, %s", IDLE_CLIENTS, kind);
        return new XmppWorkload(title, MEMORY, 40, servers, load, targets).onFreshServer();
    }

    /** Measures idle clients first without resumption, and then after each has enabled it. */
    private static Sample measureResumable(LoadGenerator generator, XmppBenchmarkServer server) throws IOException {
        long before = ResourceUsage.of(server.processes()).memoryBytes();
        List<ResumableClient> clients =
                login(generator, ClientEndpoint.unmanaged(server, PLAIN).get(0), IDLE_CLIENTS);
        double without = memorySince(before, generator, server).value();
        generator.forEach(IDLE_CLIENTS, IDLE_CLIENTS, i -> clients.get(i).enableResumption(), "resumable sessions");
        Sample with = memorySince(before, generator, server);
        SecondaryResult ratio = new SecondaryResult(
                "memory relative to the same workload without resumption",
                with.value() / without,
                Results.number(without) + " KiB without resumption",
                List.of(atMost(THREE_NODES, 1.2)));
        return new Sample(with.value(), with.note(), ratio);
    }

    private static Sample memorySince(long beforeBytes, LoadGenerator generator, XmppBenchmarkServer server)
            throws IOException {
        generator.pause(SETTLE_TIME);
        long bytes = ResourceUsage.of(server.processes()).memoryBytes();
        return new Sample((bytes - beforeBytes) / 1024.0 / IDLE_CLIENTS, (bytes >> 20) + " MiB in total");
    }
}
