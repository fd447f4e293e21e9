package org.trestle.operations.backup.schedule;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.store.blob.S3Location;

/** Stores the {@link BackupSchedule} and the results of its backups in the replicated state. Thread-safe. */
public final class BackupScheduleStore {
    private static final String TABLE = "backup-schedule";
    private static final String SCHEDULE_KEY = "schedule";
    private static final String STATE_KEY = "state";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /**
     * What the scheduled backups have achieved.
     *
     * @param series the part of the backups' names that tells them from those of other clusters at the same destination
     * @param members the IDs of the members when the latest backup began
     * @param due when the next attempt is due
     * @param goodTime when the latest complete backup began; if there is none, when the schedule was first set
     * @param goodName the name of that backup, or empty
     * @param goodNode the name of the node that wrote it, or empty
     * @param problem why the latest attempt failed or is incomplete, or empty
     * @param version the version of the row
     */
    record State(
            String series,
            String members,
            Instant due,
            Instant goodTime,
            String goodName,
            String goodNode,
            String problem,
            long version) {

        State dueAt(Instant time, String newProblem) {
            return new State(series, members, time, goodTime, goodName, goodNode, newProblem, version);
        }

        State withGood(Instant time, String name, String node) {
            return new State(series, members, due, time, name, node, problem, version);
        }

        State withSeries(String newSeries, String newMembers) {
            return new State(newSeries, newMembers, due, goodTime, goodName, goodNode, problem, version);
        }

        private byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(series);
                out.writeUTF(members);
                out.writeLong(due.toEpochMilli());
                out.writeLong(goodTime.toEpochMilli());
                out.writeUTF(goodName);
                out.writeUTF(goodNode);
                out.writeUTF(problem);
            });
        }
    }

    private final Tables tables;

    public BackupScheduleStore(Tables tables) {
        this.tables = tables;
    }

    @Nullable
    BackupSchedule schedule() {
        Row row = tables.get(TABLE, SCHEDULE_KEY);
        return row == null ? null : FORMAT.read(row.value(), BackupSchedule::read);
    }

    /** Returns the state, or null if no backups are scheduled. */
    @Nullable
    State state() {
        Row row = tables.get(TABLE, STATE_KEY);
        return row == null
                ? null
                : FORMAT.read(
                        row.value(),
                        in -> new State(
                                in.readUTF(),
                                in.readUTF(),
                                Instant.ofEpochMilli(in.readLong()),
                                Instant.ofEpochMilli(in.readLong()),
                                in.readUTF(),
                                in.readUTF(),
                                in.readUTF(),
                                row.version()));
    }

    /** Sets the schedule, and makes a backup due at once. */
    CompletionStage<Tables.Outcome> save(BackupSchedule schedule, Instant now) {
        State previous = state();
        State state =
                previous == null ? new State("", "", now, now, "", "", "", Change.ABSENT) : previous.dueAt(now, "");
        BackupSchedule before = schedule();
        if (before != null && !before.destination().equals(schedule.destination())) {
            // The latest backup is not at the new destination, but its age still counts.
            state = state.withGood(state.goodTime(), "", "");
        }
        return tables.commit(Change.of()
                .put(TABLE, SCHEDULE_KEY, FORMAT.write(schedule::write))
                .put(TABLE, STATE_KEY, state.encode())
                .build());
    }

    /** Saves the state, unless it has changed since it was read. Completes with false in that case. */
    CompletionStage<Boolean> save(State state) {
        return tables.commit(Change.of()
                        .put(TABLE, STATE_KEY, state.encode(), state.version())
                        .build())
                .thenApply(Tables.Outcome::applied);
    }

    CompletionStage<Tables.Outcome> remove() {
        return tables.commit(
                Change.of().delete(TABLE, SCHEDULE_KEY).delete(TABLE, STATE_KEY).build());
    }

    /** Returns the secrets that support bundles must not contain. */
    public List<String> secrets() {
        BackupSchedule schedule = schedule();
        if (schedule == null) {
            return List.of();
        }
        S3Location bucket = schedule.bucket();
        return bucket == null
                ? List.of(schedule.passphrase())
                : Stream.of(schedule.passphrase(), bucket.secretKey(), bucket.sessionToken())
                        .filter(secret -> !secret.isEmpty())
                        .toList();
    }
}
