package org.trestle.store.codec;

import org.trestle.store.ArchiveEntry;
import org.trestle.store.StoreOperation;

/**
 * Encodes store operations for the Raft log, the SQLite files and backups. The numeric codes of the operation types
 * must never change. A new type requires a new cluster feature level, because older nodes cannot decode it.
 */
public final class OperationCodec {
    private static final int APPEND = 1;
    private static final int IMPORT = 2;
    private static final int REPLACE = 3;
    private static final int REMOVE = 4;
    private static final int TRIM = 5;
    private static final int EXPIRE = 6;
    private static final int PUT = 7;
    private static final int DELETE = 8;
    private static final int DELETE_OWNER = 9;
    private static final int CLEAR = 10;
    private static final int NOTICE = 11;
    private static final int EVICT = 12;
    private static final int SHARED_IMPORT = 13;

    /**
     * The initial buffer size for encoding an operation without its payload. It is enough for the owner and archive
     * names of a typical operation.
     */
    private static final int HEADER_BYTES = 192;

    private OperationCodec() {}

    public static byte[] encode(StoreOperation operation) {
        StoreEncoder out = new StoreEncoder(
                HEADER_BYTES + (operation instanceof StoreOperation.Append append ? append.payload().length : 0));
        switch (operation) {
            case StoreOperation.Append(var entries, var payload) ->
                out.number(APPEND).list(entries, entry -> entry(out, entry)).bytes(payload);
            case StoreOperation.Import(var listings, var time, var payload) -> {
                if (listings.size() > 1) {
                    out.number(SHARED_IMPORT).list(listings, listing -> listing(out, listing));
                } else {
                    listing(out.number(IMPORT), listings.getFirst());
                }
                out.number(time).bytes(payload);
            }
            case StoreOperation.Replace(var archive, var id, var payload) ->
                out.number(REPLACE).archive(archive).text(id).bytes(payload);
            case StoreOperation.Remove(var archive, var id) ->
                out.number(REMOVE).archive(archive).text(id);
            case StoreOperation.Trim(var archive, var time, var sequence) ->
                out.number(TRIM).archive(archive).number(time).number(sequence);
            case StoreOperation.Expire(var before) -> out.number(EXPIRE).number(before);
            case StoreOperation.Evict(var before, var through) ->
                out.number(EVICT).number(before).number(through);
            case StoreOperation.Put(var owner, var key, var value) ->
                out.number(PUT).text(owner).text(key).bytes(value);
            case StoreOperation.Delete(var owner, var key, var prefix) ->
                out.number(DELETE).text(owner).text(key).flag(prefix);
            case StoreOperation.DeleteOwner(var owner) ->
                out.number(DELETE_OWNER).text(owner);
            case StoreOperation.Notice(var topic, var payload) ->
                out.number(NOTICE).text(topic).bytes(payload);
            case StoreOperation.Clear() -> out.number(CLEAR);
        }
        return out.toBytes();
    }

    /** Throws {@link IllegalArgumentException} for input that {@link #encode} cannot have written. */
    public static StoreOperation decode(byte[] encoded) {
        StoreDecoder in = new StoreDecoder(encoded);
        int kind = (int) in.number();
        return in.end(
                switch (kind) {
                    case APPEND -> new StoreOperation.Append(in.list(() -> entry(in)), in.bytes());
                    case IMPORT -> new StoreOperation.Import(entry(in), in.text(), in.number(), in.bytes());
                    case SHARED_IMPORT ->
                        new StoreOperation.Import(
                                in.list(() -> new StoreOperation.Listing(entry(in), in.text())),
                                in.number(),
                                in.bytes());
                    case REPLACE -> new StoreOperation.Replace(in.archive(), in.text(), in.bytes());
                    case REMOVE -> new StoreOperation.Remove(in.archive(), in.text());
                    case TRIM -> new StoreOperation.Trim(in.archive(), in.number(), in.number());
                    case EXPIRE -> new StoreOperation.Expire(in.number());
                    case EVICT -> new StoreOperation.Evict(in.number(), in.number());
                    case PUT -> new StoreOperation.Put(in.text(), in.text(), in.bytes());
                    case DELETE -> new StoreOperation.Delete(in.text(), in.text(), in.flag());
                    case DELETE_OWNER -> new StoreOperation.DeleteOwner(in.text());
                    case CLEAR -> new StoreOperation.Clear();
                    case NOTICE -> new StoreOperation.Notice(in.text(), in.bytes());
                    default -> throw new IllegalArgumentException("unknown kind of operation " + kind);
                });
    }

    /** Returns whether the encoded operation is a {@link StoreOperation.Clear}, without decoding it. */
    public static boolean isClear(byte[] encoded) {
        return encoded.length > 0 && encoded[0] == CLEAR;
    }

    /** Returns whether the encoded operation is a {@link StoreOperation.Notice}, without decoding it. */
    public static boolean isNotice(byte[] encoded) {
        return encoded.length > 0 && encoded[0] == NOTICE;
    }

    private static void listing(StoreEncoder out, StoreOperation.Listing listing) {
        entry(out, listing.entry());
        out.text(listing.id());
    }

    private static void entry(StoreEncoder out, ArchiveEntry entry) {
        out.archive(entry.archive()).text(entry.peer());
    }

    private static ArchiveEntry entry(StoreDecoder in) {
        return new ArchiveEntry(in.archive(), in.text());
    }
}
