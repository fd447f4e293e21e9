package org.trestle.feature.muc.archive;

import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.ArchivedMessage;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.rsm.ResultSetPage;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;

/** Selects the history messages that match an archive query (XEP-0313 4.1). */
final class ArchiveFilter {

    private ArchiveFilter() {}

    static Predicate<ArchivedMessage> of(Element query, List<ArchivedMessage> all)
            throws RoomException, StanzaErrorException {
        Element x = query.child("x", DataForm.NAMESPACE);
        if (x == null) {
            return each -> true;
        }
        DataForm form = RoomException.ifNull(DataForm.read(x), Condition.BAD_REQUEST, "the data form is malformed");
        List<String> ids = all.stream().map(ArchivedMessage::id).toList();
        Map<String, Predicate<ArchivedMessage>> conditions = new HashMap<>();
        for (Field field : form.fields()) {
            if (!field.values().isEmpty() && !field.values().get(0).isEmpty()) {
                RoomException.when(
                        conditions.put(field.var(), condition(field, ids)) != null,
                        Condition.BAD_REQUEST,
                        "a field may occur only once in the form");
            }
        }
        return each -> conditions.values().stream().allMatch(condition -> condition.test(each));
    }

    private static Predicate<ArchivedMessage> condition(Field field, List<String> ids)
            throws RoomException, StanzaErrorException {
        String value = field.values().get(0);
        return switch (field.var()) {
            case DataForm.FORM_TYPE -> {
                RoomException.when(
                        !value.equals(ArchiveFeature.NAMESPACE),
                        Condition.BAD_REQUEST,
                        "the form has the wrong FORM_TYPE");
                yield each -> true;
            }
            case "with" ->
                from(RoomException.ifNull(
                        Jid.parse(value), Condition.JID_MALFORMED, "the field with must contain a valid JID"));
            case "start" -> between(time(value), Instant.MAX);
            case "end" -> between(Instant.MIN, time(value));
            case "before-id" -> among(ids.subList(0, ResultSetPage.indexOf(ids, value)));
            case "after-id" -> among(ids.subList(ResultSetPage.indexOf(ids, value) + 1, ids.size()));
            case "ids" -> {
                for (String id : field.values()) {
                    ResultSetPage.indexOf(ids, id);
                }
                yield among(field.values());
            }
            default ->
                throw new RoomException(
                        Condition.FEATURE_NOT_IMPLEMENTED, "the archive does not support this filter field");
        };
    }

    private static Predicate<ArchivedMessage> among(List<String> ids) {
        Set<String> wanted = Set.copyOf(ids);
        return each -> wanted.contains(each.id());
    }

    private static Predicate<ArchivedMessage> between(Instant start, Instant end) {
        return each -> !each.at().isBefore(start) && !each.at().isAfter(end);
    }

    /** Matches the sender's occupant JID, or the real JID if the reader may see it. */
    private static Predicate<ArchivedMessage> from(Jid wanted) {
        return each -> is(wanted, each.message().from()) || is(wanted, each.sender());
    }

    private static boolean is(Jid wanted, @Nullable Jid sender) {
        return sender != null && (wanted.equals(sender) || wanted.equals(sender.bare()));
    }

    private static Instant time(String text) throws RoomException {
        try {
            return Instant.parse(text.trim());
        } catch (DateTimeParseException unreadable) {
            throw new RoomException(Condition.BAD_REQUEST, "a time must have the format 2026-01-31T12:00:00Z");
        }
    }
}
