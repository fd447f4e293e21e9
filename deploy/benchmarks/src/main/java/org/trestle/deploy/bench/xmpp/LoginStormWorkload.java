package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.RosterBenchmarkAccounts;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * Simulates the start of a workday. All users log in at even intervals within ten seconds, fetch their rosters, send
 * initial presence and wait for the presence of every contact. Warm-up runs precede the measurement.
 */
final class LoginStormWorkload implements Workload<XmppBenchmarkServer> {
    private static final int PERIOD_MICROS = 10_000;
    private static final int CONCURRENCY = 50;
    private static final int TIMEOUT_SECONDS = 120;
    private static final int CALM_SECONDS = 2;
    private static final double SHARE = 0.5;

    @Override
    public String title() {
        return String.format(
                Locale.ROOT,
                "%,d logins in 10 s, %d contacts each",
                RosterBenchmarkAccounts.COUNT,
                RosterBenchmarkAccounts.CONTACTS);
    }

    @Override
    public String unit() {
        return "CPU ms/login";
    }

    @Override
    public int seconds() {
        return 60;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return server.clients().equals(server.otherClients());
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.ofBest(TrestleXmppServer.ONE_NODE, SHARE, "Prosody", "ejabberd"));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (XmppLoadGenerator load = new XmppLoadGenerator()) {
            server.createRosters();
            int rehearsals = WarmUpRuns.run(() -> {
                ResourceUsage start = ResourceUsage.of(server.processes());
                double micros = storm(load, server, 0).cpuMicros() - start.cpuMicros();
                load.endAll();
                ThroughputWorkload.after(load, CALM_SECONDS);
                return micros;
            });
            long from = System.nanoTime();
            ResourceUsage start = ResourceUsage.of(server.processes());
            ResourceUsage end = storm(load, server, PERIOD_MICROS);
            double seconds = (System.nanoTime() - from) / 1e9;
            double millis = (end.cpuMicros() - start.cpuMicros()) / 1e3;
            return new Sample(
                    millis / RosterBenchmarkAccounts.COUNT,
                    String.format(
                            Locale.ROOT,
                            "%,.0f ms in total, last presence after %.1f s; %d warm-up runs",
                            millis,
                            seconds,
                            rehearsals));
        }
    }

    /** Logs in all users and returns the server's resource usage when the last presence has arrived. */
    private static ResourceUsage storm(XmppLoadGenerator load, XmppBenchmarkServer server, long periodMicros)
            throws IOException {
        PresenceCounter arrivals = new PresenceCounter();
        ScheduledExecutorService threads = Executors.newScheduledThreadPool(CONCURRENCY);
        try {
            List<CompletableFuture<Void>> logins = new ArrayList<>();
            for (int i = 0; i < RosterBenchmarkAccounts.COUNT; i++) {
                int number = i;
                Executor due = task -> threads.schedule(task, number * periodMicros, TimeUnit.MICROSECONDS);
                logins.add(CompletableFuture.runAsync(() -> login(load, server, number, arrivals), due));
            }
            for (CompletableFuture<Void> login : logins) {
                LoadGeneratorConnection.await(login, "logins", TIMEOUT_SECONDS);
            }
            LoadGeneratorConnection.await(
                    arrivals.complete(), "presence: " + arrivals.missing() + " are missing", TIMEOUT_SECONDS);
            return ResourceUsage.of(server.processes());
        } finally {
            threads.shutdownNow();
        }
    }

    private static void login(
            XmppLoadGenerator load, XmppBenchmarkServer server, int number, PresenceCounter arrivals) {
        try {
            LoadGeneratorConnection stream =
                    load.login(server.clients(), ClientTransport.PLAIN, RosterBenchmarkAccounts.name(number), "s");
            String roster = stream.request(RosterBenchmarkAccounts.ROSTER, "</iq>");
            int both = roster.split("subscription=.both", -1).length - 1;
            if (both != RosterBenchmarkAccounts.CONTACTS) {
                throw new IOException(
                        "the roster of " + RosterBenchmarkAccounts.name(number) + " has " + both + " contacts");
            }
            stream.write("<presence/>", new AvailablePresenceScanner(from -> arrivals.arrived(number, from)));
        } catch (IOException failed) {
            throw new java.io.UncheckedIOException(failed);
        }
    }
}
