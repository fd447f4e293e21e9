package org.trestle.deploy.bench.size;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.Workload.Sample;
import org.trestle.deploy.bench.Workload.SecondaryResult;
import org.trestle.deploy.bench.client.ArrivingUser;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.CpuTimeSample;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.MessageTracker;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/**
 * All users of a cluster are online with their contacts and rooms, and keep writing while the leader is killed. The workload fails if a
 * session ends, or if a message is refused, lost, repeated or reordered.
 */
record SizeWorkload(String title, TrestleXmppServer cluster, int seconds) implements Workload<TrestleXmppServer> {
    private static final int ROOM_SIZE = 5;
    private static final int PARALLEL_ARRIVALS = 20;
    static final int DEPARTMENTS_AT_ONCE = 20;
    private static final int SECONDS_PER_MESSAGE = 60;
    private static final int MIN_RATE = 20;

    @Override
    public String unit() {
        return ResultUnits.WARM_STORM;
    }

    @Override
    public boolean appliesTo(TrestleXmppServer server) {
        return server.equals(cluster);
    }

    @Override
    public Sample run(TrestleXmppServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            List<ResumableClient> clients = arrive(generator);
            TrafficDriver traffic = new TrafficDriver(generator, List.of());
            traffic.add(openConversations(generator, clients));
            traffic.pace(Math.max(MIN_RATE, clients.size() / SECONDS_PER_MESSAGE));
            generator.pause(Duration.ofSeconds(seconds));
            SecondaryResult before = delay("p99 delay in ms with three nodes", traffic.measure(seconds));

            int leader = cluster.console().leader();
            List<Long> survivors = new ArrayList<>(cluster.processes());
            survivors.remove(leader);
            CpuTimeSample start = CpuTimeSample.take(survivors);
            int resumed = failOver(generator, clients, leader);
            CpuTimeSample storm = CpuTimeSample.take(survivors).since(start);

            // The messages that have waited for the failover would otherwise count for the time after it.
            traffic.drain();
            traffic.pace(Math.max(MIN_RATE, clients.size() / SECONDS_PER_MESSAGE));
            SecondaryResult after = delay("p99 delay in ms with two nodes", traffic.measure(seconds));
            traffic.drain();
            double residentMib = ResourceUsage.of(survivors).memoryBytes() / (double) (survivors.size() << 20);
            return new Sample(
                    storm.seconds(),
                    String.format(
                            Locale.ROOT,
                            "all %,d resumed; all messages arrived once and in order; %s",
                            resumed,
                            storm.describe()),
                    List.of(
                            before,
                            after,
                            new SecondaryResult("resident MiB per surviving node", residentMib, List.of())));
        }
    }

    private List<ResumableClient> arrive(LoadGenerator generator) throws IOException {
        List<ResumableClient> clients =
                generator.login(ClientEndpoint.tcp(cluster), cluster.settings().users());
        List<ArrivingUser> users = clients.stream().map(ArrivingUser::new).toList();
        // An arrival ends with its first presence, so only these waits limit the presence that is in flight.
        int department = cluster.settings().department();
        for (int first = 0; first < users.size(); first += DEPARTMENTS_AT_ONCE * department) {
            List<ArrivingUser> wave =
                    users.subList(first, Math.min(users.size(), first + DEPARTMENTS_AT_ONCE * department));
            generator.forEach(
                    wave.size(),
                    PARALLEL_ARRIVALS,
                    i -> wave.get(i).arrive("<presence xmlns='jabber:client'/>"),
                    "the arrivals");
            generator.awaitCondition(
                    () -> wave.stream().allMatch(user -> user.available() == department),
                    "the presence of all contacts");
        }
        return clients;
    }

    /** Returns each user's messages to its room and to the next occupant of that room, in a random order. */
    private static List<ClosedLoopTrafficSource> openConversations(
            LoadGenerator generator, List<ResumableClient> clients) throws IOException {
        List<ChatRoom> rooms = ChatRoom.open(generator, "team", clients, ROOM_SIZE);
        List<ClosedLoopTrafficSource> conversations = new ArrayList<>(ChatRoom.interleave(rooms));
        generator.run(() -> {
            for (int i = 0; i < clients.size(); i++) {
                ResumableClient recipient = clients.get(i);
                ResumableClient sender = clients.get(i % ROOM_SIZE == 0 ? i + ROOM_SIZE - 1 : i - 1);
                MessageTracker chat = new MessageTracker(1, generator::fail);
                conversations.add(chat.addSender(
                        number -> sender.send(OneToOneChatTraffic.message(recipient.jid(), "chat", number))));
                Consumer<String> inRoom = rooms.get(i / ROOM_SIZE).messages().recipient(i % ROOM_SIZE);
                recipient.onStanza(
                        stanza -> (stanza.contains("groupchat") ? inRoom : chat.recipient(0)).accept(stanza));
            }
        });
        Collections.shuffle(conversations, new Random(1));
        return conversations;
    }

    /** Kills a node, resumes its clients on the others, and returns their number. */
    private int failOver(LoadGenerator generator, List<ResumableClient> clients, int node) throws IOException {
        List<ClientEndpoint> nodes = new ArrayList<>(ClientEndpoint.tcp(cluster));
        List<ResumableClient> affected = IntStream.range(0, clients.size())
                .filter(i -> i % nodes.size() == node)
                .mapToObj(clients::get)
                .toList();
        nodes.remove(node);
        generator.run(() -> affected.forEach(ResumableClient::expectDisconnect));
        cluster.kill(node);
        generator.forEach(
                affected.size(),
                LoadGenerator.PARALLEL_LOGINS,
                i -> affected.get(i).resumeAt(nodes.get(i % nodes.size())),
                "the resumptions");
        return affected.size();
    }

    private static SecondaryResult delay(String unit, TrafficMeasurement measured) {
        String note = String.format(
                Locale.ROOT, "median %.1f ms at %,.0f messages/s", measured.medianMillis(), measured.perSecond());
        return new SecondaryResult(unit, measured.p99Millis(), note, List.of());
    }
}
