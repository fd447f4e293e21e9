package org.trestle.deploy.bench.archive;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.client.XmlTextSearch;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Measures chat at saturation while the server stores each message in the archives of its sender and its recipient. */
final class ArchivedChatWorkload implements Workload<XmppBenchmarkServer> {
    private static final double ONE_NODE_TARGET = 0.25;
    private static final double THREE_NODES_TARGET = 0.75;
    private static final int VERIFIED_ARCHIVES = 50;

    private final int clients;
    private final int seconds;
    private final int warmUpSeconds;

    ArchivedChatWorkload(int clients, int seconds, int warmUpSeconds) {
        this.clients = clients;
        this.seconds = seconds;
        this.warmUpSeconds = warmUpSeconds;
    }

    @Override
    public String title() {
        return String.format(Locale.ROOT, "Archived chat of %,d clients", clients);
    }

    @Override
    public String unit() {
        return "CPU µs/message";
    }

    @Override
    public boolean appliesTo(XmppBenchmarkServer server) {
        return server.settings().archives() == ServerSettings.Archives.DEFAULT_STORE;
    }

    @Override
    public int seconds() {
        return seconds + warmUpSeconds / 2 + 10;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(
                ArchiveBench.relativeToPeers(TrestleXmppServer.ONE_NODE, ONE_NODE_TARGET),
                ArchiveBench.relativeToPeers(TrestleXmppServer.THREE_NODES, THREE_NODES_TARGET));
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            List<ResumableClient> senders = generator.login(ClientEndpoint.tcp(server), clients);
            List<OneToOneChatTraffic> chats = OneToOneChatTraffic.ring(generator, senders);
            TrafficDriver driver = new TrafficDriver(generator, server.processes());
            driver.add(chats);
            TrafficMeasurement measured = driver.measureSaturated(clients, server.warmUp(warmUpSeconds), seconds);
            generator.forEach(
                    Math.min(clients, VERIFIED_ARCHIVES),
                    1,
                    i -> verifyArchive(generator, senders.get(i), chats.get(i).sent()),
                    "the archives");
            return new Sample(measured.microsPerMessage(), measured.describe());
        }
    }

    /** Verifies that the newest page of the client's archive has the last message that the client sent. */
    private static CompletableFuture<Void> verifyArchive(
            LoadGenerator generator, ResumableClient client, long lastSent) {
        CompletableFuture<Void> verified = new CompletableFuture<>();
        AtomicBoolean found = new AtomicBoolean();
        client.onStanza(stanza -> {
            if (!stanza.startsWith("<iq")) {
                String archived = stanza.substring(stanza.lastIndexOf("<message"));
                if (XmlTextSearch.sequence(archived) == lastSent
                        && XmlTextSearch.attribute(archived, "from").equals(client.jid())) {
                    found.set(true);
                }
            } else if (found.get()) {
                verified.complete(null);
            } else {
                generator.fail("the archive of " + client.bareJid() + " lacks message " + lastSent);
            }
        });
        client.send(ArchivePageRequester.query(null));
        return verified;
    }
}
