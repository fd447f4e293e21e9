package org.trestle.store.codec;

import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueQueryResult;
import org.trestle.store.KeyValueRecord;

/** Encodes the queries that a node with an incomplete store forwards to another node, and their results. */
public final class QueryCodec {
    private QueryCodec() {}

    public static void writeArchiveQuery(StoreEncoder out, ArchiveQuery query) {
        out.archive(query.archive())
                .optionalText(query.peer())
                .number(query.start())
                .number(query.end())
                .optionalText(query.afterId())
                .optionalText(query.beforeId())
                .list(query.ids(), out::text)
                .optionalText(query.pageAfter())
                .optionalText(query.pageBefore())
                .flag(query.fromEnd())
                .number(query.max())
                .flag(query.counted());
    }

    public static ArchiveQuery readArchiveQuery(StoreDecoder in) {
        return new ArchiveQuery(
                in.archive(),
                in.optionalText(),
                in.number(),
                in.number(),
                in.optionalText(),
                in.optionalText(),
                in.list(in::text),
                in.optionalText(),
                in.optionalText(),
                in.flag(),
                (int) in.number(),
                in.flag());
    }

    public static void writeArchivePage(StoreEncoder out, ArchivePage page) {
        out.list(
                        page.records(),
                        record -> out.text(record.id())
                                .number(record.time())
                                .text(record.peer())
                                .bytes(record.payload()))
                .flag(page.complete())
                .number(page.total());
    }

    public static ArchivePage readArchivePage(StoreDecoder in) {
        return new ArchivePage(
                in.list(() -> new ArchiveRecord(in.text(), in.number(), in.text(), in.bytes())),
                in.flag(),
                in.number());
    }

    public static void writeKeyQuery(StoreEncoder out, KeyValueQuery query) {
        out.text(query.owner())
                .list(query.keys(), out::text)
                .text(query.prefix())
                .text(query.afterKey())
                .flag(query.values())
                .number(query.max());
    }

    public static KeyValueQuery readKeyQuery(StoreDecoder in) {
        return new KeyValueQuery(in.text(), in.list(in::text), in.text(), in.text(), in.flag(), (int) in.number());
    }

    public static void writeKeyedPage(StoreEncoder out, KeyValueQueryResult page) {
        out.text(page.owner())
                .number(page.version())
                .number(page.ownerBytes())
                .list(
                        page.records(),
                        record -> out.text(record.key())
                                .bytes(record.value())
                                .number(record.size())
                                .number(record.sequence())
                                .number(record.time()))
                .flag(page.complete());
    }

    public static KeyValueQueryResult readKeyedPage(StoreDecoder in) {
        return new KeyValueQueryResult(
                in.text(),
                in.number(),
                in.number(),
                in.list(() -> new KeyValueRecord(in.text(), in.bytes(), (int) in.number(), in.number(), in.number())),
                in.flag());
    }
}
