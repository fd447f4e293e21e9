package org.trestle.xmpp.route.delivery;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.duplicate.Arrival;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.OtherNodeStanzaSource;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.StanzaDropReason;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * The rules for stanzas that a session had not acknowledged when it ended (XEP-0198 5), and for those that arrive too late.
 *
 * <p>A session that replaces another gets that one's unacknowledged messages and IQ results. Of the other stanzas for a predecessor, a message
 * gets a delay stamp, a request is returned, and presence is dropped. A new session's messages of the first 30 s, up to 4 MiB, are kept until
 * its client sends something, because it cannot enable acknowledgements before they arrive.
 */
public final class UndeliveredStanzaPolicy {
    private static final String DELAY = "urn:xmpp:delay";

    private final ClusterSessionDirectory directory;
    private final StanzaBouncer bounces;
    private final RouteMeters meters;

    public UndeliveredStanzaPolicy(ClusterSessionDirectory directory, StanzaBouncer bounces, RouteMeters meters) {
        this.directory = directory;
        this.bounces = bounces;
        this.meters = meters;
    }

    /**
     * Returns what a recipient gets of a stanza that its duplicate filter has recorded, or null if the stanza was dropped
     * or returned. A late stanza for a session that has replaced another was sent to that one, and follows its rules.
     */
    @Nullable
    Stanza admit(Endpoint recipient, Arrival arrival, boolean copy, Envelope envelope) {
        Stanza stanza = envelope.stanza();
        if (arrival == Arrival.DUPLICATE) {
            meters.dropped(StanzaDropReason.TWICE);
            return null;
        }
        if (arrival == Arrival.IN_ORDER || stanza.isError() || (stanza instanceof Iq iq && !iq.isRequest())) {
            return stanza;
        }
        if (arrival == Arrival.UNKNOWN && !copy && !envelope.isRedelivery() && StanzaBouncer.mayBounce(stanza)) {
            bounces.bounce(envelope, StanzaBouncer.TOO_LATE);
            return null;
        }
        if (!(recipient instanceof ClientSession session
                && (session.hasReplacedAnother()
                        || (arrival == Arrival.LATE && !copy && !session.hasMigrated() && isDirect(envelope))))) {
            return stanza;
        }
        if (stanza instanceof Message message) {
            return withDelayStamp(message, session.since());
        }
        bounceOrDrop(envelope);
        return null;
    }

    /**
     * Returns whether a stanza has come straight from its sender. That route keeps the order until the recipient moves, so a
     * late stanza on it is resent, and its first copy was handled before the recipient's session began.
     */
    private static boolean isDirect(Envelope envelope) {
        return envelope.hops() == 0
                ? envelope.source() instanceof Endpoint
                : envelope.hops() == 1 && envelope.source() instanceof OtherNodeStanzaSource;
    }

    /** Bounces an IQ request, and drops presence, which was meant only for the ended session. */
    void bounceOrDrop(Envelope envelope) {
        if (envelope.stanza() instanceof Iq) {
            bounces.bounce(envelope, StanzaBouncer.SESSION_ENDED);
        } else {
            meters.dropped(StanzaDropReason.PRESENCE_TO_NOBODY);
        }
    }

    /** Returns a stanza that was meant for a deleted account. Presence and carbon copies have no sender who waits for an error. */
    public void refuseForDeletedAccount(Envelope envelope, boolean copy) {
        if (envelope.stanza() instanceof Presence) {
            meters.dropped(StanzaDropReason.PRESENCE_TO_NOBODY);
        } else if (copy && envelope.stanza().to() instanceof FullJid) {
            meters.dropped(StanzaDropReason.COPY);
        } else {
            bounces.bounce(envelope, StanzaBouncer.SESSION_ENDED);
        }
    }

    /**
     * Returns whether another resource of the account has received the message, so that rerouting would show it twice.
     * This can be so in two ways: a message to the bare JID goes to all resources with the highest priority, and
     * resources with carbons enabled get a copy of a chat message.
     *
     * @param position see {@link org.trestle.xmpp.session.FailoverRouting#rerouteUnacknowledged}
     */
    boolean isDeliveredToOtherResource(Message message, boolean copy, long position, String session) {
        Jid to = message.to();
        if (to == null) {
            return true;
        }
        boolean isCarbon = copy && to instanceof FullJid;
        return isCarbon || (isCopied(message, copy) && hasOther(to, copy, position, session));
    }

    private static boolean isCopied(Message message, boolean copy) {
        return copy || message.type() == Message.Type.CHAT;
    }

    private boolean hasOther(Jid to, boolean copy, long position, String session) {
        for (Binding binding : directory.bindings(to.bare().toString())) {
            if (binding.index() <= position
                    && !binding.session().equals(session)
                    && (SessionAvailabilityCodec.wantsCarbons(binding)
                            || (copy && SessionAvailabilityCodec.priority(binding) >= 0))) {
                return true;
            }
        }
        return false;
    }

    /** Adds a delay stamp (XEP-0203), unless the message already has one. */
    static Message withDelayStamp(Message message, Instant at) {
        Jid to = message.to();
        if (to == null || message.isError() || message.child("delay", DELAY) != null) {
            return message;
        }
        Element delay = Element.of("delay", DELAY)
                .attribute("from", to.domain())
                .attribute("stamp", at.truncatedTo(ChronoUnit.MILLIS).toString())
                .build();
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        content.writeBytes(message.payload());
        content.writeBytes(XmlWriter.text(delay, Namespaces.CLIENT).getBytes(StandardCharsets.UTF_8));
        return new Message(
                message.type(), to, message.from(), message.id(), message.lang(), Payload.of(content.toByteArray()));
    }
}
