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
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateUse;
import org.trestle.cluster.state.Wire.MalformedException;

/** The serialized form of the whole state machine. Equal states produce equal bytes, regardless of their history. */
record Snapshot(Map<String, SortedRows> tables, SessionView.Content sessions, List<NodeView.NodeRecord> nodes) {
    static final int VERSION = 1;

    /**
     * Prefix of the ID of a session that awaits resumption. No real ID starts with it, so a release without waiting
     * sessions finds no such session.
     */
    private static final String WAITING = "~";

    static final Snapshot EMPTY = new Snapshot(Map.of(), SessionView.Content.NONE, List.of());

    void write(DataOutput out) throws IOException {
        out.writeByte(VERSION);
        Wire.number(out, tables.size());
        for (Map.Entry<String, SortedRows> table : new TreeMap<>(tables).entrySet()) {
            Wire.text(out, table.getKey());
            Wire.number(out, table.getValue().size());
            for (Row row : table.getValue()) {
                Wire.text(out, row.key());
                Wire.bytes(out, row.value());
                Wire.number(out, row.version());
            }
        }
        Wire.number(out, sessions.bindings().size());
        for (Binding binding : sessions.bindings()) {
            Wire.text(out, binding.account());
            Wire.text(out, binding.resource());
            Wire.node(out, binding.node());
            Wire.text(out, binding.waiting() ? WAITING + binding.session() : binding.session());
            Wire.bytes(out, binding.attributes());
            Wire.number(out, binding.index());
        }
        Wire.number(out, sessions.attachments().size());
        for (Attachment attachment : sessions.attachments()) {
            Wire.text(out, attachment.domain());
            Wire.node(out, attachment.node());
            Wire.text(out, attachment.connection());
            Wire.number(out, attachment.index());
        }
        Wire.number(out, nodes.size());
        for (NodeView.NodeRecord record : nodes) {
            Wire.node(out, record.node());
            Wire.number(out, record.epoch());
            Wire.number(out, record.lostAt());
            MemberRecord member = record.member();
            out.writeBoolean(member != null);
            if (member != null) {
                Wire.member(out, member);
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
            Room room = new Room(Memory.loadable(heap));
            Map<String, SortedRows> tables = tables(in, known, room);
            if (!room.enough()) {
                throw new IOException("the replicated state takes " + StateUse.mebibytes(room.taken)
                        + " of memory, and this node may use " + StateUse.mebibytes(heap)
                        + " for everything: start it with TRESTLE_JAVA_OPTS=-Xmx" + (Memory.heapFor(room.taken) >> 20)
                        + "m or more");
            }
            return new Snapshot(tables, new SessionView.Content(bindings(in), attachments(in)), nodes(in));
        } catch (IllegalArgumentException notLegal) {
            throw new MalformedException("snapshot: " + notLegal.getMessage());
        }
    }

    /** Counts the memory of the rows read. Once the limit is exceeded, rows are counted but not kept. */
    private static final class Room {
        private final long bytes;
        private long taken;

        Room(long bytes) {
            this.bytes = bytes;
        }

        boolean enough() {
            return taken <= bytes;
        }
    }

    private static Map<String, SortedRows> tables(DataInput in, Map<String, SortedRows> known, Room room)
            throws IOException {
        Map<String, SortedRows> tables = new HashMap<>();
        int count = Wire.count(in, Limits.TABLES);
        for (int i = 0; i < count; i++) {
            String name = Wire.text(in, Limits.TABLE_BYTES);
            tables.put(name, rows(in, name, known.getOrDefault(name, SortedRows.EMPTY), room));
        }
        return tables;
    }

    private static SortedRows rows(DataInput in, String table, SortedRows known, Room room) throws IOException {
        int size = Wire.count(in, Limits.ROWS);
        List<Row> rows = new ArrayList<>();
        for (int i = 0; i < size; i++) {
            Row row = new Row(table, Wire.text(in, Limits.KEY_BYTES), Wire.bytes(in, Limits.VALUE_BYTES), index(in));
            room.taken += Memory.of(row);
            if (!room.enough()) {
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
        int count = Wire.count(in, Limits.BINDINGS);
        for (int i = 0; i < count; i++) {
            String account = Wire.text(in, Limits.NAME_BYTES);
            String resource = Wire.text(in, Limits.NAME_BYTES);
            NodeId node = Wire.node(in);
            String session = Wire.text(in, Limits.SESSION_BYTES + WAITING.length());
            boolean waiting = session.startsWith(WAITING);
            bindings.add(new Binding(
                    account,
                    resource,
                    node,
                    waiting ? session.substring(WAITING.length()) : session,
                    Wire.bytes(in, Limits.ATTRIBUTES_BYTES),
                    index(in),
                    waiting));
        }
        return List.copyOf(bindings);
    }

    private static List<Attachment> attachments(DataInput in) throws IOException {
        List<Attachment> attachments = new ArrayList<>();
        int count = Wire.count(in, Limits.ATTACHMENTS);
        for (int i = 0; i < count; i++) {
            attachments.add(new Attachment(
                    Wire.text(in, Limits.NAME_BYTES), Wire.node(in), Wire.text(in, Limits.SESSION_BYTES), index(in)));
        }
        return List.copyOf(attachments);
    }

    private static List<NodeView.NodeRecord> nodes(DataInput in) throws IOException {
        List<NodeView.NodeRecord> nodes = new ArrayList<>();
        int count = Wire.count(in, Limits.MEMBERS + Limits.REMOVED);
        for (int i = 0; i < count; i++) {
            nodes.add(new NodeView.NodeRecord(
                    Wire.node(in), index(in), index(in), in.readBoolean() ? Wire.member(in) : null));
        }
        return List.copyOf(nodes);
    }

    private static long index(DataInput in) throws IOException {
        return Wire.number(in, Long.MAX_VALUE);
    }
}
