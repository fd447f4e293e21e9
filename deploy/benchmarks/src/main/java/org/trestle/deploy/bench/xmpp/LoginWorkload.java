package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Measures 500 logins with SCRAM-SHA-1, 50 at a time. */
final class LoginWorkload implements Workload<XmppBenchmarkServer> {
    private static final int LOGINS = 500;
    private static final int CONCURRENCY = 50;
    private static final int TIMEOUT_SECONDS = 600;
    private static final Duration WARM_UP = Duration.ofSeconds(6);

    private final ClientTransport transport;

    LoginWorkload(ClientTransport transport) {
        this.transport = transport;
    }

    @Override
    public String title() {
        return "login, SCRAM-SHA-1, " + transport.title();
    }

    @Override
    public String unit() {
        return "CPU ms/login";
    }

    @Override
    public int seconds() {
        return 10;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return server.takesAllTraffic();
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(
                PerformanceTarget.atMost(TrestleXmppServer.ONE_NODE, transport == ClientTransport.TLS ? 1.4 : 0.6));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (XmppLoadGenerator load = new XmppLoadGenerator()) {
            long warm = System.nanoTime() + WARM_UP.toNanos();
            while (System.nanoTime() < warm) {
                logins(load, server, transport, 2 * CONCURRENCY, "warm").forEach(LoadGeneratorConnection::close);
            }
            ResourceUsage start = ResourceUsage.of(server.processes());
            long from = System.nanoTime();
            List<LoadGeneratorConnection> streams = logins(load, server, transport, LOGINS, "login");
            double seconds = (System.nanoTime() - from) / 1e9;
            long micros = ResourceUsage.of(server.processes()).cpuMicros() - start.cpuMicros();
            streams.forEach(LoadGeneratorConnection::close);
            return new Sample(micros / 1e3 / LOGINS, String.format(Locale.ROOT, "%.0f logins/s", LOGINS / seconds));
        }
    }

    /** Logs in {@code count} clients, each with a different resource. */
    static List<LoadGeneratorConnection> logins(
            XmppLoadGenerator load, XmppBenchmarkServer server, ClientTransport transport, int count, String resource)
            throws IOException {
        return logins(load, transport.to(server), transport, count, resource);
    }

    static List<LoadGeneratorConnection> logins(
            XmppLoadGenerator load, InetSocketAddress address, ClientTransport transport, int count, String resource)
            throws IOException {
        ExecutorService threads = Executors.newFixedThreadPool(CONCURRENCY);
        try {
            AtomicInteger next = new AtomicInteger();
            List<CompletableFuture<List<LoadGeneratorConnection>>> workers = new ArrayList<>();
            for (int i = 0; i < CONCURRENCY; i++) {
                workers.add(CompletableFuture.supplyAsync(
                        () -> {
                            List<LoadGeneratorConnection> streams = new ArrayList<>();
                            for (int n = next.getAndIncrement(); n < count; n = next.getAndIncrement()) {
                                try {
                                    streams.add(load.login(
                                            address, transport, "u" + n % XmppBenchmarkServer.USERS, resource + n));
                                } catch (IOException failed) {
                                    throw new java.io.UncheckedIOException(failed);
                                }
                            }
                            return streams;
                        },
                        threads));
            }
            List<LoadGeneratorConnection> all = new ArrayList<>();
            for (CompletableFuture<List<LoadGeneratorConnection>> worker : workers) {
                all.addAll(LoadGeneratorConnection.await(worker, "logins", TIMEOUT_SECONDS));
            }
            return all;
        } finally {
            threads.shutdownNow();
        }
    }
}
