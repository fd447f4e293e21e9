package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.Aim;
import org.trestle.deploy.bench.Cost;
import org.trestle.deploy.bench.Workload;

/**
 * Simulates the start of a conference: 500 users join one room at even intervals within ten seconds, and each receives
 * the presence of all others.
 */
final class RoomStorm implements Workload<XmppContender> {
    private static final int PEOPLE = 500;
    /** The number of presences to deliver. The room's creator has already joined. */
    private static final long PRESENCES = (PEOPLE - 1L) * (PEOPLE + 1);

    private static final int PERIOD_MICROS = 20_000;
    private static final int ALL_SECONDS = 180;
    private static final double SHARE = 0.25;

    @Override
    public String title() {
        return PEOPLE + " users join a room in 10 s";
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
    public boolean suits(XmppContender server) {
        return !server.name().equals(XmppBench.OURS_ON_TWO);
    }

    @Override
    public List<Aim> aims() {
        return List.of(Aim.ofBest(XmppBench.OURS_ON_THREE, SHARE, "Prosody", "ejabberd"));
    }

    @Override
    public Sample run(XmppContender server) throws IOException {
        try (XmppLoad load = new XmppLoad()) {
            Room room = new Room(load, server, "storm", PEOPLE);
            room.open();
            Heard heard = new Heard(load);
            for (LoadStream person : room.people()) {
                person.count(LoadStream.PRESENCE_END, heard::add);
            }
            int rehearsals = Rehearsals.run(() -> rehearse(load, server, room, heard, 0))
                    + Rehearsals.run(() -> rehearse(load, server, room, heard, PERIOD_MICROS));
            long from = System.nanoTime();
            double micros = enter(load, server, room, heard, PERIOD_MICROS);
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

    private static double rehearse(XmppLoad load, XmppContender server, Room room, Heard heard, long periodMicros)
            throws IOException {
        double micros = enter(load, server, room, heard, periodMicros);
        for (int i = 1; i < PEOPLE; i++) {
            room.people().get(i).say(room.leaving(i));
        }
        heard.silence();
        room.people().get(0).say(" "); // Prevents the ping that a client receives after two idle minutes.
        return micros;
    }

    /** Joins with all users and returns the server's CPU time until every presence has been delivered. */
    private static double enter(XmppLoad load, XmppContender server, Room room, Heard heard, long periodMicros)
            throws IOException {
        CompletableFuture<Void> all = heard.await(PRESENCES);
        Cost start = Cost.of(server.processes());
        for (int i = 1; i < PEOPLE; i++) {
            int person = i;
            load.group()
                    .next()
                    .schedule(
                            () -> room.people().get(person).say(room.presence(person)),
                            person * periodMicros,
                            TimeUnit.MICROSECONDS);
        }
        LoadStream.await(all, "presence in a room", ALL_SECONDS);
        return Cost.of(server.processes()).cpuMicros() - start.cpuMicros();
    }

    /** Counts the presences that all users receive. Used only on the load generator's thread. */
    private static final class Heard {
        private final XmppLoad load;
        private long count;
        private long awaited = Long.MAX_VALUE;
        private CompletableFuture<Void> all = new CompletableFuture<>();

        private Heard(XmppLoad load) {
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
            Traffic.on(load, () -> {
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
                Traffic.after(load, 1);
                Traffic.on(load, () -> {
                    quiet[0] = before[0] == count;
                    before[0] = count;
                });
            }
        }
    }
}
