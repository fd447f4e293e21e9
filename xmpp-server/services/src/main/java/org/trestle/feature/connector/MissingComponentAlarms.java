package org.trestle.feature.connector;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.task.ClusterTask;

/**
 * Names each call bridge or gateway that was connected and is missing, in an alarm and a metric. The cluster records which
 * ones have been connected, so that a restart of the nodes does not clear the alarm. Thread-safe.
 */
public final class MissingComponentAlarms implements AlarmTracker.Source, AutoCloseable {
    static final String TYPE = "xmppComponentMissing";

    /** Has an empty row for the name of each configured component that has been connected. */
    static final String TABLE = "components.seen";

    /** The time that a component has for a restart, or to connect after this node has begun to serve. */
    private static final Duration GRACE = Duration.ofSeconds(30);

    private static final Duration RECORD_INTERVAL = Duration.ofSeconds(1);

    private final Object lock = new Object();
    private final Cluster cluster;
    private final CallBridges callBridges;
    private final Supplier<List<String>> domains;
    private final Timers timers;
    private final MultiGauge gauge;
    private final ClusterTask recorder;
    private final Map<String, Long> absentSinceNanos = new HashMap<>();
    private final Map<String, String> latestAddresses = new HashMap<>();
    private Map<Tags, Boolean> published = Map.of();

    /** @param domains the domains under which components may connect */
    public MissingComponentAlarms(
            Cluster cluster,
            CallBridges callBridges,
            Supplier<List<String>> domains,
            Timers timers,
            MeterRegistry registry) {
        this.cluster = cluster;
        this.callBridges = callBridges;
        this.domains = domains;
        this.timers = timers;
        gauge = MultiGauge.builder("xmpp.component.missing").register(registry);
        recorder = new ClusterTask(
                cluster,
                timers,
                new BackgroundTaskHealth("record-components", registry),
                () -> !outdatedNames().isEmpty(),
                this::record);
        recorder.repeatEvery(RECORD_INTERVAL);
    }

    private boolean isConnected(String name) {
        return connectedAddress(name).isPresent();
    }

    private Optional<String> connectedAddress(String name) {
        return ComponentAddresses.all(name, domains.get()).stream()
                .filter(address -> cluster.directory().active(address) != null)
                .findFirst();
    }

    private boolean wasConnected(String name) {
        return cluster.tables().get(TABLE, name) != null;
    }

    /** Returns the components that have connected for the first time, or have been removed. */
    private List<String> outdatedNames() {
        if (!cluster.serving()) {
            return List.of();
        }
        Set<String> configured = Set.copyOf(callBridges.componentNames());
        return Stream.concat(
                        configured.stream().filter(name -> !wasConnected(name) && isConnected(name)),
                        cluster.tables().rows(TABLE).stream().map(Row::key).filter(name -> !configured.contains(name)))
                .toList();
    }

    private CompletionStage<Boolean> record() {
        List<String> names = outdatedNames();
        if (names.isEmpty()) {
            return CompletableFuture.completedFuture(false);
        }
        String name = names.get(0);
        Change.Builder change = callBridges.componentNames().contains(name)
                ? Change.of().put(TABLE, name, new byte[0])
                : Change.of().delete(TABLE, name);
        return cluster.tables().commit(change.build()).thenApply(outcome -> outcome.applied() && names.size() > 1);
    }

    @Override
    public List<Alarm> now() {
        synchronized (lock) {
            long now = timers.nanos();
            List<String> expected = callBridges.componentNames().stream()
                    .filter(this::wasConnected)
                    .toList();
            // Without a quorum the directory is stale, and another alarm reports the cause.
            Set<String> absent = expected.stream()
                    .filter(name -> cluster.serving() && !isConnected(name))
                    .collect(Collectors.toSet());
            absentSinceNanos.keySet().retainAll(absent);
            absent.forEach(name -> absentSinceNanos.putIfAbsent(name, now));
            Map<String, Boolean> missing = new TreeMap<>();
            expected.forEach(
                    name -> missing.put(name, now - absentSinceNanos.getOrDefault(name, now) >= GRACE.toNanos()));
            publish(missing);
            return missing.entrySet().stream()
                    .filter(Map.Entry::getValue)
                    .map(entry -> alarm(entry.getKey()))
                    .toList();
        }
    }

    /** Replaces the series only after a change, because a concurrent scrape could miss them. */
    private void publish(Map<String, Boolean> missing) {
        latestAddresses.keySet().retainAll(missing.keySet());
        Map<Tags, Boolean> series = new HashMap<>();
        missing.forEach((name, isMissing) -> series.put(Tags.of("name", name, "bridge", addressOf(name)), isMissing));
        if (!series.equals(published)) {
            published = series;
            gauge.register(
                    series.entrySet().stream()
                            .map(entry -> MultiGauge.Row.of(entry.getKey(), entry.getValue() ? 1 : 0))
                            .toList(),
                    true);
        }
    }

    /** Returns the label by which the other metrics know a component: the address that it used last, or else its first. */
    private String addressOf(String name) {
        connectedAddress(name).ifPresent(address -> latestAddresses.put(name, address));
        return latestAddresses.getOrDefault(
                name,
                ComponentAddresses.all(name, domains.get()).stream().findFirst().orElse(name));
    }

    private Alarm alarm(String name) {
        boolean isGateway = callBridges.gateways().exists(name);
        return new Alarm(
                TYPE,
                name,
                "error",
                (isGateway ? "the component " : "the call bridge ") + name
                        + " was connected, but has had no connection for at least " + GRACE.toSeconds() + " s",
                "check its program, host and connector; if it is retired, run \"xmpp "
                        + (isGateway ? "component" : "callbridge") + " del " + name + "\"");
    }

    @Override
    public void close() {
        recorder.close();
    }
}
