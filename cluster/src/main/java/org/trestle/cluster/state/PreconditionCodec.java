package org.trestle.cluster.state;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.RowFilter;
import org.trestle.cluster.log.LaterReleaseException;

/** Encodes the preconditions of a change. Each consists of its table, its key, its kind and the fields of that kind. */
final class PreconditionCodec {
    private static final int VERSION = 1;
    private static final int EXISTS = 2;
    private static final int COUNT = 3;
    private static final int RANGE = 4;
    private static final int NUMBER_REACHED = 5;

    private static final int ALL_ROWS = 0;
    private static final int FIELD_PREFIX = 1;
    private static final int SIMILAR_KEY = 2;
    private static final int TEXT_FIELD = 3;

    private PreconditionCodec() {}

    static void write(List<Precondition> conditions, DataOutput out) throws IOException {
        StateEncoding.number(out, conditions.size());
        for (Precondition condition : conditions) {
            StateEncoding.text(out, condition.table());
            StateEncoding.text(out, condition.key());
            switch (condition) {
                case Precondition.Version(var _, var _, var version) -> {
                    out.writeByte(VERSION);
                    StateEncoding.number(out, version);
                }
                case Precondition.Count(var _, var _, var filter, var min, var max) -> {
                    out.writeByte(COUNT);
                    filter(filter, out);
                    StateEncoding.number(out, min);
                    StateEncoding.number(out, max);
                }
                case Precondition.Range(var _, var _, var filter, var count, var newestVersion) -> {
                    out.writeByte(RANGE);
                    filter(filter, out);
                    StateEncoding.number(out, count);
                    StateEncoding.number(out, newestVersion);
                }
                case Precondition.NumberReached(var _, var _, var number) -> {
                    out.writeByte(NUMBER_REACHED);
                    out.writeInt(number);
                }
                case Precondition.Exists(var _, var _) -> out.writeByte(EXISTS);
            }
        }
    }

    static List<Precondition> read(DataInput in) throws IOException {
        List<Precondition> conditions = new ArrayList<>();
        for (int left = count(in); left > 0; left--) {
            String table = text(in);
            String key = text(in);
            int kind = in.readUnsignedByte();
            conditions.add(
                    switch (kind) {
                        case VERSION -> new Precondition.Version(table, key, version(in));
                        case EXISTS -> new Precondition.Exists(table, key);
                        case COUNT -> new Precondition.Count(table, key, filter(in), count(in), count(in));
                        case RANGE -> new Precondition.Range(table, key, filter(in), count(in), version(in));
                        case NUMBER_REACHED -> new Precondition.NumberReached(table, key, in.readInt());
                        default -> throw new LaterReleaseException("a precondition of kind " + kind);
                    });
        }
        return conditions;
    }

    private static void filter(RowFilter filter, DataOutput out) throws IOException {
        switch (filter) {
            case RowFilter.FieldPrefix(var offset, var text) -> {
                out.writeByte(FIELD_PREFIX);
                StateEncoding.number(out, offset);
                StateEncoding.text(out, text);
            }
            case RowFilter.SimilarKey(var text) -> {
                out.writeByte(SIMILAR_KEY);
                StateEncoding.text(out, text);
            }
            case RowFilter.TextField(var text) -> {
                out.writeByte(TEXT_FIELD);
                StateEncoding.text(out, text);
            }
            case RowFilter.All() -> out.writeByte(ALL_ROWS);
        }
    }

    private static RowFilter filter(DataInput in) throws IOException {
        int kind = in.readUnsignedByte();
        return switch (kind) {
            case ALL_ROWS -> RowFilter.ALL;
            case FIELD_PREFIX -> new RowFilter.FieldPrefix(StateEncoding.count(in, StateLimits.VALUE_BYTES), text(in));
            case TEXT_FIELD -> new RowFilter.TextField(text(in));
            case SIMILAR_KEY -> new RowFilter.SimilarKey(text(in));
            default -> throw new LaterReleaseException("a row filter of kind " + kind);
        };
    }

    /** A decision may have looked for a key that no row can have, such as an empty or a very long one. */
    private static String text(DataInput in) throws IOException {
        return new String(StateEncoding.bytes(in, StateLimits.COMMAND_BYTES), StandardCharsets.UTF_8);
    }

    private static int count(DataInput in) throws IOException {
        return StateEncoding.count(in, Integer.MAX_VALUE);
    }

    private static long version(DataInput in) throws IOException {
        return StateEncoding.number(in, Long.MAX_VALUE);
    }
}
