package org.trestle.xmpp.archive;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.rsm.ResultSetPage;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchivePage;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.StoreReader;

/**
 * A client's archive query (XEP-0313 4), with its filters and its page (XEP-0059).
 *
 * @param queryId the ID that every result repeats
 * @param flipped whether the results of the page are sent newest first
 * @param index the number of matching messages that precede the page, if the client pages by index; otherwise 0
 */
public record ArchiveRequest(ArchiveQuery query, @Nullable String queryId, boolean flipped, int index) {
    public static final String NAMESPACE = "urn:xmpp:mam:2";

    /** The service discovery features of an archive. */
    public static final List<String> FEATURES = List.of(NAMESPACE, NAMESPACE + "#extended", ResultSetPage.NAMESPACE);

    /** The size of a page if the client names none. */
    public static final int DEFAULT_PAGE_MESSAGES = 50;

    /**
     * The maximum number of messages in a page. A page is sent all at once, so it must fit into the session's queue of
     * unacknowledged stanzas (XEP-0198).
     */
    public static final int MAX_PAGE_MESSAGES = 250;

    /**
     * The highest page index (XEP-0059) that a client may request. It is limited because all messages before the index
     * must be read to skip them.
     */
    private static final int MAX_INDEX = 10_000;

    /** The maximum length of a client's {@code queryid}. It is limited because every result message repeats it. */
    private static final int MAX_QUERY_ID_CHARS = 1024;

    private static final String VALIDATE = "http://jabber.org/protocol/xdata-validate";
    private static final Instant LATEST = Instant.ofEpochMilli(Long.MAX_VALUE / 2);

    /** Parses a {@code query} element. */
    public static ArchiveRequest parse(Element request, ArchiveIdentifier archive) throws StanzaErrorException {
        if (request.attribute("node") != null) {
            throw new StanzaErrorException(Condition.ITEM_NOT_FOUND, "this archive has no nodes");
        }
        String queryId = request.attribute("queryid");
        if (queryId != null && queryId.length() > MAX_QUERY_ID_CHARS) {
            throw new StanzaErrorException(Condition.NOT_ACCEPTABLE, "queryid is too long");
        }
        ArchiveQuery.Builder query = ArchiveQuery.of(archive).max(DEFAULT_PAGE_MESSAGES);
        Element form = request.child("x", DataForm.NAMESPACE);
        if (form != null) {
            readFilters(form, query);
        }
        Element set = request.child("set", ResultSetPage.NAMESPACE);
        int index = set == null ? 0 : readPage(set, query);
        return new ArchiveRequest(query.build(), queryId, request.child("flip-page", NAMESPACE) != null, index);
    }

    /** Reads the requested page. */
    public CompletionStage<ArchivePage> read(StoreReader store) {
        return skip(store, query, index);
    }

    private static CompletionStage<ArchivePage> skip(StoreReader store, ArchiveQuery query, int records) {
        if (records == 0) {
            return store.query(query);
        }
        return store.query(builderOf(query).max(records).build()).thenCompose(skipped -> {
            List<ArchiveRecord> read = skipped.records();
            if (skipped.complete()) {
                return CompletableFuture.completedFuture(new ArchivePage(List.of(), true, skipped.total()));
            }
            String last = read.getLast().id();
            return skip(store, builderOf(query).pageAfter(last).build(), records - read.size());
        });
    }

    /** Returns a builder that starts with the values of a query. */
    public static ArchiveQuery.Builder builderOf(ArchiveQuery query) {
        return ArchiveQuery.of(query.archive())
                .peer(query.peer())
                .start(query.start())
                .end(query.end())
                .afterId(query.afterId())
                .beforeId(query.beforeId())
                .ids(query.ids())
                .pageAfter(query.pageAfter())
                .pageBefore(query.pageBefore())
                .fromEnd(query.fromEnd())
                .max(query.max())
                .counted(query.counted());
    }

    private static void readFilters(Element x, ArchiveQuery.Builder query) throws StanzaErrorException {
        DataForm form = DataForm.read(x);
        if (form == null) {
            throw new StanzaErrorException(Condition.BAD_REQUEST, "the data form is malformed");
        }
        Set<String> seen = new HashSet<>();
        for (Field field : form.fields()) {
            if (field.values().isEmpty() || field.values().get(0).isBlank()) {
                continue;
            }
            if (!seen.add(field.var())) {
                throw new StanzaErrorException(Condition.BAD_REQUEST, "a field may occur only once in the form");
            }
            readFilter(field, query);
        }
    }

    private static void readFilter(Field field, ArchiveQuery.Builder query) throws StanzaErrorException {
        String value = field.values().get(0).strip();
        switch (field.var()) {
            case DataForm.FORM_TYPE -> {
                if (!value.equals(NAMESPACE)) {
                    throw new StanzaErrorException(Condition.BAD_REQUEST, "the form has the wrong FORM_TYPE");
                }
            }
            case "with" -> {
                Jid with = Jid.parse(value);
                if (with == null) {
                    throw new StanzaErrorException(Condition.JID_MALFORMED, "the field with must contain a valid JID");
                }
                query.peer(with.toString());
            }
            // Round the start time up, because archives store whole milliseconds and must not return a message from
            // before the start.
            case "start" -> query.start(time(value).plusNanos(999_999).toEpochMilli());
            case "end" -> query.end(time(value).toEpochMilli());
            case "after-id" -> query.afterId(value);
            case "before-id" -> query.beforeId(value);
            case "ids" -> {
                if (field.values().size() > MAX_PAGE_MESSAGES) {
                    throw new StanzaErrorException(
                            Condition.POLICY_VIOLATION, "a query may name at most " + MAX_PAGE_MESSAGES + " IDs");
                }
                query.ids(field.values().stream().map(String::strip).distinct().toList())
                        .max(MAX_PAGE_MESSAGES);
            }
            default ->
                throw new StanzaErrorException(
                        Condition.FEATURE_NOT_IMPLEMENTED, "the archive does not support this filter field");
        }
    }

    private static Instant time(String text) throws StanzaErrorException {
        try {
            Instant time = Instant.parse(text);
            return time.isBefore(Instant.EPOCH) ? Instant.EPOCH : time.isAfter(LATEST) ? LATEST : time;
        } catch (DateTimeParseException unreadable) {
            throw new StanzaErrorException(Condition.BAD_REQUEST, "a time must have the format 2026-01-31T12:00:00Z");
        }
    }

    /**
     * Applies the paging parameters of an XEP-0059 {@code set} element to the query. Returns the requested index, or 0
     * if the element has {@code after} or {@code before}, which take precedence.
     */
    private static int readPage(Element set, ArchiveQuery.Builder query) throws StanzaErrorException {
        String indexText = text(set, "index");
        long index = indexText == null ? 0 : number("index", indexText);
        if (index > MAX_INDEX) {
            throw new StanzaErrorException(
                    Condition.POLICY_VIOLATION,
                    "the index may be at most " + MAX_INDEX + "; page with after or before");
        }
        String max = text(set, "max");
        if (max != null) {
            long wanted = number("max", max);
            query.max((int) Math.min(wanted, MAX_PAGE_MESSAGES)).counted(wanted == 0);
        }
        String after = text(set, "after");
        String before = text(set, "before");
        query.pageAfter(after == null || after.isEmpty() ? null : after)
                .pageBefore(before == null || before.isEmpty() ? null : before)
                .fromEnd(before != null);
        return after == null && before == null ? (int) index : 0;
    }

    private static @Nullable String text(Element set, String name) {
        Element child = set.child(name, ResultSetPage.NAMESPACE);
        return child == null ? null : child.text().strip();
    }

    private static long number(String name, String text) throws StanzaErrorException {
        try {
            long number = Long.parseLong(text);
            if (number < 0) {
                throw new StanzaErrorException(Condition.BAD_REQUEST, name + " must not be negative");
            }
            return number;
        } catch (NumberFormatException unreadable) {
            throw new StanzaErrorException(Condition.BAD_REQUEST, name + " must be a number");
        }
    }

    /** Returns the {@code query} element that lists the supported filter fields (XEP-0313 4.1.5). */
    public static Element form() {
        List<Field> fields = new ArrayList<>(List.of(Field.of(Field.Kind.JID_SINGLE, "with", null)));
        List.of("start", "end", "before-id", "after-id")
                .forEach(name -> fields.add(Field.of(Field.Kind.TEXT_SINGLE, name, null)));
        Element.Builder form = Element.of("x", DataForm.NAMESPACE).attribute("type", "form");
        DataForm.of(DataForm.Type.FORM, NAMESPACE, null, null, fields)
                .element()
                .children()
                .forEach(form::child);
        Element any = Element.of("validate", VALIDATE)
                .attribute("datatype", "xs:string")
                .child("open")
                .build();
        Element ids = Element.of("field", DataForm.NAMESPACE)
                .attribute("type", Field.Kind.LIST_MULTI.typeName())
                .attribute("var", "ids")
                .child(any)
                .build();
        return Element.of("query", NAMESPACE).child(form.child(ids).build()).build();
    }
}
