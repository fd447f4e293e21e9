package org.trestle.deploy.bench.stress;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.Workload.Sample;
import org.trestle.deploy.bench.Workload.SecondaryResult;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** Rooms of five on a cluster, and a count of everything that goes wrong after they have opened. */
final class RoomLoad {
    static final int ROOM_SIZE = 5;

    /** Messages count as undelivered when none has arrived for this long. */
    private static final int STALL_SECONDS = 20;

    final LoadGenerator generator;
    final TrestleXmppServer cluster;
    final List<ChatRoom> rooms;

    private final long firstTerm;
    private final int earlierFencings;
    private final Map<LoadGenerator.Incident, Integer> incidents = new ConcurrentHashMap<>();
    private int undelivered;

    RoomLoad(LoadGenerator generator, TrestleXmppServer cluster, int roomCount) throws IOException {
        this.generator = generator;
        this.cluster = cluster;
        List<ResumableClient> clients = generator.login(ClientEndpoint.tcp(cluster), roomCount * ROOM_SIZE);
        rooms = ChatRoom.open(generator, Long.toHexString(System.nanoTime()) + "-", clients, ROOM_SIZE);
        firstTerm = cluster.console().term();
        earlierFencings = cluster.fencings().size();
        generator.onIncident(this::count);
    }

    /** Counts an incident, and prints the first of each kind. Thread-safe. */
    void count(LoadGenerator.Incident kind, String description) {
        if (incidents.merge(kind, 1, Integer::sum) == 1) {
            System.out.println("  " + description);
        }
    }

    int senders() {
        return rooms.size() * ROOM_SIZE;
    }

    /** Offers messages at a rate, from senders that do not wait for their earlier ones. Leaves the backlog to the caller. */
    TrafficDriver offer(int perSecond, int seconds) throws IOException {
        TrafficDriver driver = driver(1 + 2 * perSecond * seconds / senders());
        driver.pace(perSecond);
        return driver;
    }

    /** Measures while each occupant keeps this many messages in flight. */
    TrafficMeasurement saturate(int window, int seconds) throws IOException {
        TrafficDriver driver = driver(window);
        driver.saturate(window * senders());
        return measureAndDrain(driver, seconds);
    }

    /** Measures a running load after a second in which it settles. */
    TrafficMeasurement measureAndDrain(TrafficDriver driver, int seconds) throws IOException {
        generator.pause(Duration.ofSeconds(1));
        TrafficMeasurement measured = driver.measure(seconds);
        drain(driver);
        return measured;
    }

    private TrafficDriver driver(int window) throws IOException {
        TrafficDriver driver = new TrafficDriver(generator, cluster.processes());
        driver.add(ChatRoom.interleave(rooms), window);
        return driver;
    }

    /** Stops a load, and waits for its messages for as long as some still arrive. Returns the number of the others. */
    int drain(TrafficDriver driver) throws IOException {
        driver.stop();
        int backlog = driver.backlog();
        long progress = System.nanoTime();
        while (backlog > 0 && System.nanoTime() - progress < TimeUnit.SECONDS.toNanos(STALL_SECONDS)) {
            generator.pause(Duration.ofMillis(100));
            int left = driver.backlog();
            progress = left < backlog ? System.nanoTime() : progress;
            backlog = left;
        }
        undelivered += backlog;
        return backlog;
    }

    /** Returns the number of incidents, with further results. */
    Sample sample(List<SecondaryResult> results) throws IOException {
        long elections = cluster.console().term() - firstTerm;
        int fencings = cluster.fencings().size() - earlierFencings;
        int disconnections = incidents.getOrDefault(LoadGenerator.Incident.DISCONNECTION, 0);
        int returned = incidents.getOrDefault(LoadGenerator.Incident.RETURNED_STANZA, 0);
        String note = String.format(
                Locale.ROOT,
                "%d elections, %d fencings, %,d disconnections, %,d returned stanzas, %,d undelivered",
                elections,
                fencings,
                disconnections,
                returned,
                undelivered);
        return new Sample((double) elections + fencings + disconnections + returned + undelivered, note, results);
    }
}
