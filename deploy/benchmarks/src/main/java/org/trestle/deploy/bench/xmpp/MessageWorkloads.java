package org.trestle.deploy.bench.xmpp;

import static org.trestle.deploy.bench.PerformanceTarget.atMost;
import static org.trestle.deploy.bench.PerformanceTarget.ofBest;
import static org.trestle.deploy.bench.client.ClientTransport.PLAIN;
import static org.trestle.deploy.bench.client.ClientTransport.TLS;
import static org.trestle.deploy.bench.client.ClientTransport.WEB_SOCKET;
import static org.trestle.deploy.bench.server.TrestleXmppServer.ONE_NODE;
import static org.trestle.deploy.bench.server.TrestleXmppServer.THREE_NODES;
import static org.trestle.deploy.bench.server.TrestleXmppServer.TWO_NODES;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Results;
import org.trestle.deploy.bench.Workload.Sample;
import org.trestle.deploy.bench.Workload.SecondaryResult;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClientTransport;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.FocusComponent;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.MessageTracker;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Measures direct messages in 50 flows, from the first node to the last. At saturation, each flow has ten in flight. */
final class MessageWorkloads {
    static final int FLOWS = 50;

    private static final String UNIT = "CPU µs/message";
    private static final int WINDOW = 10;
    private static final int FIXED_RATE = 1000;
    private static final int MESSAGES_PER_ACK = 50;
    private static final int LONG_WARM_UP_SECONDS = 20;
    private static final int WARM_UP_SECONDS = 5;

    private final int seconds;

    /** Connects the senders and recipients of one kind of traffic. */
    private interface Flows {
        List<ClosedLoopTrafficSource> open(LoadGenerator generator, XmppBenchmarkServer server) throws IOException;
    }

    MessageWorkloads(int seconds) {
        this.seconds = seconds;
    }

    List<XmppWorkload> all() {
        XmppWorkload.Load plain = saturated(clients(PLAIN, 0), LONG_WARM_UP_SECONDS);
        XmppWorkload.Load resumable = saturated(clients(PLAIN, MESSAGES_PER_ACK), LONG_WARM_UP_SECONDS);
        XmppWorkload.Load tls = saturated(clients(TLS, 0), WARM_UP_SECONDS);
        XmppWorkload.Load webSockets = saturated(clients(WEB_SOCKET, 0), WARM_UP_SECONDS);
        return List.of(
                new XmppWorkload(
                        "client to client, plain",
                        UNIT,
                        LONG_WARM_UP_SECONDS + seconds,
                        server -> true,
                        plain,
                        targets(8.5)),
                throughput("client to client, TLS", clients(TLS, 0), 10),
                new XmppWorkload(
                        "WebSocket to WebSocket",
                        UNIT,
                        2 * (WARM_UP_SECONDS + seconds),
                        XmppWorkload.ONE_NODE,
                        compared(webSockets, tls, "over TLS", atMost(ONE_NODE, 1.5))),
                new XmppWorkload(
                        "client to client, resumable sessions",
                        UNIT,
                        2 * (LONG_WARM_UP_SECONDS + seconds),
                        XmppWorkload.ONE_OR_THREE_NODES,
                        compared(resumable, plain, "without resumption", atMost(THREE_NODES, 2.2))),
                throughput("component to client, plain", MessageWorkloads::fromComponent, 7),
                throughput("client to component, plain", MessageWorkloads::toComponent, 7),
                throughput("component to component", MessageWorkloads::betweenComponents, 4.5),
                new XmppWorkload(
                        "client to client, plain, 1,000 messages/s",
                        UNIT,
                        WARM_UP_SECONDS + seconds,
                        XmppBenchmarkServer::takesAllTraffic,
                        this::fixedRate,
                        atMost(ONE_NODE, 60)));
    }

    private XmppWorkload throughput(String title, Flows flows, double targetMicros) {
        XmppWorkload.Load load = saturated(flows, WARM_UP_SECONDS);
        return new XmppWorkload(
                title,
                UNIT,
                WARM_UP_SECONDS + seconds,
                XmppBenchmarkServer::takesAllTraffic,
                load,
                targets(targetMicros));
    }

    private static PerformanceTarget[] targets(double micros) {
        return new PerformanceTarget[] {atMost(ONE_NODE, micros), ofBest(TWO_NODES, 2.2, ONE_NODE)};
    }

    private XmppWorkload.Load saturated(Flows flows, int warmUpSeconds) {
        return (generator, server) -> {
            TrafficDriver driver = new TrafficDriver(generator, server.processes());
            driver.add(flows.open(generator, server), WINDOW);
            driver.saturate(FLOWS * WINDOW);
            generator.pause(Duration.ofSeconds(warmUpSeconds));
            JitWarmUp.await(generator, server.processes());
            TrafficMeasurement measured = driver.measure(seconds);
            driver.drain();
            return new Sample(measured.microsPerMessage(), measured.describe());
        };
    }

    /** Adds the cost of a load relative to a reference, which is measured immediately before. */
    private static XmppWorkload.Load compared(
            XmppWorkload.Load load, XmppWorkload.Load reference, String difference, PerformanceTarget target) {
        return (generator, server) -> {
            double before = reference.measure(generator, server).value();
            generator.endSessions();
            Sample sample = load.measure(generator, server);
            String unit = "CPU relative to the same workload " + difference;
            String note = Results.number(before) + " µs " + difference;
            return new Sample(
                    sample.value(),
                    sample.note(),
                    new SecondaryResult(unit, sample.value() / before, note, List.of(target)));
        };
    }

    private Sample fixedRate(LoadGenerator generator, XmppBenchmarkServer server) throws IOException {
        TrafficDriver driver = new TrafficDriver(generator, server.processes());
        driver.add(clients(PLAIN, 0).open(generator, server), FIXED_RATE);
        driver.paceEvenly(FIXED_RATE);
        generator.pause(Duration.ofSeconds(WARM_UP_SECONDS));
        TrafficMeasurement measured = driver.measure(seconds);
        driver.drain();
        return new Sample(
                measured.microsPerMessage(),
                String.format(Locale.ROOT, "p50 %.2f ms, p99 %.2f ms", measured.medianMillis(), measured.p99Millis()),
                new SecondaryResult("p99 ms", measured.p99Millis(), List.of(atMost(ONE_NODE, 1))));
    }

    private static Flows clients(ClientTransport transport, int stanzasPerAck) {
        return (generator, server) -> {
            List<ClientEndpoint> nodes = ClientEndpoint.of(server, transport);
            return pairs(
                    generator,
                    nodes.get(0).withStanzasPerAck(stanzasPerAck),
                    nodes.get(nodes.size() - 1).withStanzasPerAck(stanzasPerAck));
        };
    }

    /** Logs in a sender and a recipient for each flow. */
    static List<ClosedLoopTrafficSource> pairs(LoadGenerator generator, ClientEndpoint from, ClientEndpoint to)
            throws IOException {
        List<ResumableClient> senders = generator.login(List.of(from), FLOWS);
        List<ResumableClient> recipients = generator.login(List.of(to), FLOWS);
        return flows(
                generator,
                i -> track(generator, recipients.get(i)::onStanza)
                        .addSender(chat(senders.get(i), recipients.get(i).jid())));
    }

    private static List<ClosedLoopTrafficSource> fromComponent(LoadGenerator generator, XmppBenchmarkServer server)
            throws IOException {
        List<ClientEndpoint> nodes = ClientEndpoint.unmanaged(server, PLAIN);
        List<ResumableClient> recipients = generator.login(List.of(nodes.get(nodes.size() - 1)), FLOWS);
        FocusComponent sender = FocusComponent.connect(generator, server, 1, server.components());
        return flows(
                generator,
                i -> track(generator, recipients.get(i)::onStanza)
                        .addSender(chat(sender, recipients.get(i).jid())));
    }

    private static List<ClosedLoopTrafficSource> toComponent(LoadGenerator generator, XmppBenchmarkServer server)
            throws IOException {
        List<ResumableClient> senders =
                generator.login(ClientEndpoint.unmanaged(server, PLAIN).subList(0, 1), FLOWS);
        FocusComponent recipient = FocusComponent.connect(generator, server, 1, server.otherComponents());
        MessageTracker tracker = generator.call(() -> track(generator, recipient::onStanza));
        return flows(generator, i -> tracker.addSender(chat(senders.get(i), recipient.jid())));
    }

    private static List<ClosedLoopTrafficSource> betweenComponents(LoadGenerator generator, XmppBenchmarkServer server)
            throws IOException {
        FocusComponent sender = FocusComponent.connect(generator, server, 1, server.components());
        FocusComponent recipient = FocusComponent.connect(generator, server, 2, server.otherComponents());
        MessageTracker tracker = generator.call(() -> track(generator, recipient::onStanza));
        return flows(generator, i -> tracker.addSender(chat(sender, recipient.jid())));
    }

    private static List<ClosedLoopTrafficSource> flows(
            LoadGenerator generator, IntFunction<ClosedLoopTrafficSource> flow) throws IOException {
        return generator.call(() -> IntStream.range(0, FLOWS).mapToObj(flow).toList());
    }

    /** Returns a tracker for one recipient, given the method that sets its stanza handler. */
    private static MessageTracker track(LoadGenerator generator, Consumer<Consumer<String>> onStanza) {
        MessageTracker tracker = new MessageTracker(1, generator::fail);
        onStanza.accept(tracker.recipient(0));
        return tracker;
    }

    static LongConsumer chat(ResumableClient sender, String to) {
        return number -> sender.send(OneToOneChatTraffic.message(to, "chat", number));
    }

    private static LongConsumer chat(FocusComponent sender, String to) {
        return number -> sender.sendClientStanza(OneToOneChatTraffic.message(to, "chat", number));
    }
}
