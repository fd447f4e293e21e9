package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * Simulates the start of a conference: 500 users join one room at even intervals within ten seconds, and each receives
 * the presence of all others.
 */
final class RoomJoinWorkload implements Workload<XmppBenchmarkServer> {
    private static final int OCCUPANTS = 500;
    /**
     * The total number of presence stanzas that the server must deliver while the users join. It excludes the join of
     * the room's creator, which precedes the measurement.
     */
    private static final long PRESENCES = (OCCUPANTS - 1L) * (OCCUPANTS + 1);

    private static final int PERIOD_MICROS = 20_000;
    private static final int TIMEOUT_SECONDS = 180;
    private static final double SHARE = 0.25;

    @Override
    public String title() {
        return OCCUPANTS + " users join a room in 10 s";
    }

    @Override
    public String unit() {
        return "CPU µs/delivered presence";
    }

    @Override
    public int seconds() {
        return 150;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return !server.name().equals(TrestleXmppServer.TWO_NODES);
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.ofBest(TrestleXmppServer.THREE_NODES, SHARE, "Prosody", "ejabberd"));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (XmppLoadGenerator load = new XmppLoadGenerator()) {
            BenchmarkRoom room = new BenchmarkRoom(load, server, "storm", OCCUPANTS);
            room.open();
            PresenceCounter counter = new PresenceCounter(load);
            for (LoadGeneratorConnection person : room.occupants()) {
                person.count(LoadGeneratorConnection.PRESENCE_END, counter::add);
            }
            int rehearsals = WarmUpRuns.run(() -> rehearse(load, server, room, counter, 0))
                    + WarmUpRuns.run(() -> rehearse(load, server, room, counter, PERIOD_MICROS));
            long from = System.nanoTime();
            double micros = enter(load, server, room, counter, PERIOD_MICROS);
            double seconds = (System.nanoTime() - from) / 1e9;
            return new Sample(
                    micros / PRESENCES,
                    String.format(
                            Locale.ROOT,
                            "%,.0f ms in total, last presence after %.1f s; %d warm-up runs",
                            micros / 1e3,
                            seconds,
                            rehearsals));
        }
    }

    private static double rehearse(
            XmppLoadGenerator load,
            XmppBenchmarkServer server,
            BenchmarkRoom room,
            PresenceCounter counter,
            long periodMicros)
            throws IOException {
        double micros = enter(load, server, room, counter, periodMicros);
        for (int i = 1; i < OCCUPANTS; i++) {
            room.occupants().get(i).write(room.leaving(i));
        }
        counter.silence();
        room.occupants().get(0).write(" "); // A whitespace keepalive, so that the server does not ping this client.
        return micros;
    }

    /**
     * Makes all users join the room, and returns the CPU time that the server used until every presence was delivered.
     */
    private static double enter(
            XmppLoadGenerator load,
            XmppBenchmarkServer server,
            BenchmarkRoom room,
            PresenceCounter counter,
            long periodMicros)
            throws IOException {
        CompletableFuture<Void> all = counter.await(PRESENCES);
        ResourceUsage start = ResourceUsage.of(server.processes());
        for (int i = 1; i < OCCUPANTS; i++) {
            int person = i;
            load.group()
                    .next()
                    .schedule(
                            () -> room.occupants().get(person).write(room.presence(person)),
                            person * periodMicros,
                            TimeUnit.MICROSECONDS);
        }
        LoadGeneratorConnection.await(all, "presence in a room", TIMEOUT_SECONDS);
        return ResourceUsage.of(server.processes()).cpuMicros() - start.cpuMicros();
    }

    /** Counts the presences that all users receive. Used only on the load generator's thread. */
    private static final class PresenceCounter {
        private final XmppLoadGenerator load;
        private long count;
        private long awaited = Long.MAX_VALUE;
        private CompletableFuture<Void> all = new CompletableFuture<>();

        private PresenceCounter(XmppLoadGenerator load) {
            this.load = load;
        }

        private void add(int presences) {
            count += presences;
            if (count >= awaited) {
                awaited = Long.MAX_VALUE;
                all.complete(null);
            }
        }

        private CompletableFuture<Void> await(long presences) throws IOException {
            CompletableFuture<Void> fresh = new CompletableFuture<>();
            ThroughputWorkload.on(load, () -> {
                count = 0;
                awaited = presences;
                all = fresh;
            });
            return fresh;
        }

        /** Waits until no presence has arrived for a second. */
        private void silence() throws IOException {
            long[] before = {-1};
            boolean[] quiet = {false};
            while (!quiet[0]) {
                ThroughputWorkload.after(load, 1);
                ThroughputWorkload.on(load, () -> {
                    quiet[0] = before[0] == count;
                    before[0] = count;
                });
            }
        }
    }
}
