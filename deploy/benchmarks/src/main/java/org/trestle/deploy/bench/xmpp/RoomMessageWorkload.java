package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * One of 200 occupants sends room messages, with ten in flight. A message is complete when all occupants have received
 * it.
 */
public final class RoomMessageWorkload implements Workload<XmppBenchmarkServer> {
    private static final int OCCUPANTS = 200;
    private static final int WINDOW = 10;
    private static final int WARM_MINUTES = 2;
    private static final double TARGET_MICROS = 2;
    private static final double SHARE = 0.25;

    private final ThroughputWorkload.Seconds seconds;
    private final boolean awaitsCompilers;

    RoomMessageWorkload(ThroughputWorkload.Seconds seconds) {
        this(seconds, true);
    }

    /** Creates a workload whose warm-up has a fixed length, instead of lasting until the JIT compilers are idle. */
    public RoomMessageWorkload(int warmUpSeconds, int measuredSeconds) {
        this(new ThroughputWorkload.Seconds(warmUpSeconds, measuredSeconds), false);
    }

    private RoomMessageWorkload(ThroughputWorkload.Seconds seconds, boolean awaitsCompilers) {
        this.seconds = seconds;
        this.awaitsCompilers = awaitsCompilers;
    }

    @Override
    public String title() {
        return "a room of " + OCCUPANTS + " occupants";
    }

    @Override
    public String unit() {
        return ResultUnits.LARGE_ROOM;
    }

    @Override
    public int seconds() {
        return seconds.all() + (awaitsCompilers ? 60 * WARM_MINUTES : 0) + 5;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return !server.name().equals(TrestleXmppServer.TWO_NODES);
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(
                PerformanceTarget.atMost(TrestleXmppServer.THREE_NODES, TARGET_MICROS),
                PerformanceTarget.ofBest(TrestleXmppServer.THREE_NODES, SHARE, "Prosody", "ejabberd"));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (XmppLoadGenerator load = new XmppLoadGenerator()) {
            BenchmarkRoom room = new BenchmarkRoom(load, server, "talk", OCCUPANTS);
            room.open();
            for (int i = 1; i < OCCUPANTS; i++) {
                room.join(i);
            }
            ThroughputWorkload.after(load, 1);
            WindowedMessageSender flow =
                    new WindowedMessageSender(room.occupants().get(0), message(room.jid()), WINDOW, null);
            int[] readers = new int[WINDOW + 1]; // The number of recipients so far, for each message in flight.
            for (LoadGeneratorConnection reader : room.occupants()) {
                long[] read = {0};
                reader.count(messages -> {
                    int over = 0;
                    for (int i = 0; i < messages; i++) {
                        int message = (int) (read[0]++ % readers.length);
                        if (++readers[message] == OCCUPANTS) {
                            readers[message] = 0;
                            over++;
                        }
                    }
                    if (over > 0) {
                        flow.arrived(over);
                    }
                });
            }
            ThroughputWorkload.on(load, flow::open);
            if (awaitsCompilers) {
                for (int minutes = 0; minutes < WARM_MINUTES; minutes++) {
                    ThroughputWorkload.after(load, 60);
                    // Send a whitespace keepalive, because the server disconnects a client that is silent for minutes.
                    room.occupants().forEach(each -> each.write(" "));
                }
                JitWarmUp.await(load, server.processes());
            } else {
                ThroughputWorkload.after(load, seconds.all() - seconds.measured());
            }
            long before = ThroughputWorkload.on(load, List.of(flow));
            ResourceUsage start = ResourceUsage.of(server.processes());
            long from = System.nanoTime();
            ThroughputWorkload.after(load, seconds.measured());
            long messages = (ThroughputWorkload.on(load, List.of(flow)) - before) * OCCUPANTS;
            long micros = ResourceUsage.of(server.processes()).cpuMicros() - start.cpuMicros();
            double rate = messages / ((System.nanoTime() - from) / 1e9);
            ThroughputWorkload.on(load, flow::stop);
            ThroughputWorkload.awaitDelivery(load, List.of(flow));
            ThroughputWorkload.on(load, flow::release);
            if (messages == 0) {
                throw new IOException("no message arrived");
            }
            return new Sample((double) micros / messages, String.format(Locale.ROOT, "%,.0f messages/s", rate));
        }
    }

    private static String message(String room) {
        return "<message to='" + room + "' type='groupchat' id='m1'><body>" + ThroughputWorkload.BODY
                + "</body></message>";
    }
}
