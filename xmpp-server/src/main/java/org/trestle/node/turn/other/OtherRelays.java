package org.trestle.node.turn.other;

import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.Obstacle;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.UnreadableException;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.RelayName;
import org.trestle.node.turn.other.OtherRelay.Field;

/**
 * Stores the external TURN servers that operators have configured, replicated to all nodes. Stages fail with
 * {@link ConsoleException}. Thread-safe.
 */
public final class OtherRelays {
    /** The maximum number of servers. Each of them is offered to every client. */
    public static final int MOST = 100;

    private static final Logger log = LoggerFactory.getLogger(OtherRelays.class);
    private static final String TABLE = "turn-servers";
    private static final ByteFormat FORMAT = new ByteFormat(1);

    private final Tables tables;
    private final RelayName.Resolver names;
    private final AtomicLong changes = new AtomicLong();
    private volatile Read read = new Read(-1, List.of());

    /** The cached servers and the change count at which they were read. */
    private record Read(long after, List<OtherRelay> relays) {}

    public OtherRelays(Tables tables) {
        this(tables, InetAddress::getAllByName);
    }

    /** @param names resolves the servers' host names */
    public OtherRelays(Tables tables, RelayName.Resolver names) {
        this.tables = tables;
        this.names = names;
        tables.watch(TABLE, (before, after) -> changes.incrementAndGet());
    }

    /** Returns all servers, ordered by ID. They are reloaded on the first call after a change. */
    public List<OtherRelay> list() {
        long now = changes.get();
        Read last = read;
        if (last.after() != now) {
            last = new Read(now, load());
            read = last;
        }
        return last.relays();
    }

    private List<OtherRelay> load() {
        List<OtherRelay> relays = new ArrayList<>();
        for (Row row : tables.rows(TABLE)) {
            OtherRelay relay = decode(row);
            if (relay != null) {
                relays.add(relay);
            }
        }
        return List.copyOf(relays);
    }

    /** The one with this id, or null. */
    public @Nullable OtherRelay find(String id) {
        Row row = tables.get(TABLE, id);
        return row == null ? null : decode(row);
    }

    /** Probes whether the server is usable from this node. Blocks for a few seconds. */
    public RelayCondition condition(OtherRelay relay, Instant now) {
        return RelayCondition.of(relay, names, now);
    }

    public CompletionStage<OtherRelay> add(Map<Field, String> values) {
        if (tables.rows(TABLE).size() >= MOST) {
            return failed(
                    Obstacle.CONFLICT, "there are " + MOST + " TURN servers, which is the limit; delete one first");
        }
        OtherRelay relay = new OtherRelay(UUID.randomUUID().toString(), values);
        return write(relay, Change.ABSENT);
    }

    /** Updates fields. An empty value unsets a field, and fields that are not mentioned are unchanged. */
    public CompletionStage<OtherRelay> change(String id, Map<Field, String> changes) {
        Row row = tables.get(TABLE, id);
        OtherRelay before = row == null ? null : decode(row);
        if (row == null || before == null) {
            return missing();
        }
        Map<Field, String> values = new EnumMap<>(Field.class);
        values.putAll(before.values());
        values.putAll(changes);
        values.values().removeIf(String::isEmpty);
        return write(new OtherRelay(id, values), row.version());
    }

    public CompletionStage<Void> delete(String id) {
        if (tables.get(TABLE, id) == null) {
            return missing();
        }
        return tables.commit(Change.of().delete(TABLE, id).build()).thenApply(done -> null);
    }

    /** Calls {@code changed}, which must not block, after each change. */
    public Subscription onChange(Runnable changed) {
        return tables.watch(TABLE, (before, after) -> changed.run());
    }

    private CompletionStage<OtherRelay> write(OtherRelay relay, long expected) {
        byte[] row = FORMAT.write(out -> {
            out.writeInt(relay.values().size());
            for (Map.Entry<Field, String> value : relay.values().entrySet()) {
                out.writeUTF(value.getKey().word());
                out.writeUTF(value.getValue());
            }
        });
        return tables.commit(Change.of().put(TABLE, relay.id(), row, expected).build())
                .thenCompose(outcome -> outcome.applied()
                        ? CompletableFuture.completedFuture(relay)
                        : failed(Obstacle.BUSY, "this was changed concurrently; try again"));
    }

    /** Decodes a row and ignores fields that only a later version knows. */
    private static @Nullable OtherRelay decode(Row row) {
        try {
            return FORMAT.read(row.value(), in -> {
                Map<Field, String> values = new EnumMap<>(Field.class);
                for (int left = in.readInt(); left > 0; left--) {
                    Field field = Field.of(in.readUTF());
                    String value = in.readUTF();
                    if (field != null) {
                        values.put(field, value);
                    }
                }
                return new OtherRelay(row.key(), values);
            });
        } catch (UnreadableException unreadable) {
            log.warn("{}", unreadable.about("the row of the TURN server " + row.key()));
            return null;
        }
    }

    private static <T> CompletionStage<T> missing() {
        return failed(Obstacle.MISSING, "there is no TURN server with this id");
    }

    private static <T> CompletionStage<T> failed(Obstacle obstacle, String message) {
        return CompletableFuture.failedFuture(new ConsoleException(obstacle, message));
    }
}
