package org.trestle.xmpp.component;

import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.task.ClusterTask;

/**
 * Retires the old secret of a rotation when no program has used it for {@link #MAX_UNUSED}. That time counts from when this
 * cluster first saw the rotation, so an upgrade or a restore ends no secret. Thread-safe.
 */
public final class OldSecretExpiry implements AutoCloseable {
    /** Maps the name of a component to the start of its rotation and the last use of the old secret. */
    public static final String TABLE = ".old-secret-uses";

    public static final Duration MAX_UNUSED = Duration.ofDays(30);

    /** {@link OldSecretUsers} lists a program for a minute after it has left, so this interval misses no short connection. */
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    /** A use is recorded at most this often. */
    private static final Duration RECORD_INTERVAL = Duration.ofHours(1);

    /** The programs need time to reconnect to a cluster that was switched off. */
    private static final Duration MIN_UPTIME = Duration.ofMinutes(5);

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final Logger LOG = LoggerFactory.getLogger(OldSecretExpiry.class);

    private final Cluster cluster;
    private final CallBridges components;
    private final Timers timers;
    private final ClusterTask task;
    private final long startNanos;

    public OldSecretExpiry(Cluster cluster, CallBridges components, Timers timers, MeterRegistry metrics) {
        this.cluster = cluster;
        this.components = components;
        this.timers = timers;
        this.startNanos = timers.nanos();
        this.task = new ClusterTask(
                cluster, timers, new BackgroundTaskHealth("old-secret-expiry", metrics), this::hasWork, this::run);
    }

    public void start() {
        task.repeatEvery(INTERVAL);
    }

    /** Returns the old secrets of the call bridges and gateways, by name. */
    public Map<String, ComponentSecrets.Old> rotations() {
        Map<String, ComponentSecrets.Old> rotations = new TreeMap<>();
        // A null value adds no entry.
        components
                .list()
                .forEach(each -> rotations.compute(
                        each.name(), (name, none) -> each.secrets().old()));
        components
                .gateways()
                .list()
                .forEach(each -> rotations.compute(
                        each.name(), (name, none) -> each.secrets().old()));
        return rotations;
    }

    /** Returns when an old secret ends unless it is used again. */
    public Instant endOf(String name, ComponentSecrets.Old old) {
        Instant used = lastUse(name, old);
        return (used == null ? timers.confirmedNow() : used).plus(MAX_UNUSED);
    }

    private @Nullable Instant lastUse(String name, ComponentSecrets.Old old) {
        Row row = cluster.tables().get(TABLE, name);
        try {
            return row == null
                    ? null
                    : FORMAT.read(
                                    row.value(),
                                    in -> Map.of(
                                            Instant.ofEpochSecond(in.readLong()), Instant.ofEpochSecond(in.readLong())))
                            .get(old.since());
        } catch (UnreadableDataException unreadable) {
            return null;
        }
    }

    private boolean needsCheck(String name, ComponentSecrets.Old old) {
        Instant used = lastUse(name, old);
        return used == null
                || Duration.between(used, timers.confirmedNow()).abs().compareTo(RECORD_INTERVAL) >= 0;
    }

    private boolean hasWork() {
        return cluster.level() >= Cluster.LEVEL_AGREED_CALLS
                && (cluster.tables().size(TABLE) > 0 || !rotations().isEmpty());
    }

    private CompletionStage<Boolean> run() {
        Map<String, ComponentSecrets.Old> rotations = rotations();
        CompletionStage<?> steps = CompletableFuture.completedFuture(null);
        for (Row row : cluster.tables().rows(TABLE)) {
            if (!rotations.containsKey(row.key())) {
                steps = steps.thenCompose(done -> cluster.tables()
                        .commit(Change.of()
                                .delete(TABLE, row.key(), row.version())
                                .build()));
            }
        }
        for (Map.Entry<String, ComponentSecrets.Old> each : rotations.entrySet()) {
            if (needsCheck(each.getKey(), each.getValue())) {
                steps = steps.thenCompose(done -> OldSecretUsers.query(cluster, each.getKey(), each.getValue()))
                        .thenCompose(found -> update(each.getKey(), found));
            }
        }
        return steps.thenApply(done -> false);
    }

    private CompletionStage<?> update(String name, OldSecretUsers found) {
        ComponentSecrets.Old old = found.old();
        Instant now = timers.confirmedNow();
        Instant used = lastUse(name, old);
        if (used == null || used.isAfter(now) || !found.users().isEmpty()) {
            byte[] value = FORMAT.write(out -> {
                out.writeLong(old.since().getEpochSecond());
                out.writeLong(now.getEpochSecond());
            });
            return cluster.tables().commit(Change.of().put(TABLE, name, value).build());
        }
        ComponentSecrets secrets = components.secretsOf(name);
        if (secrets == null
                || !old.equals(secrets.old())
                || now.isBefore(used.plus(MAX_UNUSED))
                || !found.silentNodes().isEmpty()
                || timers.nanos() - startNanos < MIN_UPTIME.toNanos()) {
            return CompletableFuture.completedFuture(null);
        }
        return components
                .changeSecrets(name, secrets, ComponentSecrets.of(secrets.current()))
                .thenRun(() -> LOG.info("retired the old secret of {}, which was unused since {}", name, used));
    }

    @Override
    public void close() {
        task.close();
    }
}
