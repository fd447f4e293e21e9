package org.trestle.server;

import java.util.List;
import java.util.ServiceLoader;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.sim.TestTables;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.ping.PingFeature;

/** The features of the servers in a test. */
public interface TestFeatures {
    /** Returns the features of the module that runs the test. Above the core, {@code TestCapabilities} supplies them. */
    static TestFeatures ofModule() {
        return ServiceLoader.load(TestFeatures.class)
                .findFirst()
                .orElse(() -> List.of(new PingFeature(), new PresenceWithoutRosters()));
    }

    /** Returns new instances for one server. */
    List<Feature> create();

    default TableCatalog tables() {
        return TestTables.CATALOG;
    }
}
