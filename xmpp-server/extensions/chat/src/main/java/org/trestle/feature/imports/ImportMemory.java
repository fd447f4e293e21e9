package org.trestle.feature.imports;

/**
 * Limits the data that an import keeps from one record to the next, such as the names of accounts and rooms. Nothing is
 * released before the import ends. Not thread-safe.
 */
public final class ImportMemory {
    /** The estimated size of an entry in a map or set, without its texts. */
    public static final int ENTRY_BYTES = 48;

    /** The estimated size of an entry whose value is an account, a room, a group or a PEP node, without its texts. */
    public static final int OBJECT_BYTES = 400;

    private static final int STRING_OVERHEAD_BYTES = 48;

    /** Stops the import. Unlike an invalid record, it is not reported and skipped. */
    public static final class ExhaustedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private ExhaustedException(long limit) {
            super(
                    "its accounts, rooms, groups and PEP nodes need more than " + (limit >> 20) + " MiB of memory",
                    null,
                    false,
                    false);
        }
    }

    private final long limit;
    private long used;

    public ImportMemory(long limit) {
        this.limit = limit;
    }

    /** Counts an object and the texts that it holds. Throws {@link ExhaustedException} above the limit. */
    public void retain(long bytes, String... texts) {
        used += bytes;
        for (String text : texts) {
            used += STRING_OVERHEAD_BYTES + text.length();
        }
        if (used > limit) {
            throw new ExhaustedException(limit);
        }
    }
}
