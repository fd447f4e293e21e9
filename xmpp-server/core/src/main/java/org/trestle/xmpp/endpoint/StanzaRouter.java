package org.trestle.xmpp.endpoint;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.endpoint.order.DeliveryPaths;

/** The interface through which endpoints route stanzas. The route package implements it. */
public interface StanzaRouter {

    /**
     * Routes a stanza.
     *
     * @param stanza a stanza with {@code to} and {@code from}; the caller has verified that the sender may use this
     *     {@code from}
     * @param source the sender to pause if the recipient is slow; null for the server's own stanzas
     */
    void route(Stanza stanza, @Nullable StanzaSource source);

    /**
     * Routes the stanza that an endpoint has just received, on its event loop. Unlike the presence that the server derives from
     * it, a directed presence then keeps the sender's sequence number, so that its recipient can discard a duplicate.
     */
    default void routeReceived(Stanza stanza, Endpoint sender) {
        route(stanza, sender);
    }

    /** Returns the stage for which a peer's request must wait, because it may change the settings of a call, or null. */
    default @Nullable CompletionStage<Optional<StanzaError>> prepareRequest(Iq request, Jid sender) {
        return null;
    }

    /**
     * Routes a stanza that a service addresses to somebody because {@code originator} has asked for it. The originator's
     * restrictions apply to it: the recipient's block list, the federation rules, and the confinement of anonymous users
     * and guests to this server.
     *
     * @return the error for the originator, or null if the stanza was routed or must be dropped without a reply
     */
    @Nullable
    StanzaError routeOnBehalfOf(Jid originator, Stanza stanza, @Nullable StanzaSource source);

    /** Answers a numbered stanza with an error. If its sender resends the stanza after a failover, it is ignored. */
    default void refuse(Stanza stanza, StanzaError error, String sequenceId, int sequenceNumber) {
        Stanza reply = error.error(stanza);
        if (reply != null) {
            route(reply, null);
        }
    }

    /** Like {@link #refuse}, for an error that the caller has built. */
    default void routeRefusal(Stanza error, String sequenceId, int sequenceNumber) {
        route(error, null);
    }

    /**
     * Routes a message again after a short pause, or when this node is back in service, even after a restart. Returns
     * false if the message cannot be buffered. Thread-safe.
     */
    boolean routeWhenServing(Message message, StanzaOrigin origin);

    /**
     * Brings a recipient up to date with the presence of a session or an account, by a probe in the recipient's name (RFC 6121 4.3). The
     * publisher checks the authorization, and answers in order with its other presence, so a needless call only repeats a stanza.
     */
    default void refreshPresence(Jid publisher, Jid recipient) {
        route(Presence.of(Presence.Type.PROBE, recipient, publisher), null);
    }

    /** Sends the subscribers on another server the presence of this node's sessions again, and the recent departures. Thread-safe. */
    default void repeatPresenceTo(String remoteDomain) {}

    /** Returns whether a feature of this server serves the domain. */
    default boolean isServiceDomain(String domain) {
        return false;
    }

    /** Returns the operations that keep a sender's stanzas in order on their different paths. */
    DeliveryPaths paths();
}
