package org.trestle.deploy.bench.stress;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.trestle.deploy.bench.HostDescription;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** Light traffic and a bridge's requests beside {@link BusyNeighbors}. The main result is the number of incidents. */
public record NeighborWorkload(BusyNeighbors.Placement placement, int warmUpSeconds, int seconds)
        implements Workload<TrestleXmppServer> {
    public static final String INCIDENTS = "incidents at 100 messages/s";

    static final int ROOMS = 20;
    static final int MESSAGES_PER_SECOND = 100;

    /** Returns a cluster that has the accounts for this workload. */
    public static TrestleXmppServer cluster(Path distribution, Path directory) {
        int accounts = ROOMS * RoomLoad.ROOM_SIZE + Bystanders.CLIENTS;
        return new TrestleXmppServer(
                distribution,
                directory,
                StressBench.NODES,
                new ServerSettings(false, ServerSettings.Archives.DEFAULT_STORE, 0, accounts));
    }

    @Override
    public String title() {
        return "Busy neighbors";
    }

    @Override
    public String unit() {
        return INCIDENTS;
    }

    @Override
    public Sample run(TrestleXmppServer cluster) throws IOException {
        try (LoadGenerator generator = new LoadGenerator();
                LoadGenerator quiet = new LoadGenerator(LoadGenerator.LOOPBACK_NETWORK, ROOMS * RoomLoad.ROOM_SIZE);
                BusyNeighbors neighbors = new BusyNeighbors(cluster.directory().resolve("neighbors"))) {
            RoomLoad load = new RoomLoad(generator, cluster, ROOMS);
            Bystanders bystanders = new Bystanders(quiet, load);
            bystanders.start();
            load.saturate(1, warmUpSeconds);
            bystanders.finish();
            neighbors.start(placement);
            TrafficDriver senders = load.offer(MESSAGES_PER_SECOND, seconds);
            bystanders.start();
            load.measureAndDrain(senders, seconds);
            List<SecondaryResult> results = bystanders.finish();
            results.add(
                    new SecondaryResult("a flush in ms", HostDescription.fsyncMillis(cluster.directory()), List.of()));
            neighbors.requireRunning();
            return load.sample(results);
        }
    }
}
