package org.trestle.feature.muc.protocol;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.RoomEvent.GroupMessage;
import org.trestle.feature.muc.model.RoomEventSourceStanza;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.store.RoomHistory;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/**
 * Checks the corrections (XEP-0308), retractions (XEP-0424) and moderation requests in the chat of a Jitsi meeting, and
 * removes withdrawn text from its history. Jitsi's clients name a message by its {@code id} attribute, and request
 * moderation with a message instead of the IQ of XEP-0425. A message that has left the history cannot be checked, so its
 * correction or retraction is passed on.
 */
final class MeetingChatEdits {
    private static final String FASTEN = "urn:xmpp:fasten:0";
    private static final String MODERATE = "urn:xmpp:message-moderate:1";
    private static final String RETRACT = "urn:xmpp:message-retract:1";
    private static final String CORRECT = "urn:xmpp:message-correct:0";
    private static final int MAX_REASON_CHARS = 1000;

    private final RoomStore store;
    private final RoomHistory history;

    MeetingChatEdits(RoomStore store) {
        this.store = store;
        this.history = new RoomHistory(store);
    }

    static boolean isModeration(Message message) {
        Element target = message.type() == Message.Type.GROUPCHAT ? message.child("apply-to", FASTEN) : null;
        return target != null && target.child("moderated", MODERATE) != null;
    }

    /** Returns the change with which the room announces a moderator's removal of a message. */
    Change moderate(LiveRoom live, Message request, String session, long now) throws RoomException {
        Occupant moderator = live.occupantOf(session);
        if (moderator == null
                || store.rules(live).withCurrentRole(live.address(), moderator).role() != Role.MODERATOR) {
            throw new RoomException(Condition.FORBIDDEN, "only moderators may remove the messages of others");
        }
        String target = RoomException.ifNull(
                idOf(request.content(), "apply-to", FASTEN),
                Condition.BAD_REQUEST,
                "the request must contain the ID of the message");
        Element.Builder moderated = Element.of("moderated", MODERATE)
                .attribute("by", live.occupantJid(moderator.nick()).toString())
                .child(Element.of("retract", RETRACT).build());
        String reason = reasonOf(request);
        RoomException.when(
                reason.length() + target.length() > MAX_REASON_CHARS,
                Condition.NOT_ACCEPTABLE,
                "the reason and the ID may have at most " + MAX_REASON_CHARS + " characters");
        Element notice = Element.of("apply-to", FASTEN)
                .attribute("id", target)
                .child((reason.isEmpty() ? moderated : moderated.child("reason", reason)).build())
                .build();
        Change.Builder change = Change.of();
        GroupMessage event = new GroupMessage(
                "", "", "", UUID.randomUUID().toString(), "", Payload.of(notice).bytes(), now);
        store.publishMessage(change, live, new HistoryEntry(event, "", false, null), RoomEventSourceStanza.NONE);
        history.delete(
                change,
                history.entries(live).entrySet().stream()
                        .filter(each -> isVersionOf(each.getValue(), target))
                        .map(Map.Entry::getKey)
                        .toList());
        return change.build();
    }

    private static String reasonOf(Message request) {
        Element target = request.child("apply-to", FASTEN);
        Element moderated = target == null ? null : target.child("moderated", MODERATE);
        Element reason = moderated == null ? null : moderated.child("reason", MODERATE);
        return reason == null ? "" : reason.text();
    }

    /**
     * Refuses a groupchat message that corrects or retracts the message of somebody else. For a retraction, adds the
     * deletion of all versions of the message to {@code change}.
     */
    void apply(Change.Builder change, LiveRoom live, Occupant sender, Message message) throws RoomException {
        String corrected = idOf(message.content(), "replace", CORRECT);
        String retracted = idOf(message.content(), "retract", RETRACT);
        if (corrected != null) {
            ownVersions(live, sender, corrected);
        }
        if (retracted != null) {
            history.delete(change, ownVersions(live, sender, retracted));
        }
    }

    /** Returns the keys of a message and of its corrections in the history, if the sender may still change it. */
    private List<String> ownVersions(LiveRoom live, Occupant sender, String id) throws RoomException {
        Map<String, HistoryEntry> entries = history.entries(live);
        RoomException.when(
                entries.values().stream()
                        .map(HistoryEntry::message)
                        .anyMatch(each -> each.nick().isEmpty()
                                && id.equals(idOf(Payload.of(each.content()), "apply-to", FASTEN))),
                Condition.NOT_ALLOWED,
                "a moderator has removed this message");
        entries.values().removeIf(each -> !isVersionOf(each, id));
        // Senders choose the IDs, so the first message with this ID decides who its author is.
        String author = sender.jid().toString();
        RoomException.when(
                !entries.isEmpty()
                        && !entries.values().iterator().next().sender().equals(author),
                Condition.FORBIDDEN,
                "only its author may correct or retract a message");
        entries.values().removeIf(each -> !each.sender().equals(author));
        return List.copyOf(entries.keySet());
    }

    private static boolean isVersionOf(HistoryEntry entry, String id) {
        GroupMessage message = entry.message();
        return !message.nick().isEmpty()
                && (id.equals(message.id()) || id.equals(idOf(Payload.of(message.content()), "replace", CORRECT)));
    }

    private static @Nullable String idOf(Payload content, String name, String namespace) {
        Element element = content.hasChild(name, namespace) ? content.child(name, namespace) : null;
        return element == null ? null : element.attribute("id");
    }
}
