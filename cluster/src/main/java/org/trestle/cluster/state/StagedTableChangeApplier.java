package org.trestle.cluster.state;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.log.LaterReleaseException;

/**
 * Applies a change that is too large for one log entry. Its pieces, each an encoded change, are stored as rows of a
 * staging table until one entry applies them all. Readers see the whole change or none of it.
 */
final class StagedTableChangeApplier {
    /**
     * The name of the table that holds the uploaded pieces of large changes. The leading dot marks a table of generated
     * data, which a node may discard when it joins a cluster.
     */
    static final String TABLE = ".staged";

    /**
     * The maximum size of one row in the staging table. Each piece of a change is split across rows of this size,
     * because an encoded piece can exceed the size limit of a row.
     */
    private static final int PART_BYTES = StateLimits.VALUE_BYTES / 2;

    private StagedTableChangeApplier() {}

    /**
     * Returns the changes that write one piece of a large change into the staging table. They must be committed in
     * order.
     */
    static List<Change> put(String name, int number, Change piece) {
        ReplicatedTableState.checkDistinct(piece);
        byte[] encoded = CommandCodec.encode(new Command.Write(piece));
        List<Change> parts = new ArrayList<>();
        for (int from = 0; from < encoded.length; from += PART_BYTES) {
            String key = String.format(Locale.ROOT, "%s/%08d/%d", name, number, parts.size());
            byte[] part = Arrays.copyOfRange(encoded, from, Math.min(from + PART_BYTES, encoded.length));
            parts.add(Change.of().put(TABLE, key, part).build());
        }
        return parts;
    }

    /**
     * Reads the staged change {@code name} from the staging table. For each of its pieces in order, the result lists
     * the row values into which the piece was split.
     */
    private static List<List<byte[]>> pieces(String name, SortedRows rows) {
        List<List<byte[]>> pieces = new ArrayList<>();
        for (Row row : rows.list(name + "/")) {
            if (row.key().endsWith("/0")) {
                pieces.add(new ArrayList<>());
            }
            pieces.getLast().add(row.value());
        }
        return pieces;
    }

    /**
     * Applies the staged change and clears the whole staging table. This also deletes the pieces of any other change,
     * such as one that a node was still uploading when it stopped.
     */
    static StateMachineResult apply(long index, Command.WriteStaged staged, ReplicatedTableState tables) {
        SortedRows rows = tables.table(TABLE);
        List<List<byte[]>> pieces = pieces(staged.name(), rows);
        Change.Builder clearing = Change.of();
        rows.each(row -> clearing.delete(TABLE, row.key()));
        StateMachineResult cleared = tables.apply(index, clearing.build());
        if (cleared.status() != StateMachineResult.Status.APPLIED || pieces.size() != staged.pieces()) {
            return new StateMachineResult(StateMachineResult.Status.CONFLICT, index, TABLE + "/" + staged.name());
        }
        try {
            return tables.apply(index, new PieceIterator(pieces));
        } catch (UncheckedIOException damaged) {
            return new StateMachineResult(
                    StateMachineResult.Status.REJECTED,
                    index,
                    "malformed piece of a staged change: " + damaged.getMessage());
        }
    }

    /** Releases each piece after decoding it, so that the change is not in memory twice. */
    private static final class PieceIterator implements Iterator<Change> {
        private final Deque<List<byte[]>> remaining;

        PieceIterator(List<List<byte[]>> pieces) {
            remaining = new ArrayDeque<>(pieces);
            pieces.clear();
        }

        @Override
        public boolean hasNext() {
            return !remaining.isEmpty();
        }

        @Override
        public Change next() {
            ByteArrayOutputStream piece = new ByteArrayOutputStream();
            remaining.remove().forEach(piece::writeBytes);
            try {
                return CommandCodec.decode(piece.toByteArray()) instanceof Command.Write write
                        ? write.change()
                        : Change.of().build();
            } catch (IOException damaged) {
                throw new UncheckedIOException(damaged);
            } catch (LaterReleaseException unknown) {
                // A piece is the content of rows, and an incomplete one must not stop every member.
                throw new UncheckedIOException(new IOException("a piece is not a change", unknown));
            }
        }
    }
}
