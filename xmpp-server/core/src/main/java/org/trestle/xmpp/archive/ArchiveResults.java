package org.trestle.xmpp.archive;

import static org.trestle.xmpp.archive.ArchiveRequest.NAMESPACE;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.rsm.ResultSetPage;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.StoreException;
import org.trestle.store.StoreReader;

/** Builds the responses to archive queries (XEP-0313 4.2 and 5). */
public final class ArchiveResults {
    private static final int WRAPPER_ESTIMATE_BYTES = 512;

    private ArchiveResults() {}

    /**
     * Builds the response to an archive query: one message stanza for each record of the page, followed by the IQ
     * result.
     *
     * @param decoder returns the message of a record, or null to leave the record out
     */
    public static List<Stanza> of(
            Iq iq, ArchiveRequest request, ArchivePage page, Function<ArchiveRecord, @Nullable Message> decoder) {
        List<Stanza> stanzas = new ArrayList<>(page.records().size() + 1);
        for (ArchiveRecord record : page.records()) {
            Message message = decoder.apply(record);
            if (message != null) {
                stanzas.add(result(iq.to(), iq.from(), request.queryId(), record.id(), record.time(), message));
            }
        }
        if (request.flipped()) {
            Collections.reverse(stanzas);
        }
        stanzas.add(iq.result(fin(request, page)));
        return stanzas;
    }

    /**
     * Builds the result message for one archived message. The archived message is embedded unchanged in a
     * {@code forwarded} element (XEP-0297).
     */
    public static Message result(
            @Nullable Jid archive, @Nullable Jid to, @Nullable String queryId, String id, long time, Message message) {
        ByteBuf out = Unpooled.buffer(message.payload().length + WRAPPER_ESTIMATE_BYTES);
        ByteBufUtil.writeUtf8(
                out,
                "<result xmlns='" + NAMESPACE + "'" + XmlWriter.attribute("id", id)
                        + (queryId == null ? "" : XmlWriter.attribute("queryid", queryId))
                        + "><forwarded xmlns='urn:xmpp:forward:0'><delay xmlns='urn:xmpp:delay' stamp='"
                        + Instant.ofEpochMilli(time) + "'/>");
        message.encodeStandalone(out);
        ByteBufUtil.writeAscii(out, "</forwarded></result>");
        return new Message(Message.Type.NORMAL, to, archive, null, null, Payload.of(ByteBufUtil.getBytes(out)));
    }

    private static Element fin(ArchiveRequest request, ArchivePage page) {
        List<ArchiveRecord> records = page.records();
        Element.Builder set = Element.of("set", ResultSetPage.NAMESPACE);
        if (!records.isEmpty()) {
            set.child(Element.of("first", ResultSetPage.NAMESPACE)
                    .attribute("index", firstIndex(request, page))
                    .text(records.get(0).id())
                    .build());
            set.child("last", records.getLast().id());
        }
        if (page.total() != ArchivePage.NOT_COUNTED) {
            set.child("count", Long.toString(page.total()));
        }
        return Element.of("fin", NAMESPACE)
                .attribute("complete", page.complete() ? "true" : null)
                .child(set.build())
                .build();
    }

    /**
     * Returns the index of the page's first record in the whole result set (XEP-0059), or null if it is unknown without
     * counting the matches.
     */
    private static @Nullable String firstIndex(ArchiveRequest request, ArchivePage page) {
        ArchiveQuery query = request.query();
        if (query.pageAfter() == null && (!query.fromEnd() || page.complete())) {
            return Integer.toString(request.index());
        }
        boolean isLast = query.pageBefore() == null && (query.fromEnd() || page.complete());
        return isLast && page.total() != ArchivePage.NOT_COUNTED
                ? Long.toString(page.total() - page.records().size())
                : null;
    }

    /** Reads the {@code metadata} element, which names the oldest and the newest message of an archive. */
    public static CompletionStage<Element> metadata(StoreReader store, ArchiveIdentifier archive) {
        return store.query(ArchiveQuery.of(archive).max(1).build())
                .thenCombine(
                        store.query(
                                ArchiveQuery.of(archive).max(1).fromEnd(true).build()),
                        (oldest, newest) -> {
                            Element.Builder metadata = Element.of("metadata", NAMESPACE);
                            if (!oldest.records().isEmpty() && !newest.records().isEmpty()) {
                                metadata.child(edge("start", oldest.records().get(0)))
                                        .child(edge("end", newest.records().get(0)));
                            }
                            return metadata.build();
                        });
    }

    private static Element edge(String name, ArchiveRecord record) {
        return Element.of(name, NAMESPACE)
                .attribute("id", record.id())
                .attribute("timestamp", Instant.ofEpochMilli(record.time()).toString())
                .build();
    }

    /** Returns the error for a read or write that the store has refused or could not complete. */
    public static StanzaError error(Throwable failure) {
        if (!(FailureCauses.cause(failure) instanceof StoreException refused)) {
            return new StanzaError(
                    StanzaError.Type.WAIT,
                    Condition.INTERNAL_SERVER_ERROR,
                    "the archive is not available; try again",
                    null);
        }
        String text = refused.getMessage();
        return switch (refused.reason()) {
            case NOT_FOUND -> new StanzaError(StanzaError.Type.CANCEL, Condition.ITEM_NOT_FOUND, text, null);
            case QUOTA -> new StanzaError(StanzaError.Type.MODIFY, Condition.POLICY_VIOLATION, text, null);
            case FULL, UNAVAILABLE -> new StanzaError(StanzaError.Type.WAIT, Condition.RESOURCE_CONSTRAINT, text, null);
        };
    }
}
