package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.RepeatedWorkload;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.client.ArrivingUser;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.CpuTimeSample;
import org.trestle.deploy.bench.client.LoadGenerator;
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
            List<ArrivingUser> users = generator.login(ClientEndpoint.tcp(server), count).stream()
                    .map(ArrivingUser::new)
                    .toList();
            generator.forEach(count, PARALLEL_ARRIVALS, i -> users.get(i).arrive(PRESENCE), "the arrivals");
            generator.awaitCondition(
                    () -> users.stream().allMatch(user -> user.available() == department),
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
