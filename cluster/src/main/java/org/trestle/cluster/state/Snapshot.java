package org.trestle.cluster.state;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.ReplicatedStateMemoryUsage;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.state.StateEncoding.MalformedException;

/** The serialized form of the whole state machine. Equal states produce equal bytes, regardless of their history. */
record Snapshot(
        Map<String, SortedRows> tables,
        SessionDirectoryState.Content sessions,
        List<MemberEpochState.NodeRecord> nodes) {
    static final int VERSION = 1;

    /**
     * In a snapshot, this prefix on a session ID marks a session that awaits resumption. No real session ID starts with
     * it. An older release reads the prefix as part of the ID, which is harmless because the resulting ID matches no
     * session.
     */
    private static final String WAITING = "~";

    /** This prefix marks a {@linkplain Binding#recovered recovered} session. None exists below feature level 8. */
    private static final String RECOVERED = "~~";

    static final Snapshot EMPTY = new Snapshot(Map.of(), SessionDirectoryState.Content.NONE, List.of());

    void write(DataOutput out) throws IOException {
        out.writeByte(VERSION);
        StateEncoding.number(out, tables.size());
        for (Map.Entry<String, SortedRows> table : new TreeMap<>(tables).entrySet()) {
            StateEncoding.text(out, table.getKey());
            StateEncoding.number(out, table.getValue().size());
            for (Row row : table.getValue()) {
                StateEncoding.text(out, row.key());
                StateEncoding.bytes(out, row.value());
                StateEncoding.number(out, row.version());
            }
        }
        StateEncoding.number(out, sessions.bindings().size());
        for (Binding binding : sessions.bindings()) {
            StateEncoding.text(out, binding.account());
            StateEncoding.text(out, binding.resource());
            StateEncoding.node(out, binding.node());
            StateEncoding.text(out, prefix(binding.waiting(), binding.recovered()) + binding.session());
            StateEncoding.bytes(out, binding.attributes());
            StateEncoding.number(out, binding.index());
        }
        StateEncoding.number(out, sessions.attachments().size());
        for (ComponentConnectionEntry attachment : sessions.attachments()) {
            StateEncoding.text(out, attachment.domain());
            StateEncoding.node(out, attachment.node());
            StateEncoding.text(out, attachment.connection());
            StateEncoding.number(out, attachment.index());
        }
        StateEncoding.number(out, nodes.size());
        for (MemberEpochState.NodeRecord record : nodes) {
            StateEncoding.node(out, record.node());
            StateEncoding.number(out, record.epoch());
            StateEncoding.number(out, record.lostAt());
            MemberRecord member = record.member();
            out.writeBoolean(member != null);
            if (member != null) {
                StateEncoding.member(out, member);
            }
        }
    }

    /**
     * Reads a snapshot. Unchanged rows are reused from {@code known}, so that they are not in memory twice. A snapshot
     * that is too large for {@code heap} is still read to the end, to report how much memory it needs.
     */
    static Snapshot read(DataInput in, Map<String, SortedRows> known, long heap) throws IOException {
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw new MalformedException("snapshot version " + version + ", this node knows " + VERSION
                    + ": run the version of Trestle that wrote it, or a newer one");
        }
        try {
            MemoryCounter memory = new MemoryCounter(StateHeapEstimator.loadable(heap));
            Map<String, SortedRows> tables = tables(in, known, memory);
            if (!memory.withinLimit()) {
                throw new IOException("the replicated state takes " + ReplicatedStateMemoryUsage.mebibytes(memory.used)
                        + " of memory, and this node may use " + ReplicatedStateMemoryUsage.mebibytes(heap)
                        + " for everything: start it with TRESTLE_JAVA_OPTS=-Xmx"
                        + (StateHeapEstimator.heapFor(memory.used) >> 20)
                        + "m or more");
            }
            return new Snapshot(tables, new SessionDirectoryState.Content(bindings(in), attachments(in)), nodes(in));
        } catch (IllegalArgumentException notLegal) {
            throw new MalformedException("snapshot: " + notLegal.getMessage());
        }
    }

    /** Counts the memory of the rows read. Once the limit is exceeded, rows are counted but not kept. */
    private static final class MemoryCounter {
        private final long bytes;
        private long used;

        MemoryCounter(long bytes) {
            this.bytes = bytes;
        }

        boolean withinLimit() {
            return used <= bytes;
        }
    }

    private static Map<String, SortedRows> tables(DataInput in, Map<String, SortedRows> known, MemoryCounter memory)
            throws IOException {
        Map<String, SortedRows> tables = new HashMap<>();
        int count = StateEncoding.count(in, StateLimits.TABLES);
        for (int i = 0; i < count; i++) {
            String name = StateEncoding.text(in, StateLimits.TABLE_BYTES);
            tables.put(name, rows(in, name, known.getOrDefault(name, SortedRows.EMPTY), memory));
        }
        return tables;
    }

    private static SortedRows rows(DataInput in, String table, SortedRows known, MemoryCounter memory)
            throws IOException {
        int size = StateEncoding.count(in, StateLimits.ROWS);
        List<Row> rows = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            Row row = new Row(
                    table,
                    StateEncoding.text(in, StateLimits.KEY_BYTES),
                    StateEncoding.bytes(in, StateLimits.VALUE_BYTES),
                    index(in));
            memory.used += StateHeapEstimator.of(row);
            if (!memory.withinLimit()) {
                rows.clear();
                continue;
            }
            if (i > 0 && rows.get(i - 1).key().compareTo(row.key()) >= 0) {
                throw new MalformedException("the rows of " + table + " are not in order");
            }
            Row same = known.get(row.key());
            rows.add(
                    same != null && same.version() == row.version() && Arrays.equals(same.value(), row.value())
                            ? same
                            : row);
        }
        return SortedRows.of(rows);
    }

    private static List<Binding> bindings(DataInput in) throws IOException {
        List<Binding> bindings = new ArrayList<>();
        int count = StateEncoding.count(in, StateLimits.BINDINGS);
        for (int i = 0; i < count; i++) {
            String account = StateEncoding.text(in, StateLimits.NAME_BYTES);
            String resource = StateEncoding.text(in, StateLimits.NAME_BYTES);
            NodeId node = StateEncoding.node(in);
            String session = StateEncoding.text(in, StateLimits.SESSION_BYTES + RECOVERED.length());
            boolean recovered = session.startsWith(RECOVERED);
            boolean waiting = session.startsWith(WAITING);
            bindings.add(new Binding(
                    account,
                    resource,
                    node,
                    session.substring(prefix(waiting, recovered).length()),
                    StateEncoding.bytes(in, StateLimits.ATTRIBUTES_BYTES),
                    index(in),
                    waiting,
                    recovered));
        }
        return List.copyOf(bindings);
    }

    private static String prefix(boolean waiting, boolean recovered) {
        return recovered ? RECOVERED : waiting ? WAITING : "";
    }

    private static List<ComponentConnectionEntry> attachments(DataInput in) throws IOException {
        List<ComponentConnectionEntry> attachments = new ArrayList<>();
        int count = StateEncoding.count(in, StateLimits.ATTACHMENTS);
        for (int i = 0; i < count; i++) {
            attachments.add(new ComponentConnectionEntry(
                    StateEncoding.text(in, StateLimits.NAME_BYTES),
                    StateEncoding.node(in),
                    StateEncoding.text(in, StateLimits.SESSION_BYTES),
                    index(in)));
        }
        return List.copyOf(attachments);
    }

    private static List<MemberEpochState.NodeRecord> nodes(DataInput in) throws IOException {
        List<MemberEpochState.NodeRecord> nodes = new ArrayList<>();
        int count = StateEncoding.count(in, StateLimits.MEMBERS + StateLimits.REMOVED);
        for (int i = 0; i < count; i++) {
            nodes.add(new MemberEpochState.NodeRecord(
                    StateEncoding.node(in), index(in), index(in), in.readBoolean() ? StateEncoding.member(in) : null));
        }
        return List.copyOf(nodes);
    }

    private static long index(DataInput in) throws IOException {
        return StateEncoding.number(in, Long.MAX_VALUE);
    }
}
