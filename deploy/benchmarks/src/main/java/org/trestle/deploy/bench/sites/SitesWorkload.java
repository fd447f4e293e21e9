package org.trestle.deploy.bench.sites;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.sites.SiteNetwork.Host;

/**
 * Sends messages in rooms that span both sites, at a low rate and at saturation.
 *
 * <p>Each of 500 rooms has one occupant on every node. One cluster is measured at all round-trip times, from the longest to none, so the
 * comparison has the longest warm-up.
 */
final class SitesWorkload {
    static final int LIGHT_RATE = 100;

    private static final Duration SETTLE = Duration.ofSeconds(2);
    /** The nodes use the minimum of their last eight pings, which are 2 s apart, as the round-trip time. */
    private static final Duration LONGER_DELAY_IS_NOTICED = Duration.ofSeconds(18);

    private final SiteNetwork network;
    private final SiteCluster cluster;
    private final LoadGenerator generator;
    private final TrafficDriver driver;
    private int senders;
    private int currentRoundTripMillis;

    // These two fields are confined to the generator's event loop.
    private final Map<Direction, List<Long>> delayNanos = new HashMap<>();
    private String leaderSite = "";

    /** Whether the sender and the recipient of a message are in the leader's site. */
    record Direction(boolean fromLeaderSite, boolean toLeaderSite) {}

    record Delay(double medianMillis, double p99Millis) {}

    /**
     * The results at one round-trip time.
     *
     * @param delayLineCores the CPU usage of the delay line at saturation
     * @param terms the number of Raft terms that began during the measurement
     */
    record Result(
            int roundTripMillis,
            double pingMillis,
            Map<Direction, Delay> delays,
            TrafficMeasurement saturated,
            double delayLineCores,
            String leader,
            long terms) {
        double messagesPerSecond() {
            return saturated.perSecond();
        }
    }

    SitesWorkload(SiteNetwork network, SiteCluster cluster, LoadGenerator generator, int roundTripMillis) {
        this.currentRoundTripMillis = roundTripMillis;
        this.network = network;
        this.cluster = cluster;
        this.generator = generator;
        this.driver = new TrafficDriver(generator, cluster.processes());
    }

    /** Logs the clients in and opens their rooms. */
    void open(int roomCount) throws IOException {
        int size = cluster.servers().size();
        senders = roomCount * size;
        generator.retryRefusedStanzas(true);
        List<ResumableClient> clients = generator.login(cluster.endpoints(), senders);
        List<ChatRoom> rooms = ChatRoom.open(generator, "room", clients, size);
        generator.run(() -> rooms.forEach(room -> room.messages().onDelivery(this::record)));
        driver.add(ChatRoom.interleave(rooms));
    }

    private void record(int sender, int recipient, long nanos) {
        if (!leaderSite.isEmpty()) {
            delayNanos
                    .computeIfAbsent(
                            new Direction(isInLeaderSite(sender), isInLeaderSite(recipient)), key -> new ArrayList<>())
                    .add(nanos);
        }
    }

    private boolean isInLeaderSite(int server) {
        return cluster.servers().get(server).site().equals(leaderSite);
    }

    void warmUp(Duration time) throws IOException {
        driver.saturate(senders);
        generator.pause(time);
        driver.drain();
    }

    /** Measures the light load for half of {@code seconds}, and saturation for {@code seconds}. */
    Result measure(int roundTripMillis, int seconds) throws IOException {
        network.setRoundTrip(Duration.ofMillis(roundTripMillis));
        if (roundTripMillis > currentRoundTripMillis) {
            generator.pause(LONGER_DELAY_IS_NOTICED);
        }
        currentRoundTripMillis = roundTripMillis;
        List<Host> servers = cluster.servers();
        double ping = network.ping(servers.get(0), servers.get(1));
        SiteCluster.Leader leader = cluster.leader();
        Map<Direction, Delay> delays = measureLightLoad(leader.host().site(), Duration.ofMillis(500L * seconds));

        driver.saturate(senders);
        generator.pause(SETTLE);
        List<Long> delayLine = List.of(network.delayProcess());
        long microsBefore = ResourceUsage.of(delayLine).cpuMicros();
        TrafficMeasurement saturated = driver.measure(seconds);
        double micros = ResourceUsage.of(delayLine).cpuMicros() - microsBefore;
        driver.drain();
        return new Result(
                roundTripMillis,
                ping,
                delays,
                saturated,
                micros / saturated.cpu().clockMicros(),
                leader.host().name(),
                cluster.leader().term() - leader.term());
    }

    private Map<Direction, Delay> measureLightLoad(String site, Duration time) throws IOException {
        driver.pace(LIGHT_RATE);
        generator.pause(SETTLE);
        generator.run(() -> {
            delayNanos.clear();
            leaderSite = site;
        });
        generator.pause(time);
        driver.drain();
        return generator.call(() -> {
            leaderSite = "";
            Map<Direction, Delay> delays = new HashMap<>();
            delayNanos.forEach((direction, nanos) -> {
                nanos.sort(null);
                delays.put(direction, new Delay(percentileMillis(nanos, 0.5), percentileMillis(nanos, 0.99)));
            });
            return delays;
        });
    }

    private static double percentileMillis(List<Long> sortedNanos, double share) {
        return sortedNanos.get((int) Math.ceil(share * sortedNanos.size()) - 1) / 1e6;
    }
}
