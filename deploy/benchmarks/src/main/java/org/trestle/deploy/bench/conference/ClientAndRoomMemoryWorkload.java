package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.CpuTimeSample;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.XmlTextSearch;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Measures the memory of many idle TLS clients with resumable sessions, and then of many rooms. */
final class ClientAndRoomMemoryWorkload implements Workload<XmppBenchmarkServer> {
    private static final double TARGET_KIB = 20;
    private static final int PARALLEL_ROOMS = 200;

    private final int clients;
    private final int rooms;
    private final List<String> servers;

    ClientAndRoomMemoryWorkload(int clients, int rooms, List<String> servers) {
        this.servers = servers;
        this.clients = clients;
        this.rooms = rooms;
    }

    @Override
    public String title() {
        return "Scale";
    }

    @Override
    public String unit() {
        return String.format(Locale.ROOT, "%,d idle clients, KiB/client", clients);
    }

    @Override
    public boolean needsFreshServer() {
        return true;
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return servers.stream().anyMatch(server.name().toLowerCase(Locale.ROOT)::startsWith);
    }

    @Override
    public int seconds() {
        return (clients + rooms) / 300;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return ConferenceBench.atMost(TARGET_KIB);
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            // Log in a tenth of the clients before the baseline measurement. These logins make the server load and
            // compile code, and that memory must not count as a cost per client.
            List<ResumableClient> all = new ArrayList<>(generator.login(ClientEndpoint.tcp(server), clients / 10));
            long before = server.settledMemoryBytes();
            int added = clients - all.size();
            all.addAll(generator.login(ClientEndpoint.tcp(server), added));
            long unsettled = ResourceUsage.of(server.processes()).memoryBytes();
            long withClients = server.settledMemoryBytes();
            String note = String.format(
                    Locale.ROOT,
                    "%,d MiB in total; %,d MiB directly after the logins",
                    withClients >> 20,
                    unsettled >> 20);
            List<SecondaryResult> results = new ArrayList<>();
            if (rooms > 0) {
                results.add(measureRooms(generator, server, all, withClients));
            }
            return new Sample((withClients - before) / 1024.0 / added, note, results);
        }
    }

    private SecondaryResult measureRooms(
            LoadGenerator generator, XmppBenchmarkServer server, List<ResumableClient> all, long memoryBefore)
            throws IOException {
        CpuTimeSample before = CpuTimeSample.take(server.processes());
        // A client creates one room at a time, because it awaits only one answer.
        for (int first = 0; first < rooms; first += all.size()) {
            int offset = first;
            generator.forEach(
                    Math.min(all.size(), rooms - first),
                    PARALLEL_ROOMS,
                    i -> createRoom(all.get(i), "room" + (offset + i) + "@" + XmppBenchmarkServer.ROOMS),
                    "the creation of the rooms");
        }
        CpuTimeSample used = CpuTimeSample.take(server.processes()).since(before);
        long memory = server.settledMemoryBytes();
        return new SecondaryResult(
                String.format(Locale.ROOT, "%,d rooms, KiB/room", rooms),
                (memory - memoryBefore) / 1024.0 / rooms,
                String.format(
                        Locale.ROOT,
                        "%,d MiB in total; created in %.0f s with %.2f ms of CPU each",
                        memory >> 20,
                        used.seconds(),
                        used.serverMicros() / 1000.0 / rooms),
                List.of());
    }

    /** Joins and unlocks a new room, and completes when the room has reflected a message. */
    private static CompletableFuture<Void> createRoom(ResumableClient client, String room) {
        String message = OneToOneChatTraffic.message(room, "groupchat", 1);
        return ChatRoom.create(client, room).thenCompose(created -> client.request(message, XmlTextSearch.marker(1)));
    }
}
