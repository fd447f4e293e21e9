package org.trestle.deploy.bench.xmpp;

import static org.trestle.deploy.bench.PerformanceTarget.atMost;
import static org.trestle.deploy.bench.PerformanceTarget.ofBest;
import static org.trestle.deploy.bench.client.ClientTransport.PLAIN;
import static org.trestle.deploy.bench.server.TrestleXmppServer.THREE_NODES;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.Workload.Sample;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.CpuTimeSample;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Measures one large room, whose occupants are spread over the nodes and use neither TLS nor resumption. */
public final class LargeRoomWorkloads {
    private static final int LISTENERS = 200;
    private static final int WINDOW = 10;
    private static final int JOINERS = 500;
    /** The presences that the joins cause. The room's creator has joined before. */
    private static final long PRESENCES = (JOINERS - 1L) * (JOINERS + 1);

    private static final long JOIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10) / JOINERS;
    private static final PerformanceTarget OF_PEERS = ofBest(THREE_NODES, 0.25, "Prosody", "ejabberd");

    private LargeRoomWorkloads() {}

    /**
     * One occupant sends messages, with ten in flight.
     *
     * @param awaitsCompilers whether the warm-up continues until the JIT compilers are idle
     */
    public static Workload<XmppBenchmarkServer> messages(int warmUpSeconds, boolean awaitsCompilers, int seconds) {
        XmppWorkload.Load load = (generator, server) -> {
            List<ResumableClient> clients = generator.login(ClientEndpoint.unmanaged(server, PLAIN), LISTENERS);
            ChatRoom room = ChatRoom.open(generator, "talk", clients, LISTENERS).get(0);
            TrafficDriver driver = new TrafficDriver(generator, server.processes());
            driver.add(room.senders().subList(0, 1), WINDOW);
            driver.saturate(WINDOW);
            generator.pause(Duration.ofSeconds(warmUpSeconds));
            if (awaitsCompilers) {
                JitWarmUp.await(generator, server.processes());
            }
            TrafficMeasurement measured = driver.measure(seconds);
            driver.drain();
            return new Sample(
                    measured.microsPerMessage() / LISTENERS,
                    String.format(Locale.ROOT, "%,.0f messages/s", measured.perSecond() * LISTENERS));
        };
        return new XmppWorkload(
                "a room of " + LISTENERS + " occupants",
                ResultUnits.LARGE_ROOM,
                warmUpSeconds + seconds + 5,
                XmppWorkload.ONE_OR_THREE_NODES,
                load,
                atMost(THREE_NODES, 2),
                OF_PEERS);
    }

    /** A conference starts: the users join at even intervals, and each receives the presence of all others. */
    static XmppWorkload joins() {
        return new XmppWorkload(
                JOINERS + " users join a room in 10 s",
                "CPU µs/delivered presence",
                150,
                XmppWorkload.ONE_OR_THREE_NODES,
                LargeRoomWorkloads::measureJoins,
                OF_PEERS);
    }

    private static Sample measureJoins(LoadGenerator generator, XmppBenchmarkServer server) throws IOException {
        List<ResumableClient> clients = generator.login(ClientEndpoint.unmanaged(server, PLAIN), JOINERS);
        String room = ChatRoom.open(generator, "storm", clients.subList(0, 1), 1)
                .get(0)
                .jid();
        WarmUpRuns.Once paced = () -> joinAndLeave(generator, server, room, clients, JOIN_INTERVAL_NANOS);
        int rehearsals =
                WarmUpRuns.run(() -> joinAndLeave(generator, server, room, clients, 0)) + WarmUpRuns.run(paced);
        CpuTimeSample used = paced.run();
        return new Sample((double) used.serverMicros() / PRESENCES, WarmUpRuns.describe(used, rehearsals));
    }

    /** Returns the cost of the joins of all clients but the first. */
    private static CpuTimeSample joinAndLeave(
            LoadGenerator generator,
            XmppBenchmarkServer server,
            String room,
            List<ResumableClient> clients,
            long intervalNanos)
            throws IOException {
        AtomicLong presences = new AtomicLong();
        Consumer<String> counter = stanza -> presences.addAndGet(stanza.startsWith("<presence") ? 1 : 0);
        generator.run(() -> clients.forEach(client -> client.onStanza(counter)));
        List<ResumableClient> guests = clients.subList(1, JOINERS);
        CpuTimeSample before = CpuTimeSample.take(server.processes());
        long start = System.nanoTime();
        generator.forEach(
                guests.size(),
                guests.size(),
                i -> generator.at(start + i * intervalNanos).thenCompose(due -> ChatRoom.join(guests.get(i), room)),
                "the joins");
        generator.awaitCondition(() -> presences.get() >= PRESENCES, "the presence of all occupants");
        CpuTimeSample used = CpuTimeSample.take(server.processes()).since(before);
        generator.run(() -> guests.forEach(guest -> ChatRoom.leave(guest, room)));
        while (presences.getAndSet(0) > 0) {
            generator.pause(Duration.ofSeconds(1));
        }
        return used;
    }
}
