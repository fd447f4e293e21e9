package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.RepeatedWorkload;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.CpuTimeSample;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.XmlTextSearch;
import org.trestle.deploy.bench.server.RosterBenchmarkAccounts;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** An office in the morning: every user logs in, fetches the roster and becomes available, until all see their colleagues. */
final class OfficeWorkload implements RepeatedWorkload<XmppBenchmarkServer> {
    private static final double TARGET = 0.2;
    private static final int PARALLEL_ARRIVALS = 20;

    /** The office arrives again and again during the warm-up. Each time counts as this long. */
    private static final Duration WARM_UP_ROUND = Duration.ofSeconds(10);

    private static final String PRESENCE = "<presence xmlns='jabber:client'><status>In the office until five</status>"
            + "<priority>0</priority><x xmlns='vcard-temp:x:update'><photo/></x></presence>";

    private final ConferenceOptions options;

    OfficeWorkload(ConferenceOptions options) {
        this.options = options;
    }

    @Override
    public String title() {
        return "An office arrives";
    }

    @Override
    public String unit() {
        return ResultUnits.ARRIVAL;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return ConferenceBench.relativeToPeers(TARGET);
    }

    /** A user, who collects the addresses of those who are available. Confined to the generator's event loop. */
    private static final class User {
        private final ResumableClient client;
        private final Set<String> available = new HashSet<>();

        User(ResumableClient client) {
            this.client = client;
        }

        CompletableFuture<Void> arrive() {
            CompletableFuture<Void> arrived = new CompletableFuture<>();
            client.onStanza(stanza -> {
                if (stanza.startsWith("<iq") && stanza.contains("jabber:iq:roster")) {
                    client.send(PRESENCE);
                } else if (stanza.startsWith("<presence")
                        && XmlTextSearch.attribute(stanza, "type").isEmpty()) {
                    available.add(XmlTextSearch.attribute(stanza, "from"));
                    arrived.complete(null);
                }
            });
            client.send(RosterBenchmarkAccounts.ROSTER);
            return arrived;
        }
    }

    @Override
    public Series begin(XmppBenchmarkServer server) throws IOException {
        for (long rounds = server.warmUp(options.warmUpSeconds()).dividedBy(WARM_UP_ROUND); rounds > 0; rounds--) {
            arriveAndLeave(server);
        }
        return () -> arriveAndLeave(server);
    }

    private static Sample arriveAndLeave(XmppBenchmarkServer server) throws IOException {
        int count = server.settings().users();
        int department = server.settings().department();
        try (LoadGenerator generator = new LoadGenerator()) {
            CpuTimeSample before = CpuTimeSample.take(server.processes());
            List<User> users = generator.login(ClientEndpoint.tcp(server), count).stream()
                    .map(User::new)
                    .toList();
            generator.forEach(count, PARALLEL_ARRIVALS, i -> users.get(i).arrive(), "the arrivals");
            generator.awaitCondition(
                    () -> users.stream().allMatch(user -> user.available.size() == department),
                    "the presence of all colleagues");
            CpuTimeSample used = CpuTimeSample.take(server.processes()).since(before);
            generator.endSessions();
            awaitIdle(generator, server);
            return new Sample(
                    used.serverMicros() / 1000.0 / count,
                    String.format(Locale.ROOT, "%.1f s; %s", used.seconds(), used.describe()));
        }
    }

    /** Waits until the server has finished with the departures, so that they do not count for the next sample. */
    private static void awaitIdle(LoadGenerator generator, XmppBenchmarkServer server) throws IOException {
        for (int seconds = 0; seconds < 60; seconds++) {
            CpuTimeSample before = CpuTimeSample.take(server.processes());
            generator.pause(Duration.ofSeconds(1));
            CpuTimeSample used = CpuTimeSample.take(server.processes()).since(before);
            if (used.serverMicros() - used.compilerMicros() < used.clockMicros() / 4) {
                return;
            }
        }
        throw new IOException("the server is still busy a minute after the last user has left");
    }
}
