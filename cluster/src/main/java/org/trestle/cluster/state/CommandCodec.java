package org.trestle.cluster.state;

import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.log.LaterReleaseException;
import org.trestle.cluster.state.StateEncoding.MalformedException;

/**
 * Encodes and decodes the commands of the replicated log. An encoded command consists of a format version, the
 * command's kind, and its fields.
 */
final class CommandCodec {
    static final int VERSION = 1;

    private static final int WRITE = 1;
    private static final int BIND = 2;
    private static final int UPDATE = 3;
    private static final int UNBIND = 4;
    private static final int ATTACH = 5;
    private static final int DETACH = 6;
    private static final int NODE_UP = 7;
    private static final int NODE_LOST = 8;
    private static final int NODE_GONE = 9;
    private static final int BIND_FREE = 10;
    private static final int WRITE_STAGED = 11;
    private static final int MOVE = 12;
    private static final int MOVE_FROM = 13;
    private static final int WRITE_IN_EPOCH = 16;
    private static final int NODE_RECOVERED = 17;
    private static final int WRITE_RECORDS = 20;
    // CommandCompression uses the kind 21.
    private static final int WRITE_STAGED_IN_EPOCH = 22;
    private static final int WRITE_FOR_SESSION = 23;
    private static final int DETACH_INTERRUPTED = 24;

    /** In place of the number of writes, this value says that the change starts with preconditions. Requires feature level 8. */
    private static final int HAS_PRECONDITIONS = 16_383;

    private CommandCodec() {}

    /**
     * Encodes a command. Throws {@link IllegalArgumentException} if the command exceeds one of the {@link StateLimits}.
     */
    static byte[] encode(Command command) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(command instanceof Command.WriteRecords ? 512 : 128);
        try {
            DataOutputStream out = new DataOutputStream(bytes);
            out.writeByte(VERSION);
            write(command, out);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return StateLimits.bytes("the command", bytes.toByteArray(), StateLimits.COMMAND_BYTES);
    }

    private static void write(Command command, DataOutput out) throws IOException {
        switch (command) {
            case Command.Write(var change) -> {
                out.writeByte(WRITE);
                change(change, out);
            }
            case Command.WriteInEpoch(var node, var epoch, var session, var change) -> {
                out.writeByte(session == null ? WRITE_IN_EPOCH : WRITE_FOR_SESSION);
                StateEncoding.node(out, node);
                StateEncoding.number(out, epoch);
                if (session != null) {
                    StateEncoding.text(out, StateLimits.text("the account", session.account(), StateLimits.NAME_BYTES));
                    StateEncoding.text(out, StateLimits.text("the session", session.id(), StateLimits.SESSION_BYTES));
                }
                change(change, out);
            }
            case Command.WriteRecords write -> {
                out.writeByte(WRITE_RECORDS);
                write(write.write(), out);
                records(write, out);
            }
            case Command.WriteStaged staged -> {
                out.writeByte(WRITE_STAGED);
                staged(staged, out);
            }
            case Command.WriteStagedInEpoch(var node, var epoch, var staged) -> {
                out.writeByte(WRITE_STAGED_IN_EPOCH);
                StateEncoding.node(out, node);
                StateEncoding.number(out, epoch);
                staged(staged, out);
            }
            case Command.Bind bind -> {
                out.writeByte(BIND);
                bind(bind, out);
            }
            case Command.BindFree(var bind, var replaceable) -> {
                out.writeByte(BIND_FREE);
                bind(bind, out);
                StateEncoding.text(out, StateLimits.text("the session", replaceable, StateLimits.SESSION_BYTES));
            }
            case Command.Update(var node, var epoch, var account, var resource, var session, var attributes) -> {
                out.writeByte(UPDATE);
                StateEncoding.node(out, node);
                StateEncoding.number(out, epoch);
                session(out, account, resource, session);
                attributes(out, attributes);
            }
            case Command.Move move -> {
                out.writeByte(MOVE);
                move(move, out);
            }
            case Command.MoveFrom(var move, var holder, var waiting) -> {
                out.writeByte(MOVE_FROM);
                move(move, out);
                StateEncoding.node(out, holder);
                out.writeBoolean(waiting);
            }
            case Command.Unbind(var account, var resource, var session) -> {
                out.writeByte(UNBIND);
                session(out, account, resource, session);
            }
            case Command.Attach(var node, var epoch, var domain, var connection) -> {
                out.writeByte(ATTACH);
                StateEncoding.node(out, node);
                StateEncoding.number(out, epoch);
                connection(out, domain, connection);
            }
            case Command.Detach(var domain, var connection, var isInterrupted) -> {
                out.writeByte(isInterrupted ? DETACH_INTERRUPTED : DETACH);
                connection(out, domain, connection);
            }
            case Command.NodeUp(var member) -> {
                out.writeByte(NODE_UP);
                StateEncoding.member(out, member);
            }
            case Command.NodeRecovered(var member) -> {
                out.writeByte(NODE_RECOVERED);
                StateEncoding.member(out, member);
            }
            case Command.NodeLost(var node, var epoch) -> {
                out.writeByte(NODE_LOST);
                StateEncoding.node(out, node);
                StateEncoding.number(out, epoch);
            }
            case Command.NodeGone(var node) -> {
                out.writeByte(NODE_GONE);
                StateEncoding.node(out, node);
            }
        }
    }

    private static void change(Change change, DataOutput out) throws IOException {
        if (change.ops().size() > StateLimits.CHANGE_OPS) {
            throw new IllegalArgumentException(
                    "a change has " + change.ops().size() + " writes, more than " + StateLimits.CHANGE_OPS);
        }
        if (!change.preconditions().isEmpty()) {
            StateEncoding.number(out, HAS_PRECONDITIONS);
            PreconditionCodec.write(change.preconditions(), out);
        }
        StateEncoding.number(out, change.ops().size());
        for (Change.Op op : change.ops()) {
            StateEncoding.text(out, StateLimits.text("the table's name", op.table(), StateLimits.TABLE_BYTES));
            StateEncoding.text(out, StateLimits.text("the key", op.key(), StateLimits.KEY_BYTES));
            if (op.expected() < Change.ANY) {
                throw new IllegalArgumentException("the expected row version is invalid: " + op.expected());
            }
            // Encode the expected row version plus one, so that Change.ANY (-1) becomes 0 and the number is never
            // negative.
            StateEncoding.number(out, op.expected() + 1);
            out.writeBoolean(op.delete());
            if (!op.delete()) {
                StateEncoding.bytes(
                        out, StateLimits.bytes("the value of " + op.key(), op.value(), StateLimits.VALUE_BYTES));
            }
        }
    }

    private static void records(Command.WriteRecords write, DataOutput out) throws IOException {
        Change change = write.change();
        if (change.records().size() > StateLimits.CHANGE_OPS) {
            throw new IllegalArgumentException(
                    "a change has " + change.records().size() + " records, more than " + StateLimits.CHANGE_OPS);
        }
        StateEncoding.bytes(out, write.seed());
        StateEncoding.number(out, change.recordTime());
        StateEncoding.number(out, change.records().size());
        for (byte[] record : change.records()) {
            StateEncoding.bytes(out, record);
        }
    }

    private static Command records(DataInput in) throws IOException {
        int kind = in.readUnsignedByte();
        if (kind != WRITE && kind != WRITE_IN_EPOCH && kind != WRITE_FOR_SESSION) {
            throw new LaterReleaseException("records in a command of kind " + kind);
        }
        NodeId node = kind == WRITE ? null : StateEncoding.node(in);
        long epoch = kind == WRITE ? 0 : epoch(in);
        Command.SessionName session = kind == WRITE_FOR_SESSION ? sessionName(in) : null;
        Change writes = change(in);
        byte[] seed = StateEncoding.bytes(in, LatestStoreWritePosition.SEED_BYTES);
        long time = StateEncoding.number(in, Long.MAX_VALUE);
        List<byte[]> records = new ArrayList<>();
        for (int left = StateEncoding.count(in, StateLimits.CHANGE_OPS); left > 0; left--) {
            records.add(StateEncoding.bytes(in, StateLimits.COMMAND_BYTES));
        }
        Change change = new Change(writes.ops(), records, time, writes.preconditions());
        return new Command.WriteRecords(
                node == null ? new Command.Write(change) : new Command.WriteInEpoch(node, epoch, session, change),
                seed);
    }

    private static Command.SessionName sessionName(DataInput in) throws IOException {
        return new Command.SessionName(name(in), session(in));
    }

    private static void bind(Command.Bind bind, DataOutput out) throws IOException {
        StateEncoding.node(out, bind.node());
        StateEncoding.number(out, bind.epoch());
        session(out, bind.account(), bind.resource(), bind.session());
        attributes(out, bind.attributes());
    }

    private static void session(DataOutput out, String account, String resource, String session) throws IOException {
        StateEncoding.text(out, StateLimits.text("the account", account, StateLimits.NAME_BYTES));
        StateEncoding.text(out, StateLimits.text("the resource", resource, StateLimits.NAME_BYTES));
        StateEncoding.text(out, StateLimits.text("the session", session, StateLimits.SESSION_BYTES));
    }

    private static void connection(DataOutput out, String domain, String connection) throws IOException {
        StateEncoding.text(out, StateLimits.text("the domain", domain, StateLimits.NAME_BYTES));
        StateEncoding.text(out, StateLimits.text("the connection", connection, StateLimits.SESSION_BYTES));
    }

    private static void attributes(DataOutput out, byte[] attributes) throws IOException {
        StateEncoding.bytes(out, StateLimits.bytes("the attributes", attributes, StateLimits.ATTRIBUTES_BYTES));
    }

    /**
     * Decodes a command. Rejects anything that {@link #encode} cannot have written, with a message that names the
     * problem.
     *
     * @throws LaterReleaseException if the version or a kind is unknown. No content of a command can cause that.
     */
    static Command decode(byte[] command) throws IOException {
        if (command.length > StateLimits.COMMAND_BYTES) {
            throw new MalformedException("command too large: " + command.length + " bytes");
        }
        // Unlike a DataInputStream, this one allocates no buffers of its own.
        ByteBufInputStream in = new ByteBufInputStream(Unpooled.wrappedBuffer(CommandCompression.expand(command)));
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw new LaterReleaseException("a command of version " + version);
        }
        Command decoded;
        try {
            decoded = read(in);
        } catch (IllegalArgumentException notLegal) {
            throw new MalformedException(String.valueOf(notLegal.getMessage()));
        }
        if (in.available() > 0) {
            throw new MalformedException(in.available() + " bytes too many");
        }
        return decoded;
    }

    private static Command read(DataInput in) throws IOException {
        int kind = in.readUnsignedByte();
        return switch (kind) {
            case WRITE -> new Command.Write(change(in));
            case WRITE_RECORDS -> records(in);
            case WRITE_STAGED -> staged(in);
            case WRITE_STAGED_IN_EPOCH -> new Command.WriteStagedInEpoch(StateEncoding.node(in), epoch(in), staged(in));
            case BIND -> bind(in);
            case BIND_FREE -> new Command.BindFree(bind(in), session(in));
            case UPDATE ->
                new Command.Update(StateEncoding.node(in), epoch(in), name(in), name(in), session(in), attributes(in));
            case MOVE -> move(in);
            case MOVE_FROM -> new Command.MoveFrom(move(in), StateEncoding.node(in), in.readBoolean());
            case UNBIND -> new Command.Unbind(name(in), name(in), session(in));
            case ATTACH -> new Command.Attach(StateEncoding.node(in), epoch(in), name(in), session(in));
            case DETACH, DETACH_INTERRUPTED -> new Command.Detach(name(in), session(in), kind == DETACH_INTERRUPTED);
            case WRITE_IN_EPOCH ->
                new Command.WriteInEpoch(StateEncoding.node(in), StateEncoding.number(in, Long.MAX_VALUE), change(in));
            case WRITE_FOR_SESSION ->
                new Command.WriteInEpoch(StateEncoding.node(in), epoch(in), sessionName(in), change(in));
            case NODE_RECOVERED -> new Command.NodeRecovered(StateEncoding.member(in));
            case NODE_UP -> new Command.NodeUp(StateEncoding.member(in));
            case NODE_LOST -> new Command.NodeLost(StateEncoding.node(in), epoch(in));
            case NODE_GONE -> new Command.NodeGone(StateEncoding.node(in));
            default -> throw new LaterReleaseException("a command of kind " + kind);
        };
    }

    private static void staged(Command.WriteStaged staged, DataOutput out) throws IOException {
        StateEncoding.text(out, StateLimits.text("the name", staged.name(), StateLimits.SESSION_BYTES));
        StateEncoding.number(out, staged.pieces());
    }

    private static Command.WriteStaged staged(DataInput in) throws IOException {
        return new Command.WriteStaged(session(in), StateEncoding.count(in, StateLimits.ROWS));
    }

    private static void move(Command.Move move, DataOutput out) throws IOException {
        StateEncoding.node(out, move.node());
        StateEncoding.number(out, move.epoch());
        session(out, move.account(), move.resource(), move.session());
    }

    private static Command.Move move(DataInput in) throws IOException {
        return new Command.Move(StateEncoding.node(in), epoch(in), name(in), name(in), session(in));
    }

    private static Command.Bind bind(DataInput in) throws IOException {
        return new Command.Bind(StateEncoding.node(in), epoch(in), name(in), name(in), session(in), attributes(in));
    }

    private static Change change(DataInput in) throws IOException {
        int count = StateEncoding.count(in, Integer.MAX_VALUE);
        List<Precondition> preconditions = List.of();
        if (count == HAS_PRECONDITIONS) {
            preconditions = PreconditionCodec.read(in);
            count = StateEncoding.count(in, Integer.MAX_VALUE);
        }
        if (count > StateLimits.CHANGE_OPS) {
            throw new MalformedException(count + " is more than " + StateLimits.CHANGE_OPS);
        }
        List<Change.Op> ops = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String table = StateEncoding.text(in, StateLimits.TABLE_BYTES);
            String key = StateEncoding.text(in, StateLimits.KEY_BYTES);
            long expected = epoch(in) - 1;
            boolean delete = in.readBoolean();
            byte[] value = delete ? new byte[0] : StateEncoding.bytes(in, StateLimits.VALUE_BYTES);
            ops.add(new Change.Op(table, key, value, delete, expected));
        }
        return new Change(ops, List.of(), 0, preconditions);
    }

    private static long epoch(DataInput in) throws IOException {
        return StateEncoding.number(in, Long.MAX_VALUE);
    }

    private static String name(DataInput in) throws IOException {
        return StateEncoding.text(in, StateLimits.NAME_BYTES);
    }

    private static String session(DataInput in) throws IOException {
        return StateEncoding.text(in, StateLimits.SESSION_BYTES);
    }

    private static byte[] attributes(DataInput in) throws IOException {
        return StateEncoding.bytes(in, StateLimits.ATTRIBUTES_BYTES);
    }
}
