package org.trestle.xmpp.placement;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;

/**
 * The call to which each call ID has last admitted a guest, so that the next guest goes to the same host. A pool has rows in its own
 * scope, and {@link #ALL_BRIDGES} decides between bridges with several names. Stateless and thread-safe.
 */
public record CallIdStore(Tables tables) {
    public static final String ALL_BRIDGES = "";

    /** How long an admission keeps its call on a host although nobody has joined, and how long a call outlasts its participants. */
    public static final Duration LINGER = Duration.ofSeconds(30);

    /** How long the row of a call without participants is kept. Its guests may still be choosing their cameras. */
    private static final Duration RETENTION = Duration.ofMinutes(10);

    /** An admission renews the row at most this often. */
    private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(5);

    private static final int MAX_ROWS = 20_000;
    private static final String TABLE = "bridge-call-ids";
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    public record Entry(String key, Jid call, Instant admitted, long version) {
        public boolean isYoungerThan(Duration age, Instant now) {
            return Duration.between(admitted, now).abs().compareTo(age) < 0;
        }
    }

    private static Entry decode(Row row) {
        return FORMAT.read(
                row.value(),
                in -> new Entry(row.key(), Jid.of(in.readUTF()), Instant.ofEpochMilli(in.readLong()), row.version()));
    }

    public @Nullable Entry find(String scope, String id) {
        Row row = tables.get(TABLE, scope + ' ' + id);
        return row == null ? null : decode(row);
    }

    public List<Entry> all(String scope) {
        return tables.rows(TABLE, scope + ' ').stream().map(CallIdStore::decode).toList();
    }

    public boolean isEmpty() {
        return tables.size(TABLE) == 0;
    }

    /**
     * Records an admission. The result is false if another one has changed the row since it was read.
     *
     * @param read the row from which the caller has decided
     */
    public CompletionStage<Boolean> record(String scope, String id, @Nullable Entry read, Jid call, Instant now) {
        if (read != null && read.call.equals(call) && read.isYoungerThan(RENEWAL_INTERVAL, now)) {
            return CompletableFuture.completedFuture(true);
        }
        if (read == null && tables.size(TABLE) >= MAX_ROWS) {
            return CompletableFuture.failedFuture(new ClusterUnavailableException(
                    "the cluster remembers " + MAX_ROWS + " call IDs, which is the limit; try again later"));
        }
        byte[] row = FORMAT.write(out -> {
            out.writeUTF(call.toString());
            out.writeLong(now.toEpochMilli());
        });
        Change.Builder change =
                Change.of().put(TABLE, scope + ' ' + id, row, read == null ? Change.ABSENT : read.version);
        return tables.commit(change.build()).thenApply(outcome -> {
            Entry winner = find(scope, id);
            return outcome.applied() || (winner != null && winner.call.equals(call));
        });
    }

    /** Deletes the old rows of the calls that have ended. A row that is renewed meanwhile stays. */
    public CompletionStage<?> expire(Predicate<Jid> hasEnded, Instant now) {
        Duration retention = tables.size(TABLE) > MAX_ROWS / 2 ? LINGER : RETENTION;
        return CompletableFuture.allOf(tables.rows(TABLE).stream()
                .map(CallIdStore::decode)
                .filter(each -> !each.isYoungerThan(retention, now) && hasEnded.test(each.call))
                .map(each -> Change.of().delete(TABLE, each.key, each.version).build())
                .map(deletion -> tables.commit(deletion).toCompletableFuture())
                .toArray(CompletableFuture[]::new));
    }
}
