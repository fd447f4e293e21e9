package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;

/**
 * Clients that try once to log in, and then end their streams. The fields are confined to the generator's event loop until
 * {@link #run} returns.
 */
final class LoginFlood {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    /** The most attempts that are in progress. Further ones are delayed, which lowers the reported rate. */
    private static final int MAX_OPEN = 14_000;
    /** The most attempts that start before the open connections are served again. */
    private static final int MAX_BURST = 200;

    final List<Long> loginNanos = new ArrayList<>();
    /** The durations of the attempts whose error told the client to retry later. */
    final List<Long> refusalNanos = new ArrayList<>();
    /** The other errors, including connections that were closed without one. */
    final List<String> failures = new ArrayList<>();

    long arrivals;
    long timeouts;
    /** The logins that completed while clients were still arriving. */
    long completedInTime;

    private final LoadGenerator generator;
    private final ClientEndpoint node;
    /** The start time of each attempt in progress, oldest first. */
    private final Map<ResumableClient, Long> open = new LinkedHashMap<>();

    private final long start = System.nanoTime();
    private final long end;

    LoginFlood(LoadGenerator generator, ClientEndpoint node, Duration duration) {
        this.generator = generator;
        this.node = node;
        this.end = start + duration.toNanos();
    }

    /** Keeps this many logins in progress. */
    LoginFlood closedLoop(int concurrency) throws IOException {
        return run(() -> concurrency - open.size());
    }

    /** Starts logins at this rate, regardless of how the server answers. */
    LoginFlood openLoop(double perSecond) throws IOException {
        return run(() -> (long) ((System.nanoTime() - start) / 1e9 * perSecond) - arrivals);
    }

    private LoginFlood run(LongSupplier due) throws IOException {
        generator.run(() -> tick(due));
        generator.pause(Duration.ofNanos(end - start));
        generator.awaitCondition(open::isEmpty, "the end of the logins");
        return this;
    }

    private void tick(LongSupplier due) {
        long now = System.nanoTime();
        while (!open.isEmpty() && now - open.values().iterator().next() > TIMEOUT_NANOS) {
            ResumableClient late = open.keySet().iterator().next();
            open.remove(late);
            timeouts++;
            late.abortAttempt();
        }
        for (long i = Math.min(due.getAsLong(), MAX_BURST); i > 0 && now < end && open.size() < MAX_OPEN; i--) {
            ResumableClient client = generator.newClient(node, false);
            arrivals++;
            open.put(client, System.nanoTime());
            var _ = client.connect(1).whenComplete((established, failure) -> ended(client, failure));
        }
        if (now < end || !open.isEmpty()) {
            generator.schedule(() -> tick(due), TICK_NANOS);
        }
    }

    private void ended(ResumableClient client, @Nullable Throwable failure) {
        long now = System.nanoTime();
        Long started = open.remove(client);
        client.endSession();
        if (started == null) {
            return;
        }
        String reason = String.valueOf(failure);
        if (failure == null) {
            completedInTime += now < end ? 1 : 0;
            loginNanos.add(now - started);
        } else if (reason.contains("<resource-constraint") || reason.contains("<temporary-auth-failure")) {
            refusalNanos.add(now - started);
        } else {
            failures.add(reason);
        }
    }
}
