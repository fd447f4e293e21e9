package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.RepeatedWorkload;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.FocusComponent;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.MessageTracker;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * A call bridge on the first node sends messages to clients on the other nodes, and then answers their requests. Each client has
 * one stanza in flight. Trestle is also measured with a connector, whose CPU time counts.
 */
final class BridgeWorkload implements RepeatedWorkload<XmppBenchmarkServer> {
    private static final double TARGET = 0.2;
    private static final Duration SETTLE_TIME = Duration.ofSeconds(1);

    private final ConferenceOptions options;

    BridgeWorkload(ConferenceOptions options) {
        this.options = options;
    }

    @Override
    public String title() {
        return "Call bridge";
    }

    @Override
    public String unit() {
        return ResultUnits.BRIDGE_MESSAGE;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return ConferenceBench.relativeToPeers(TARGET);
    }

    /** One kind of traffic over one path. */
    private record Load(String unit, TrafficDriver driver) {}

    @Override
    public Series begin(XmppBenchmarkServer server) throws IOException {
        BridgeSeries series = new BridgeSeries();
        try {
            series.connect(server);
            return series;
        } catch (IOException failed) {
            series.close();
            throw failed;
        }
    }

    private final class BridgeSeries implements Series {
        private final LoadGenerator generator = new LoadGenerator();
        private final List<Load> loads = new ArrayList<>();
        private final Map<ResumableClient, MessageTracker> trackers = new LinkedHashMap<>();
        private ServerProcess connector = new ServerProcess();

        BridgeSeries() throws IOException {}

        void connect(XmppBenchmarkServer server) throws IOException {
            List<ClientEndpoint> nodes = ClientEndpoint.tcp(server);
            List<ResumableClient> clients =
                    generator.login(nodes.subList(nodes.size() > 1 ? 1 : 0, nodes.size()), options.bridgeClients());
            for (ResumableClient client : clients) {
                trackers.put(client, new MessageTracker(1, generator::fail));
            }
            generator.run(() -> trackers.forEach((client, tracker) -> client.onStanza(tracker.recipient(0))));
            addLoads("", FocusComponent.connect(generator, server, 1, server.components()), server.processes());
            if (server instanceof TrestleXmppServer cluster && server.name().equals(TrestleXmppServer.THREE_NODES)) {
                connector = cluster.startConnector(2, 0);
                List<Long> processes = new ArrayList<>(server.processes());
                processes.addAll(connector.ids());
                FocusComponent bridge = FocusComponent.connect(generator, server, 2, cluster.connector());
                addLoads(ResultUnits.THROUGH_CONNECTOR, bridge, processes);
            }
            for (Load load : loads) {
                load.driver.saturate(options.bridgeClients());
                generator.pause(server.warmUp(options.warmUpSeconds()).dividedBy(loads.size()));
                load.driver.drain();
            }
        }

        private void addLoads(String path, FocusComponent bridge, List<Long> processes) throws IOException {
            addLoad(
                    path + ResultUnits.BRIDGE_MESSAGE,
                    processes,
                    client -> number -> bridge.send(MeetingStanzas.focusMessage(bridge.jid(), client.jid(), number)));
            addLoad(
                    path + ResultUnits.BRIDGE_REQUEST,
                    processes,
                    client -> number -> client.send(MeetingStanzas.focusRequest(bridge.jid(), "call", number)));
        }

        private void addLoad(String unit, List<Long> processes, Function<ResumableClient, LongConsumer> send)
                throws IOException {
            List<ClosedLoopTrafficSource> senders = new ArrayList<>();
            generator.run(
                    () -> trackers.forEach((client, tracker) -> senders.add(tracker.addSender(send.apply(client)))));
            TrafficDriver driver = new TrafficDriver(generator, processes);
            driver.add(senders);
            loads.add(new Load(unit, driver));
        }

        @Override
        public Sample next() throws IOException {
            List<SecondaryResult> results = new ArrayList<>();
            for (Load load : loads) {
                TrafficMeasurement measured =
                        load.driver.measureSaturated(options.bridgeClients(), SETTLE_TIME, options.seconds());
                String note =
                        String.format(Locale.ROOT, "%s; median %.1f ms", measured.describe(), measured.medianMillis());
                results.add(new SecondaryResult(load.unit, measured.microsPerMessage(), note, List.of()));
            }
            SecondaryResult first = results.remove(0);
            return new Sample(first.value(), first.note(), results);
        }

        @Override
        public List<SecondaryResult> finish() throws IOException {
            generator.endSessions();
            return List.of();
        }

        @Override
        public void close() throws IOException {
            generator.close();
            connector.kill();
        }
    }
}
