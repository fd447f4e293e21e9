package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.trestle.deploy.bench.Workload.SecondaryResult;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.FocusComponent;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.XmlTextSearch;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** A call bridge on the last node that pings users on all nodes but the first, and measures the time until they answer. */
public final class BridgeProbe implements AutoCloseable {
    private static final int USERS = 10;
    private static final int MAX_P99_MILLIS = 1000;

    /** The probe has its own event loop, because that of a storm would add to the delays. */
    private final LoadGenerator generator;

    private final TrafficDriver driver;
    private final int requestsPerSecond;

    // These fields are confined to the event loop.
    private final Map<String, Runnable> unanswered = new HashMap<>();
    private int requests;

    /** @param firstClient a number above those of the workload's other clients */
    public BridgeProbe(int firstClient, int requestsPerSecond) throws IOException {
        this.requestsPerSecond = requestsPerSecond;
        generator = new LoadGenerator(LoadGenerator.LOOPBACK_NETWORK, firstClient);
        driver = new TrafficDriver(generator, List.of());
    }

    public void start(XmppBenchmarkServer server) throws IOException {
        List<ClientEndpoint> nodes = ClientEndpoint.tcp(server);
        List<ResumableClient> users = generator.login(nodes.subList(1, nodes.size()), USERS);
        FocusComponent bridge = FocusComponent.connect(generator, server, 1, server.otherComponents());
        generator.run(() -> bridge.onStanza(stanza -> {
            Runnable answered = unanswered.remove(XmlTextSearch.attribute(stanza, "id"));
            if (answered != null) {
                answered.run();
            }
        }));
        driver.add(users.stream().map(user -> pings(bridge, user)).toList(), requestsPerSecond);
        driver.paceEvenly(requestsPerSecond);
    }

    private ClosedLoopTrafficSource pings(FocusComponent bridge, ResumableClient user) {
        return answered -> {
            String id = "p" + requests++;
            unanswered.put(id, answered);
            bridge.send("<iq type='get' id='%s' from='%s' to='%s'><ping xmlns='urn:xmpp:ping'/></iq>"
                    .formatted(id, bridge.jid(), user.jid()));
        };
    }

    /** Returns the 99th percentile of the delays since the previous call, including those of the requests that are still open. */
    public double takeP99Millis() throws IOException {
        driver.drain();
        double p99 = driver.delayMillis(0.99);
        driver.clearDelays();
        driver.paceEvenly(requestsPerSecond);
        return p99;
    }

    /** Waits for all answers, and returns the 99th percentile of their delays. */
    SecondaryResult finish(String unit) throws IOException {
        driver.drain();
        // The server returns the requests that a closing client has answered, but not acknowledged.
        generator.onIncident((kind, description) -> {});
        generator.endSessions();
        String note = String.format(
                Locale.ROOT, "median %.0f ms of %,d requests", driver.delayMillis(0.5), generator.call(() -> requests));
        return new SecondaryResult(unit, driver.delayMillis(0.99), note, ConferenceBench.atMost(MAX_P99_MILLIS));
    }

    @Override
    public void close() {
        generator.close();
    }
}
