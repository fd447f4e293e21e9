package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.CpuTimeSample;
import org.trestle.deploy.bench.client.DeliveryOrderVerifier;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.server.EjabberdCluster;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * Kills a node that has many sessions, and measures the time until all of them have resumed on the other nodes. The
 * other servers do not replicate sessions, so their result is the time to log in the same number of clients.
 */
public final class ReconnectStormWorkload implements Workload<XmppBenchmarkServer> {
    private static final int PROBE_REQUESTS_PER_SECOND = 25;
    private static final double TARGET = 0.7;
    private static final int SENDERS = 20;
    private static final int MESSAGES_PER_SESSION = 3;

    private final int sessions;
    private final boolean fast;
    private final boolean hasProbe;

    /** @param fast whether the clients use SASL2 and FAST, which only Trestle has among the measured servers */
    public ReconnectStormWorkload(int sessions, boolean fast) {
        this(sessions, fast, false);
    }

    /** @param hasProbe whether a {@link BridgeProbe} runs during the storm */
    ReconnectStormWorkload(int sessions, boolean fast, boolean hasProbe) {
        this.hasProbe = hasProbe;
        this.fast = fast;
        this.sessions = sessions;
    }

    @Override
    public String title() {
        return String.format(
                Locale.ROOT,
                "Reconnect storm of %,d sessions%s",
                sessions,
                fast ? " with FAST" : hasProbe ? " beside a bridge" : "");
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return !(fast || hasProbe) || server instanceof TrestleXmppServer;
    }

    /** The plain storm has killed a node. */
    @Override
    public boolean needsFreshServer() {
        return fast || hasProbe;
    }

    /** The nodes that survive the storm have never seen one, as is usual. */
    @Override
    public boolean needsFreshServer(XmppBenchmarkServer server) {
        return true;
    }

    @Override
    public String unit() {
        return ResultUnits.STORM;
    }

    @Override
    public int seconds() {
        return sessions / 200;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.ofBest(TrestleXmppServer.THREE_NODES, TARGET, EjabberdCluster.NAME));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            return server instanceof TrestleXmppServer cluster
                    ? failOver(generator, cluster)
                    : logIn(generator, server, ClientEndpoint.tcp(server));
        }
    }

    Sample logIn(LoadGenerator generator, XmppBenchmarkServer server, List<ClientEndpoint> nodes) throws IOException {
        int retriesBefore = generator.retries();
        CpuTimeSample before = CpuTimeSample.take(server.processes());
        generator.login(nodes, sessions);
        CpuTimeSample used = CpuTimeSample.take(server.processes()).since(before);
        return result("logged in", used, generator.retries() - retriesBefore);
    }

    Sample failOver(LoadGenerator generator, TrestleXmppServer cluster) throws IOException {
        List<ClientEndpoint> nodes = ClientEndpoint.tcp(cluster);
        List<ClientEndpoint> survivors = nodes.subList(1, nodes.size());
        List<ResumableClient> clients = generator.login(nodes.subList(0, 1), sessions, fast);
        List<ResumableClient> senders = generator.login(survivors, SENDERS);
        List<DeliveryOrderVerifier> deliveries = clients.stream()
                .map(client -> new DeliveryOrderVerifier(client.jid(), generator::fail))
                .toList();
        generator.run(() -> {
            for (int i = 0; i < sessions; i++) {
                clients.get(i).onStanza(deliveries.get(i)::accept);
            }
        });

        // Each client gets three messages: the first is delivered before the node is killed, the second is in flight at
        // that moment, and the third is sent afterwards.
        generator.run(() -> sendToAll(senders, clients, 1));
        awaitDeliveries(generator, deliveries, 1);
        if (!hasProbe) {
            return killAndResume(generator, cluster, clients, senders, deliveries);
        }
        try (BridgeProbe probe = new BridgeProbe(generator.clientCount(), PROBE_REQUESTS_PER_SECOND)) {
            probe.start(cluster);
            Sample storm = killAndResume(generator, cluster, clients, senders, deliveries);
            return new Sample(storm.value(), storm.note(), probe.finish(ResultUnits.BRIDGE_PROBE));
        }
    }

    private Sample killAndResume(
            LoadGenerator generator,
            TrestleXmppServer cluster,
            List<ResumableClient> clients,
            List<ResumableClient> senders,
            List<DeliveryOrderVerifier> deliveries)
            throws IOException {
        List<ClientEndpoint> nodes = ClientEndpoint.tcp(cluster);
        List<ClientEndpoint> survivors = nodes.subList(1, nodes.size());
        int ticketsBefore = generator.resumedHandshakes();
        generator.run(() -> {
            clients.forEach(ResumableClient::expectDisconnect);
            sendToAll(senders, clients, 2);
        });
        List<Long> processes = cluster.processes().subList(1, nodes.size());
        int retriesBefore = generator.retries();
        CpuTimeSample before = CpuTimeSample.take(processes);
        cluster.killFirstNode();
        generator.run(() -> sendToAll(senders, clients, MESSAGES_PER_SESSION));
        generator.forEach(
                sessions,
                LoadGenerator.PARALLEL_LOGINS,
                i -> clients.get(i).resumeAt(survivors.get(i % survivors.size())),
                "the resumptions");
        CpuTimeSample used = CpuTimeSample.take(processes).since(before);

        awaitDeliveries(generator, deliveries, MESSAGES_PER_SESSION);
        generator.awaitAcknowledgements();
        String outcome = String.format(
                Locale.ROOT,
                "resumed; all %,d messages arrived once and in order; %,d TLS tickets accepted",
                sessions * MESSAGES_PER_SESSION,
                generator.resumedHandshakes() - ticketsBefore);
        return result(outcome, used, generator.retries() - retriesBefore);
    }

    private static void sendToAll(List<ResumableClient> senders, List<ResumableClient> clients, int sequence) {
        for (int i = 0; i < clients.size(); i++) {
            senders.get(i % senders.size())
                    .send(OneToOneChatTraffic.message(clients.get(i).jid(), "chat", sequence));
        }
    }

    private static void awaitDeliveries(LoadGenerator generator, List<DeliveryOrderVerifier> deliveries, int messages)
            throws IOException {
        generator.awaitCondition(
                () -> deliveries.stream().allMatch(sequence -> sequence.received() == messages),
                "messages that were never delivered");
    }

    private Sample result(String outcome, CpuTimeSample used, int retries) {
        return new Sample(
                used.seconds(),
                String.format(
                        Locale.ROOT,
                        "%s; %,d retries; %.2f ms of CPU per session; %s",
                        outcome,
                        retries,
                        used.serverMicros() / 1000.0 / sessions,
                        used.describe()));
    }
}
