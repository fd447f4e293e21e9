package org.trestle.store.replica;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.store.Store;
import org.trestle.store.StoreConformance;

/** The conformance suite on one node's SQLite file. */
final class EmbeddedStoreTest extends StoreConformance {
    private StoreCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new StoreCluster(directory, 1);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    @Override
    protected Store store() {
        return cluster.node(0).store;
    }

    @Override
    protected void advance(Duration by) {
        cluster.advance(by);
    }
}
