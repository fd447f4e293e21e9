package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.CpuTimeSample;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Each client creates and unlocks a room, and then joins the room of a client on another node. */
final class RoomCreationWorkload implements Workload<XmppBenchmarkServer> {
    private static final double TARGET = 3;
    private static final int PARALLEL_REQUESTS = 100;

    /** The first round only warms the server up. */
    private static final int ROUNDS = 3;

    private final int clients;

    RoomCreationWorkload(int clients) {
        this.clients = clients;
    }

    @Override
    public String title() {
        return "Rooms";
    }

    @Override
    public String unit() {
        return ResultUnits.ROOM_CREATION;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return server instanceof TrestleXmppServer;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return ConferenceBench.atMost(TARGET);
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            List<ResumableClient> all = generator.login(ClientEndpoint.tcp(server), clients);
            long creationMicros = 0;
            long joinMicros = 0;
            for (int round = 0; round < ROUNDS; round++) {
                int first = round * clients;
                IntFunction<String> room = i -> ChatRoom.jidOf("new" + (first + i));
                long creation = cpuMicros(generator, server, i -> ChatRoom.create(all.get(i), room.apply(i)));
                long join = cpuMicros(generator, server, i -> ChatRoom.join(all.get((i + 1) % clients), room.apply(i)));
                if (round > 0) {
                    creationMicros += creation;
                    joinMicros += join;
                }
            }
            generator.endSessions();
            if (joinMicros == 0) {
                throw new IOException("the joins took too little CPU time to measure");
            }
            double rooms = (ROUNDS - 1.0) * clients;
            return new Sample(
                    (double) creationMicros / joinMicros,
                    String.format(
                            Locale.ROOT,
                            "%.0f against %.0f µs; %,.0f rooms",
                            creationMicros / rooms,
                            joinMicros / rooms,
                            rooms));
        }
    }

    private long cpuMicros(
            LoadGenerator generator, XmppBenchmarkServer server, IntFunction<CompletableFuture<Void>> request)
            throws IOException {
        CpuTimeSample before = CpuTimeSample.take(server.processes());
        generator.forEach(clients, PARALLEL_REQUESTS, request, "the rooms");
        generator.awaitAcknowledgements();
        return CpuTimeSample.take(server.processes()).since(before).serverMicros();
    }
}
