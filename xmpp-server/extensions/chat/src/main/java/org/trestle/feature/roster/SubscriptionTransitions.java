package org.trestle.feature.roster;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;

/** The state transitions of subscription stanzas (RFC 6121 3 and appendix A), as pure functions. */
final class SubscriptionTransitions {

    /**
     * The effect of a stanza that an account sends or receives.
     *
     * @param contact the account's record of the contact afterwards
     * @param forwarded whether the stanza is routed to the contact, or delivered to the account's clients
     * @param answer the type of the server's reply on behalf of the account, or null
     */
    record Step(Contact contact, boolean forwarded, Presence.@Nullable Type answer) {}

    /**
     * The result of applying an inbound subscription stanza to a roster.
     *
     * @param roster the new roster; if the account's clients must receive the stanza, it is attached as a
     *     {@link Roster.Notice}
     * @param answer the type of the server's reply on behalf of the account, or null
     */
    record Received(Roster roster, Presence.@Nullable Type answer) {}

    private SubscriptionTransitions() {}

    /** Applies a subscription stanza from a contact to the account's roster. */
    static Received received(Roster roster, Jid from, Presence.Type type, SubscriptionStanzaPayload content) {
        Step step = inbound(roster.contact(from), type, content);
        Roster next = roster.with(step.contact());
        return new Received(step.forwarded() ? next.with(new Roster.Notice(type, from, content)) : next, step.answer());
    }

    /** Computes the effect of a subscription stanza that one of the account's clients sends (RFC 6121 A.2). */
    static Step outbound(Contact contact, Presence.Type type) {
        SubscriptionState state = contact.state();
        return switch (type) {
            case SUBSCRIBE -> new Step(contact.inRoster().with(state.withOut(true)), true, null);
            case UNSUBSCRIBE -> new Step(contact.with(state.withTo(false).withOut(false)), true, null);
            case SUBSCRIBED -> approve(contact);
            case UNSUBSCRIBED ->
                new Step(
                        contact.with(state.withFrom(false).withIn(false)).approved(false),
                        state.from() || state.in(),
                        null);
            case AVAILABLE, UNAVAILABLE, ERROR, PROBE ->
                throw new IllegalArgumentException(type + " is not a subscription type");
        };
    }

    /** Approves a request (A.2.3), or pre-approves it if none is pending (3.4.2). */
    private static Step approve(Contact contact) {
        SubscriptionState state = contact.state();
        if (state.in()) {
            return new Step(contact.inRoster().with(state.withFrom(true)), true, null);
        }
        return new Step(state.from() ? contact : contact.inRoster().approved(true), false, null);
    }

    /** Computes the effect of a subscription stanza that the contact sends (RFC 6121 A.3). */
    static Step inbound(Contact contact, Presence.Type type, SubscriptionStanzaPayload content) {
        SubscriptionState state = contact.state();
        return switch (type) {
            case SUBSCRIBE -> requested(contact, content);
            case SUBSCRIBED -> new Step(state.out() ? contact.with(state.withTo(true)) : contact, state.out(), null);
            case UNSUBSCRIBE ->
                new Step(contact.with(state.withFrom(false).withIn(false)), state.from() || state.in(), null);
            case UNSUBSCRIBED ->
                new Step(contact.with(state.withTo(false).withOut(false)), state.to() || state.out(), null);
            case AVAILABLE, UNAVAILABLE, ERROR, PROBE ->
                throw new IllegalArgumentException(type + " is not a subscription type");
        };
    }

    /**
     * Applies a subscription request from a contact. If the contact is already subscribed or pre-approved, the server
     * confirms the request immediately. If an earlier request is still pending, the new one is ignored (RFC 6121
     * 3.1.3).
     */
    private static Step requested(Contact contact, SubscriptionStanzaPayload content) {
        SubscriptionState state = contact.state();
        if (state.from()) {
            return new Step(contact, false, Presence.Type.SUBSCRIBED);
        }
        if (contact.approved()) {
            return new Step(contact.approved(false).with(state.withFrom(true)), false, Presence.Type.SUBSCRIBED);
        }
        return state.in() ? new Step(contact, false, null) : new Step(contact.withRequest(content), true, null);
    }
}
