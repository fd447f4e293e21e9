package org.trestle.deploy.bench.paired;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;

/** The traffic of {@link ShippedBench}. The training of {@code trestle prepare} has neither a large room nor a connector. */
enum ShippedLoad {
    LARGE_ROOM(ShippedBench.LARGE_ROOM, 200, 150),
    ROOMS(PairedLoad.ROOMS.title, 60, 50),
    CONNECTOR_MESSAGE(PairedLoad.CONNECTOR_MESSAGE.title, 30, 200),
    CONNECTOR_REQUEST(PairedLoad.CONNECTOR_REQUEST.title, 30, 100);

    private final String title;
    private final int clients;

    /** The stanzas per second and cluster. */
    final int rate;

    ShippedLoad(String title, int clients, int rate) {
        this.title = title;
        this.clients = clients;
        this.rate = rate;
    }

    String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    String title() {
        return title + " at " + rate + "/s";
    }

    /** Prepares the conversations with clients of their own, so that all loads can run at once. */
    List<ClosedLoopTrafficSource> open(PairedCluster cluster) throws IOException {
        cluster.logIn(clients);
        return switch (this) {
            case LARGE_ROOM -> cluster.openLargeRoom();
            case ROOMS -> cluster.open(PairedLoad.ROOMS);
            case CONNECTOR_MESSAGE -> cluster.open(PairedLoad.CONNECTOR_MESSAGE);
            case CONNECTOR_REQUEST -> cluster.open(PairedLoad.CONNECTOR_REQUEST);
        };
    }
}
