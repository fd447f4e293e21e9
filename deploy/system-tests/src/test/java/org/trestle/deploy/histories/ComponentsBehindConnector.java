package org.trestle.deploy.histories;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.deploy.bridge.PlainComponentTraffic;
import org.trestle.deploy.history.HistoryFile;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.ConnectorProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.TestResources;

/** A connector and two components that know only XEP-0114. They exchange stanzas, and record them in a history. */
public final class ComponentsBehindConnector implements AutoCloseable {
    private static final List<String> NAMES = List.of("plain1", "plain2");

    private final TestResources closing = new TestResources();
    private final ConnectorProcess connector;
    private final PlainComponentTraffic traffic;

    public ComponentsBehindConnector(ProcessCluster cluster, HistoryFile history) throws IOException {
        Map<String, String> secrets = new LinkedHashMap<>();
        NAMES.forEach(name -> secrets.put(name + "." + ProcessCluster.DOMAIN, cluster.addBridge(name)));
        connector = closing.add(new ConnectorProcess(cluster.node(1), "connector", NAMES.toArray(String[]::new)));
        // A fault without a quorum lasts until a node has restarted, which depends on the speed of the host.
        connector.configure("give-up-after = 10 m");
        traffic = closing.add(new PlainComponentTraffic(secrets, history));
    }

    public void start(long intervalMillis) throws IOException {
        connector.start();
        traffic.start(new InetSocketAddress("127.0.0.1", connector.componentPort()), intervalMillis);
    }

    /** Waits for the stanzas that have been sent so far, and returns the longest pause since the previous call. */
    public long awaitDelivery() {
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "the components' stanzas arrive: " + traffic + "\n" + connector.log(),
                traffic.delivery()::getAsBoolean);
        return traffic.takeLongestPauseMillis();
    }

    /** Stops sending, and waits for the last stanzas. The history shows whether they have arrived. */
    public void finish() {
        traffic.stopSending();
        Await.untilTrue(Await.TIMEOUT, () -> "the last stanzas arrive: " + traffic, traffic.delivery()::getAsBoolean);
        if (!traffic.problems().isEmpty()) {
            System.out.println("the connector's log:\n" + connector.log());
        }
    }

    @Override
    public void close() {
        closing.close();
    }
}
