package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.RepeatedWorkload;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.ServerProcess;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.DeliveryOrderVerifier;
import org.trestle.deploy.bench.client.FocusComponent;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.client.XmlTextSearch;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * A call bridge on the first node sends messages to clients on the other nodes, and then answers their requests. Each client has
 * one stanza in flight. Trestle is also measured with a connector, whose CPU time counts.
 */
final class BridgeWorkload implements RepeatedWorkload<XmppBenchmarkServer> {
    static final String THROUGH_CONNECTOR = "through a connector, ";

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

    /** The stanzas between the bridge and one client. */
    private static final class Exchange {
        private final ResumableClient client;
        private Runnable delivered = () -> {};
        private long sent;

        Exchange(LoadGenerator generator, ResumableClient client) {
            this.client = client;
            DeliveryOrderVerifier order = new DeliveryOrderVerifier(client.jid(), generator::fail);
            client.onStanza(stanza -> {
                if (order.accept(stanza)) {
                    delivered.run();
                }
            });
        }

        ClosedLoopTrafficSource messages(FocusComponent bridge) {
            return whenDelivered -> {
                delivered = whenDelivered;
                bridge.send("<message from='" + bridge.jid() + "' to='" + client.jid() + "' id='m" + ++sent
                        + "'><body>Participant 17 has started to share a screen. " + XmlTextSearch.marker(sent)
                        + "</body></message>");
            };
        }

        ClosedLoopTrafficSource requests(FocusComponent bridge) {
            return whenDelivered -> {
                delivered = whenDelivered;
                client.send(MeetingStanzas.focusRequest(bridge.jid(), "call", ++sent));
            };
        }
    }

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
        private ServerProcess connector = new ServerProcess();

        BridgeSeries() throws IOException {}

        void connect(XmppBenchmarkServer server) throws IOException {
            List<ClientEndpoint> nodes = ClientEndpoint.tcp(server);
            List<ResumableClient> clients =
                    generator.login(nodes.subList(nodes.size() > 1 ? 1 : 0, nodes.size()), options.bridgeClients());
            List<Exchange> exchanges = generator.call(() -> clients.stream()
                    .map(client -> new Exchange(generator, client))
                    .toList());
            addLoads(
                    "",
                    FocusComponent.connect(generator, server, 1, server.components()),
                    exchanges,
                    server.processes());
            if (server instanceof TrestleXmppServer cluster && server.name().equals(TrestleXmppServer.THREE_NODES)) {
                connector = cluster.startConnector(2);
                List<Long> processes = new ArrayList<>(server.processes());
                processes.addAll(connector.ids());
                FocusComponent bridge = FocusComponent.connect(generator, server, 2, TrestleXmppServer.CONNECTOR);
                addLoads(THROUGH_CONNECTOR, bridge, exchanges, processes);
            }
            for (Load load : loads) {
                load.driver.saturate(options.bridgeClients());
                generator.pause(server.warmUp(options.warmUpSeconds()).dividedBy(loads.size()));
                load.driver.drain();
            }
        }

        private void addLoads(String path, FocusComponent bridge, List<Exchange> exchanges, List<Long> processes)
                throws IOException {
            TrafficDriver messages = new TrafficDriver(generator, processes);
            messages.add(exchanges.stream().map(each -> each.messages(bridge)).toList());
            loads.add(new Load(path + ResultUnits.BRIDGE_MESSAGE, messages));
            TrafficDriver requests = new TrafficDriver(generator, processes);
            requests.add(exchanges.stream().map(each -> each.requests(bridge)).toList());
            loads.add(new Load(path + ResultUnits.BRIDGE_REQUEST, requests));
        }

        @Override
        public Sample next() throws IOException {
            List<SecondaryResult> results = new ArrayList<>();
            for (Load load : loads) {
                load.driver.saturate(options.bridgeClients());
                generator.pause(SETTLE_TIME);
                TrafficMeasurement measured = load.driver.measure(options.seconds());
                load.driver.drain();
                String note =
                        String.format(Locale.ROOT, "%s; median %.1f ms", measured.describe(), measured.medianMillis());
                results.add(new SecondaryResult(load.unit, measured.microsPerMessage(), note, List.of()));
            }
            SecondaryResult first = results.remove(0);
            return new Sample(first.value(), first.note(), results);
        }

        @Override
        public void close() throws IOException {
            generator.close();
            connector.kill();
        }
    }
}
