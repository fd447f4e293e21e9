package org.trestle.feature.muc.moderation;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import org.trestle.base.time.Timers;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.Retraction;
import org.trestle.feature.muc.model.Role;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.protocol.RoomExtension;
import org.trestle.feature.muc.protocol.RoomQuery;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.ElementFilter;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** Accepts moderation requests in either protocol version, and announces the retraction in both. */
record ModerationHandler(Timers timers) implements RoomExtension {
    private static final String MODERATE = "urn:xmpp:message-moderate:1";
    private static final String RETRACT = "urn:xmpp:message-retract:1";
    private static final String OLD_MODERATE = "urn:xmpp:message-moderate:0";
    private static final String OLD_RETRACT = "urn:xmpp:message-retract:0";
    private static final String FASTEN = "urn:xmpp:fasten:0";
    private static final int MAX_REASON_CHARS = 1000;

    private static final ElementFilter MODERATION = new ElementFilter(
            List.of("moderate", "moderated"),
            element ->
                    element.namespace().equals(MODERATE) || element.namespace().equals(OLD_MODERATE));

    @Override
    public List<String> features() {
        return List.of(MODERATE, OLD_MODERATE);
    }

    /** Refuses forged moderation notices, because not every client verifies that they come from the room. */
    @Override
    public void checkMessage(Message message) throws RoomException {
        RoomException.when(
                MODERATION.isIn(message.content()),
                Condition.FORBIDDEN,
                "only the room may announce that a message was moderated");
    }

    @Override
    public boolean handles(Iq.Type type, Element request) {
        return type == Iq.Type.SET
                && (request.is("moderate", MODERATE)
                        || (request.is("apply-to", FASTEN) && request.child("moderate", OLD_MODERATE) != null));
    }

    @Override
    public void handle(RoomQuery query) throws RoomException {
        Element old = query.request().child("moderate", OLD_MODERATE);
        Element moderate = old == null ? query.request() : old;
        String target = RoomException.ifNull(
                query.request().attribute("id"),
                Condition.BAD_REQUEST,
                "the request must contain the stanza-id of the message");
        RoomException.when(
                moderate.child("retract", old == null ? RETRACT : OLD_RETRACT) == null,
                Condition.FEATURE_NOT_IMPLEMENTED,
                "retraction is the only supported moderation action");
        Element given = moderate.child("reason", moderate.namespace());
        String reason = given == null ? "" : given.text();
        RoomException.when(
                reason.length() > MAX_REASON_CHARS,
                Condition.NOT_ACCEPTABLE,
                "a reason may have at most " + MAX_REASON_CHARS + " characters");
        query.findArchived(
                target,
                archived -> query.change(change -> {
                    Occupant moderator = query.occupant();
                    if (moderator == null || moderator.role() != Role.MODERATOR) {
                        throw new RoomException(
                                Condition.FORBIDDEN, "only moderators may retract the messages of other occupants");
                    }
                    ModeratorAction action = new ModeratorAction(
                            query.room().withResource(moderator.nick()), query.occupantId(moderator), reason);
                    query.retract(change, action.on(target, timers.now().truncatedTo(ChronoUnit.MILLIS)), archived);
                }));
    }

    /** The moderator who retracts a message, and the reason. */
    private record ModeratorAction(Jid by, Element occupantId, String reason) {
        Retraction on(String target, Instant at) {
            String id = UUID.randomUUID().toString();
            Payload notice = Payload.of(
                    within(Element.of("retract", RETRACT).attribute("id", target)),
                    Element.of("apply-to", FASTEN)
                            .attribute("id", target)
                            .child(around(Element.of("retract", OLD_RETRACT)))
                            .build());
            Payload tombstone = Payload.of(
                    within(Element.of("retracted", RETRACT).attribute("id", id).attribute("stamp", at.toString())),
                    around(Element.of("retracted", OLD_RETRACT).attribute("stamp", at.toString())));
            return new Retraction(target, id, at, notice, tombstone);
        }

        /**
         * Builds the retraction notice in the current format of XEP-0425: the element {@code done} gets a
         * {@code moderated} child.
         */
        private Element within(Element.Builder done) {
            return explained(done.child(moderated(MODERATE).build()));
        }

        /**
         * Builds the retraction notice in the format of XEP-0425 version 0.2: the element {@code done} is wrapped in a
         * {@code moderated} element.
         */
        private Element around(Element.Builder done) {
            return explained(moderated(OLD_MODERATE).child(done.build()));
        }

        private Element.Builder moderated(String namespace) {
            return Element.of("moderated", namespace)
                    .attribute("by", by.toString())
                    .child(occupantId);
        }

        private Element explained(Element.Builder element) {
            return (reason.isEmpty() ? element : element.child("reason", reason)).build();
        }
    }
}
