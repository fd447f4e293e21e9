package org.trestle.xmpp.route.delivery;

import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ReturnCause;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.RouteMeters;
import org.trestle.xmpp.route.bus.StanzaDropReason;

/** Returns undeliverable stanzas to their senders as errors, where an error is allowed (RFC 6120 8.3.1, RFC 6121 8). */
public final class StanzaBouncer {

    public static final StanzaError SERVICE_UNAVAILABLE = StanzaError.of(Condition.SERVICE_UNAVAILABLE);
    public static final StanzaError NODE_UNREACHABLE = StanzaError.of(
            Condition.RECIPIENT_UNAVAILABLE, "the node of the recipient cannot be reached at the moment; try again");
    static final StanzaError NODE_LOST = StanzaError.of(
            Condition.RECIPIENT_UNAVAILABLE,
            "the recipient's node failed; this stanza may or may not have been delivered");
    static final StanzaError SESSION_ENDED = StanzaError.of(
            Condition.SERVICE_UNAVAILABLE,
            "the recipient's session has ended; this stanza may or may not have been delivered");
    public static final StanzaError COMPONENT_DISCONNECTED =
            StanzaError.of(Condition.RECIPIENT_UNAVAILABLE, ReturnCause.NOT_CONNECTED_TEXT);
    public static final StanzaError COMPONENT_LOST = StanzaError.of(
            Condition.RECIPIENT_UNAVAILABLE,
            ReturnCause.CONNECTION_LOST_TEXT + "; this stanza may or may not have been delivered");
    public static final StanzaError QUEUE_FULL =
            StanzaError.of(Condition.RESOURCE_CONSTRAINT, ReturnCause.QUEUE_FULL_TEXT + "; try again later");
    static final StanzaError RECIPIENT_MOVED = StanzaError.of(
            Condition.RECIPIENT_UNAVAILABLE, "the recipient moved while this stanza was in flight; try again");

    static final StanzaError TOO_LATE = StanzaError.of(
                    Condition.RECIPIENT_UNAVAILABLE, "too many later stanzas have arrived to recognize a duplicate")
            .withUnknownOutcome();
    static final StanzaError ONLY_ARCHIVED = StanzaError.of(
                    Condition.RESOURCE_CONSTRAINT,
                    "the message is in the recipient's archive, but too many were in flight")
            .withUnknownOutcome();
    static final StanzaError OVERTAKEN = StanzaError.of(
            Condition.RECIPIENT_UNAVAILABLE,
            "the recipient moved while this stanza was in flight and has already received later "
                    + "ones; send it again");

    private final Consumer<Envelope> router;
    private final RouteMeters meters;
    private final BiConsumer<Stanza, StanzaError> onReturned;

    /** @param onReturned gets each stanza that is returned, with its error */
    public StanzaBouncer(Consumer<Envelope> router, RouteMeters meters, BiConsumer<Stanza, StanzaError> onReturned) {
        this.onReturned = onReturned;
        this.router = router;
        this.meters = meters;
    }

    /** Answers with {@code error}, or drops and counts a stanza that must not be answered. */
    public void bounce(Stanza stanza, StanzaError error) {
        bounce(new Envelope(stanza, null, 0), error);
    }

    /** Like {@link #bounce(Stanza, StanzaError)}, but also keeps a later copy of a numbered stanza from being delivered. */
    public void bounce(Envelope envelope, StanzaError error) {
        Stanza stanza = envelope.asSent();
        Stanza reply = mayBounce(stanza) ? qualified(error, envelope).error(stanza) : null;
        if (reply == null || reply.to() == null) {
            meters.dropped(dropReason(stanza));
        } else {
            meters.bounced(error.condition());
            onReturned.accept(stanza, error);
            send(reply, envelope.session(), envelope.sequenceNumber());
        }
    }

    /** Routes an error with the number of the stanza that it refuses. */
    public void send(Stanza error, String sequenceId, int number) {
        router.accept(new Envelope(error, null, 0, number == 0 ? "" : StanzaOrigin.refusalOf(sequenceId), number));
    }

    /**
     * Returns the error that tells a component what it has missed because of a limit. Its stream is not ended instead, because that
     * would let any user interrupt its calls.
     */
    public static Envelope lossNotice(LocalDomains domains, Jid component, String text) {
        Jid server = Jid.of(domains.serverOf(component.domain()));
        Element error = StanzaError.of(Condition.RESOURCE_CONSTRAINT, text).element();
        return new Envelope(Message.of(Message.Type.ERROR, server, component, error), null, 0);
    }

    /** An error for a stanza that is resent or routed again after a failure must not claim that the stanza had no effect. */
    private static StanzaError qualified(StanzaError error, Envelope envelope) {

        boolean isRoutedAgain = envelope.isRedelivery() || (envelope.source() == null && envelope.hops() > 0);
        return isRoutedAgain || envelope.mayBeResent() ? error.withUnknownOutcome() : error;
    }

    /**
     * Returns whether the stanza may be answered with an error. Among presence stanzas, only available presence and the
     * subscription types (RFC 6121 3) are bounced. No sender waits for an error to unavailable presence.
     */
    static boolean mayBounce(Stanza stanza) {
        return !(stanza instanceof Presence presence)
                || presence.type() == Presence.Type.AVAILABLE
                || isSubscription(presence.type());
    }

    /** Returns whether the type is one of the subscription types of RFC 6121 3. */
    public static boolean isSubscription(Presence.Type type) {
        return switch (type) {
            case SUBSCRIBE, SUBSCRIBED, UNSUBSCRIBE, UNSUBSCRIBED -> true;
            case AVAILABLE, UNAVAILABLE, ERROR, PROBE -> false;
        };
    }

    private static StanzaDropReason dropReason(Stanza stanza) {
        if (stanza.isError()) {
            return StanzaDropReason.ERROR_TO_NOBODY;
        }
        return stanza instanceof Iq ? StanzaDropReason.RESULT_TO_NOBODY : StanzaDropReason.PRESENCE_TO_NOBODY;
    }
}
