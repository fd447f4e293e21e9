package org.trestle.cluster.membership;

import com.google.common.collect.Lists;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.trestle.base.crypto.Digests;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The protocol that finds the rows of a joining node that the cluster lacks or stores with another value, so that
 * joining never loses data silently. Only hashes of the values are sent.
 */
public final class TableDiffProtocol {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /**
     * The RPC subject of a request to compare rows. The joining node sends proof of its invitation with each request.
     */
    public static final String SUBJECT = "join.compare";

    /** The maximum number of rows per request. */
    public static final int MAX_ROWS_PER_REQUEST = 2_000;

    /** The maximum bytes of keys and hashes per request. A joining node may send 64 KiB per message. */
    private static final int MAX_REQUEST_BYTES = 60_000;

    /** The number of rows in one range. A large table is first compared range by range, with one hash per range. */
    static final int ROWS_PER_RANGE = 500;

    /**
     * The prefix that is added to the table name in a request that compares ranges of rows instead of single rows.
     */
    private static final String RANGES_PREFIX = ".ranges/";

    /** The table name prefix for a request that compares only keys and ignores values. */
    static final String KEYS_PREFIX = ".names/";

    /**
     * The length in bytes of the truncated hash of a row's value. A short hash suffices, because it only has to reveal
     * accidental differences; no party gains from a collision.
     */
    private static final int HASH_BYTES = 16;

    /** A row's key and the first half of the SHA-256 of its value. */
    public record Entry(String key, byte[] hash) {}

    /** A request to compare part of one table. */
    public record DiffRequest(String invitation, String table, List<Entry> entries) {
        public DiffRequest {
            entries = List.copyOf(entries);
        }

        public byte[] encode() {
            return FORMAT.write(out -> {
                out.writeUTF(invitation);
                out.writeUTF(table);
                out.writeInt(entries.size());
                for (Entry entry : entries) {
                    out.writeUTF(entry.key());
                    VersionedEncoding.bytes(out, entry.hash());
                }
            });
        }

        public static DiffRequest decode(byte[] bytes) {
            return FORMAT.read(bytes, in -> {
                String invitation = in.readUTF();
                String table = in.readUTF();
                int count = in.readInt();
                if (count < 0 || count > MAX_ROWS_PER_REQUEST) {
                    throw new IllegalArgumentException(count + " rows in one request");
                }
                List<Entry> entries = new ArrayList<>();
                for (int i = 0; i < count; i++) {
                    entries.add(new Entry(in.readUTF(), VersionedEncoding.bytes(in)));
                }
                return new DiffRequest(invitation, table, entries);
            });
        }
    }

    private TableDiffProtocol() {}

    /** Splits {@code rows} of one table into requests of bounded size. */
    static List<DiffRequest> requests(String invitation, String table, List<Row> rows) {
        return split(
                invitation,
                table,
                rows.stream()
                        .map(row -> new Entry(row.key(), hash(row.value())))
                        .toList());
    }

    /**
     * Creates summary requests with one entry per {@value #ROWS_PER_RANGE} rows, consisting of the last key and the hash of the
     * range.
     */
    static List<DiffRequest> ranges(String invitation, String table, List<Row> rows) {
        List<Entry> entries = new ArrayList<>();
        for (List<Row> range : Lists.partition(rows, ROWS_PER_RANGE)) {
            entries.add(new Entry(range.getLast().key(), hash(range)));
        }
        return split(invitation, RANGES_PREFIX + table, entries);
    }

    private static List<DiffRequest> split(String invitation, String table, List<Entry> all) {
        List<DiffRequest> requests = new ArrayList<>();
        List<Entry> entries = new ArrayList<>();
        int bytes = 0;
        for (Entry entry : all) {
            int size = 2 + entry.key().getBytes(StandardCharsets.UTF_8).length + 4 + HASH_BYTES;
            if (entries.size() == MAX_ROWS_PER_REQUEST || bytes + size > MAX_REQUEST_BYTES) {
                requests.add(new DiffRequest(invitation, table, entries));
                entries = new ArrayList<>();
                bytes = 0;
            }
            entries.add(entry);
            bytes += size;
        }
        if (!entries.isEmpty()) {
            requests.add(new DiffRequest(invitation, table, entries));
        }
        return requests;
    }

    /**
     * Returns the keys of the request's rows that are missing from {@code tables} or have a different value there. If
     * the request compares ranges of rows, returns the last key of each range that differs.
     */
    static List<String> missing(DiffRequest request, Tables tables) {
        if (request.table().startsWith(RANGES_PREFIX)) {
            return different(request, tables.rows(request.table().substring(RANGES_PREFIX.length())));
        }
        if (request.table().startsWith(KEYS_PREFIX)) {
            String table = request.table().substring(KEYS_PREFIX.length());
            return request.entries().stream()
                    .map(Entry::key)
                    .filter(key -> tables.get(table, key) == null)
                    .toList();
        }
        List<String> missing = new ArrayList<>();
        for (Entry entry : request.entries()) {
            Row row = tables.get(request.table(), entry.key());
            if (row == null || !MessageDigest.isEqual(hash(row.value()), entry.hash())) {
                missing.add(entry.key());
            }
        }
        return missing;
    }

    /**
     * Compares the hashes of the request's row ranges with the local {@code rows}, and returns the last key of each
     * range that differs.
     *
     * <p>The request identifies a range only by its last key, so each range is assumed to start where the previous one
     * ends. The first range has no predecessor, so it may be reported as different even if it is equal.
     */
    private static List<String> different(DiffRequest request, List<Row> rows) {
        List<String> different = new ArrayList<>();
        int next = 0;
        for (Entry range : request.entries()) {
            int end = next;
            while (end < rows.size() && rows.get(end).key().compareTo(range.key()) <= 0) {
                end++;
            }
            int from = Math.max(next, end - ROWS_PER_RANGE);
            if (!MessageDigest.isEqual(hash(rows.subList(from, end)), range.hash())) {
                different.add(range.key());
            }
            next = end;
        }
        return different;
    }

    /** Encodes the response to a comparison request, which lists the keys that are missing or different. */
    public static byte[] encode(List<String> missing) {
        return FORMAT.write(out -> {
            out.writeInt(missing.size());
            for (String key : missing) {
                out.writeUTF(key);
            }
        });
    }

    /** Decodes the response to a comparison request, which lists the keys that are missing or different. */
    public static List<String> decode(byte[] bytes) {
        return FORMAT.read(bytes, in -> {
            int count = in.readInt();
            if (count < 0 || count > MAX_ROWS_PER_REQUEST) {
                throw new IllegalArgumentException(count + " rows in one response");
            }
            List<String> missing = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                missing.add(in.readUTF());
            }
            return missing;
        });
    }

    private static byte[] hash(byte[] value) {
        return Arrays.copyOf(Digests.sha256().digest(value), HASH_BYTES);
    }

    static byte[] hash(List<Row> rows) {
        MessageDigest all = Digests.sha256();
        for (Row row : rows) {
            byte[] key = row.key().getBytes(StandardCharsets.UTF_8);
            all.update(ByteBuffer.allocate(8)
                    .putInt(key.length)
                    .putInt(row.value().length)
                    .array());
            all.update(key);
            all.update(row.value());
        }
        return Arrays.copyOf(all.digest(), HASH_BYTES);
    }
}
