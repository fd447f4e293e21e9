package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.Aim;
import org.trestle.deploy.bench.Cost;
import org.trestle.deploy.bench.Workload;

/**
 * One of 200 occupants sends room messages, with ten in flight. A message is complete when all occupants have received
 * it.
 */
final class RoomTraffic implements Workload<XmppContender> {
    private static final int PEOPLE = 200;
    private static final int WINDOW = 10;
    private static final int WARM_MINUTES = 2;
    private static final double AIM = 2;
    private static final double SHARE = 0.25;

    private final Traffic.Seconds seconds;

    RoomTraffic(Traffic.Seconds seconds) {
        this.seconds = seconds;
    }

    @Override
    public String title() {
        return "a room of " + PEOPLE + " occupants";
    }

    @Override
    public String unit() {
        return "CPU µs/delivered message";
    }

    @Override
    public int seconds() {
        return seconds.all() + 60 * WARM_MINUTES + 5;
    }

    @Override
    public boolean suits(XmppContender server) {
        return !server.name().equals(XmppBench.OURS_ON_TWO);
    }

    @Override
    public List<Aim> aims() {
        return List.of(
                Aim.atMost(XmppBench.OURS_ON_THREE, AIM),
                Aim.ofBest(XmppBench.OURS_ON_THREE, SHARE, "Prosody", "ejabberd"));
    }

    @Override
    public Sample run(XmppContender server) throws IOException {
        try (XmppLoad load = new XmppLoad()) {
            Room room = new Room(load, server, "talk", PEOPLE);
            room.open();
            for (int i = 1; i < PEOPLE; i++) {
                room.enter(i);
            }
            Traffic.after(load, 1);
            Lane lane = new Lane(room.people().get(0), message(room.jid()), WINDOW, null);
            int[] readers = new int[WINDOW + 1]; // The number of recipients so far, for each message in flight.
            for (LoadStream reader : room.people()) {
                long[] read = {0};
                reader.count(messages -> {
                    int over = 0;
                    for (int i = 0; i < messages; i++) {
                        int message = (int) (read[0]++ % readers.length);
                        if (++readers[message] == PEOPLE) {
                            readers[message] = 0;
                            over++;
                        }
                    }
                    if (over > 0) {
                        lane.arrived(over);
                    }
                });
            }
            Traffic.on(load, lane::open);
            for (int minutes = 0; minutes < WARM_MINUTES; minutes++) {
                Traffic.after(load, 60);
                room.people()
                        .forEach(each -> each.say(" ")); // A client that is silent for minutes would be disconnected.
            }
            Compilers.await(load, server.processes());
            long before = Traffic.on(load, List.of(lane));
            Cost start = Cost.of(server.processes());
            long from = System.nanoTime();
            Traffic.after(load, seconds.measured());
            long messages = (Traffic.on(load, List.of(lane)) - before) * PEOPLE;
            long micros = Cost.of(server.processes()).cpuMicros() - start.cpuMicros();
            double rate = messages / ((System.nanoTime() - from) / 1e9);
            Traffic.on(load, lane::shut);
            Traffic.drained(load, List.of(lane));
            Traffic.on(load, lane::release);
            if (messages == 0) {
                throw new IOException("no message arrived");
            }
            return new Sample((double) micros / messages, String.format(Locale.ROOT, "%,.0f messages/s", rate));
        }
    }

    private static String message(String room) {
        return "<message to='" + room + "' type='groupchat' id='m1'><body>" + Traffic.BODY + "</body></message>";
    }
}
