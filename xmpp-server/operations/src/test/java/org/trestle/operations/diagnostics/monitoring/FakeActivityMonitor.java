package org.trestle.operations.diagnostics.monitoring;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.logs.LogBuffer;
import org.trestle.runtime.logs.LogLine;

/** Provides the activity monitor of a node with some recorded activity and a stopped clock. */
public final class FakeActivityMonitor implements Timers {
    Instant now = Instant.parse("2026-11-21T15:30:00Z");
    final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    final ActivityMonitor watch;

    FakeActivityMonitor(Cluster cluster, CallBridgeNodeLocator bridges) {
        watch = new ActivityMonitor(cluster, this, new MeterReader(registry), bridges, new LogBuffer());
    }

    /** Returns a monitor after an hour with ten logins and one refusal. */
    public static ActivityMonitor of(Cluster cluster, CallBridgeNodeLocator bridges) {
        FakeActivityMonitor node = new FakeActivityMonitor(cluster, bridges);
        node.count(0);
        node.watch.sample();
        node.now = node.now.plusSeconds(10);
        node.count(10);
        node.watch.sample();
        node.now = node.now.plusSeconds(10);
        node.registry.gauge("xmpp.sessions", 10);
        node.registry.gauge("xmpp.sessions.guests", 3);
        node.watch.logBuffer.add(new LogLine(node.now, "warn", "refused", "user=\"<b>eve</b>\" is unknown\u202e"));
        return node.watch;
    }

    /** Adds a line to the log. */
    public static void log(ActivityMonitor watch, String message) {
        watch.logBuffer.add(new LogLine(Instant.parse("2026-11-21T15:30:30Z"), "info", "Test", message));
    }

    /** Records this many logins, ten stanzas per login, and one refusal per ten logins. */
    void count(int logins) {
        stream("authenticated", logins);
        stream("stanza-received", 10 * logins);
        stream("authentication-failed", logins / 10);
        registry.counter("turn.refused", "cause", "unknown-user").increment(logins / 10);
        registry.counter("turn.refused", "cause", "challenge").increment(logins);
        registry.counter("turn.bytes-to-peer").increment(100 * logins);
    }

    private void stream(String event, int times) {
        registry.counter("xmpp.stream", "kind", "client", "port", "5222", "event", event)
                .increment(times);
    }

    @Override
    public long nanos() {
        return now.toEpochMilli() * 1_000_000;
    }

    @Override
    public Instant now() {
        return now;
    }

    /** Scheduled tasks never run. */
    @Override
    public Timer after(Duration delay, Runnable task) {
        return () -> {};
    }
}
