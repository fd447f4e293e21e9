package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.DelayHistogram;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Measures messages at maximum throughput, with 50 flows that each have ten messages in flight. */
final class ThroughputWorkload implements Workload<XmppBenchmarkServer> {
    static final int PAIRS = 50;
    private static final int WINDOW = 10;

    /** The number of messages between acknowledgements. */
    private static final int MESSAGES_PER_ACK = 50;

    private static final double OF_TWO_NODES = 2.2;
    static final String BODY = "x".repeat(64);

    /** Enables a resumable session (XEP-0198 3). */
    static final String ENABLE = "<enable xmlns='urn:xmpp:sm:3' resume='true'/>";

    /** The types of sender and receiver. */
    enum Kind {
        CLIENTS("client to client, plain", 8.5),
        RESUMABLE("client to client, resumable sessions", 8.5),
        SECURED_CLIENTS("client to client, TLS", 10),
        WEB_SOCKETS("WebSocket to WebSocket", 15),
        COMPONENT_TO_CLIENTS("component to client, plain", 7),
        CLIENTS_TO_COMPONENT("client to component, plain", 7),
        COMPONENTS("component to component", 4.5);

        private final String title;
        private final double target;

        Kind(String title, double target) {
            this.title = title;
            this.target = target;
        }

        String title() {
            return title;
        }
    }

    /** The durations of the warm-up and the measurement. */
    record Seconds(int warm, int measured) {
        int all() {
            return warm + measured + 1;
        }
    }

    private final Kind kind;
    private final Seconds seconds;

    ThroughputWorkload(Kind kind, Seconds seconds) {
        this.kind = kind;
        this.seconds = seconds;
    }

    @Override
    public String title() {
        return kind.title;
    }

    @Override
    public String unit() {
        return "CPU µs/message";
    }

    @Override
    public int seconds() {
        return seconds.all();
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return server.takesAllTraffic() || kind == Kind.CLIENTS || kind == Kind.RESUMABLE;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(
                PerformanceTarget.atMost(TrestleXmppServer.ONE_NODE, kind.target),
                PerformanceTarget.ofBest(TrestleXmppServer.TWO_NODES, OF_TWO_NODES, TrestleXmppServer.ONE_NODE));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (XmppLoadGenerator load = new XmppLoadGenerator()) {
            List<WindowedMessageSender> flows = flows(load, server);
            on(load, () -> flows.forEach(WindowedMessageSender::open));
            after(load, seconds.warm());
            JitWarmUp.await(load, server.processes());
            long before = on(load, flows);
            ResourceUsage start = ResourceUsage.of(server.processes());
            long from = System.nanoTime();
            after(load, seconds.measured());
            long messages = on(load, flows) - before;
            long micros = ResourceUsage.of(server.processes()).cpuMicros() - start.cpuMicros();
            double rate = messages / ((System.nanoTime() - from) / 1e9);
            on(load, () -> flows.forEach(WindowedMessageSender::stop));
            awaitDelivery(load, flows);
            on(load, () -> flows.forEach(WindowedMessageSender::release));
            if (messages == 0) {
                throw new IOException("no message arrived");
            }
            return new Sample((double) micros / messages, String.format(Locale.ROOT, "%,.0f messages/s", rate));
        }
    }

    private List<WindowedMessageSender> flows(XmppLoadGenerator load, XmppBenchmarkServer server) throws IOException {
        return switch (kind) {
            case CLIENTS -> pairs(load, server, ClientTransport.PLAIN, null);
            case RESUMABLE -> resumable(load, server);
            case SECURED_CLIENTS -> pairs(load, server, ClientTransport.TLS, null);
            case WEB_SOCKETS -> pairs(load, server, ClientTransport.WEB_SOCKET, null);
            case COMPONENT_TO_CLIENTS -> fromComponent(load, server);
            case CLIENTS_TO_COMPONENT -> toComponent(load, server);
            case COMPONENTS -> betweenComponents(load, server);
        };
    }

    /** Connects 50 pairs of clients, each with one sender and one receiver. */
    static List<WindowedMessageSender> pairs(
            XmppLoadGenerator load,
            XmppBenchmarkServer server,
            ClientTransport transport,
            @org.jspecify.annotations.Nullable DelayHistogram latencies)
            throws IOException {
        List<WindowedMessageSender> flows = new ArrayList<>();
        for (int i = 0; i < PAIRS; i++) {
            LoadGeneratorConnection sender = load.client(transport.to(server), transport, i, "s");
            LoadGeneratorConnection receiver = load.client(transport.toOther(server), transport, PAIRS + i, "r");
            WindowedMessageSender flow = new WindowedMessageSender(
                    sender, message("", user(PAIRS + i, "r")), latencies == null ? WINDOW : 4096, latencies);
            receiver.count(flow::arrived);
            flows.add(flow);
        }
        return flows;
    }

    /** Like {@link #pairs}, with stream management: receivers send acknowledgements, and senders request them. */
    private static List<WindowedMessageSender> resumable(XmppLoadGenerator load, XmppBenchmarkServer server)
            throws IOException {
        List<WindowedMessageSender> flows = new ArrayList<>();
        for (int i = 0; i < PAIRS; i++) {
            LoadGeneratorConnection sender = load.client(server.clients(), ClientTransport.PLAIN, i, "s");
            LoadGeneratorConnection receiver =
                    load.client(server.otherClients(), ClientTransport.PLAIN, PAIRS + i, "r");
            for (LoadGeneratorConnection stream : List.of(sender, receiver)) {
                stream.request(ENABLE, "<enabled");
                stream.request("", ">");
            }
            WindowedMessageSender flow =
                    new WindowedMessageSender(sender, message("", user(PAIRS + i, "r")), WINDOW, null);
            receiver.count(messages -> {
                long before = flow.received();
                flow.arrived(messages);
                if (before / MESSAGES_PER_ACK != flow.received() / MESSAGES_PER_ACK) {
                    receiver.write("<a xmlns='urn:xmpp:sm:3' h='" + flow.received() + "'/>");
                    sender.write("<r xmlns='urn:xmpp:sm:3'/>");
                }
            });
            flows.add(flow);
        }
        return flows;
    }

    private static List<WindowedMessageSender> fromComponent(XmppLoadGenerator load, XmppBenchmarkServer server)
            throws IOException {
        LoadGeneratorConnection component = load.component(server, server.components(), 1);
        List<WindowedMessageSender> flows = new ArrayList<>();
        for (int i = 0; i < PAIRS; i++) {
            LoadGeneratorConnection receiver = load.client(server.otherClients(), ClientTransport.PLAIN, i, "r");
            WindowedMessageSender flow = new WindowedMessageSender(
                    component, message("a@" + server.component(1), user(i, "r")), WINDOW, null);
            receiver.count(flow::arrived);
            flows.add(flow);
        }
        return flows;
    }

    private static List<WindowedMessageSender> toComponent(XmppLoadGenerator load, XmppBenchmarkServer server)
            throws IOException {
        LoadGeneratorConnection component = load.component(server, server.otherComponents(), 1);
        List<WindowedMessageSender> flows = new ArrayList<>();
        for (int i = 0; i < PAIRS; i++) {
            LoadGeneratorConnection sender = load.client(server.clients(), ClientTransport.PLAIN, i, "s");
            flows.add(new WindowedMessageSender(sender, message("", "a@" + server.component(1)), WINDOW, null));
        }
        int[] next = {0};
        component.count(messages -> {
            // Credit the arrivals to the flows round-robin, because the receiver only counts messages and does not
            // parse their senders.
            for (int i = 0; i < messages; i++) {
                flows.get(next[0]++ % flows.size()).arrived(1);
            }
        });
        return flows;
    }

    private static List<WindowedMessageSender> betweenComponents(XmppLoadGenerator load, XmppBenchmarkServer server)
            throws IOException {
        LoadGeneratorConnection from = load.component(server, server.components(), 1);
        LoadGeneratorConnection to = load.component(server, server.otherComponents(), 2);
        WindowedMessageSender flow = new WindowedMessageSender(
                from, message("a@" + server.component(1), "b@" + server.component(2)), PAIRS * WINDOW, null);
        to.count(flow::arrived);
        return List.of(flow);
    }

    static String user(int number, String resource) {
        return "u" + number + "@" + XmppBenchmarkServer.DOMAIN + "/" + resource;
    }

    static String message(String from, String to) {
        return "<message" + (from.isEmpty() ? "" : " from='" + from + "'") + " to='" + to
                + "' type='chat' id='m1'><body>" + BODY + "</body></message>";
    }

    static void on(XmppLoadGenerator load, Runnable task) throws IOException {
        LoadGeneratorConnection.await(
                CompletableFuture.runAsync(task, load.group().next()), "the load");
    }

    static long on(XmppLoadGenerator load, List<WindowedMessageSender> flows) throws IOException {
        return LoadGeneratorConnection.await(
                CompletableFuture.supplyAsync(
                        () -> flows.stream()
                                .mapToLong(WindowedMessageSender::received)
                                .sum(),
                        load.group().next()),
                "the load");
    }

    /** Waits for the given time while the load continues. */
    static void after(XmppLoadGenerator load, int seconds) throws IOException {
        CompletableFuture<Void> over = new CompletableFuture<>();
        load.group().next().schedule(() -> over.complete(null), seconds, TimeUnit.SECONDS);
        LoadGeneratorConnection.await(over, "the load", seconds + LoadGeneratorConnection.TIMEOUT_SECONDS);
    }

    /** Waits until all sent messages have arrived. Throws if any were lost or duplicated. */
    static void awaitDelivery(XmppLoadGenerator load, List<WindowedMessageSender> flows) throws IOException {
        long sent = 0;
        long received = 0;
        for (int seconds = 0; seconds < 10; seconds++) {
            sent = LoadGeneratorConnection.await(
                    CompletableFuture.supplyAsync(
                            () -> flows.stream()
                                    .mapToLong(WindowedMessageSender::sent)
                                    .sum(),
                            load.group().next()),
                    "the load");
            received = on(load, flows);
            if (sent == received) {
                return;
            }
            after(load, 1);
        }
        throw new IOException("sent " + sent + " messages, received " + received);
    }
}
