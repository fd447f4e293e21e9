package org.trestle.feature.federation.session;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.concurrent.CompletionStage;
import org.trestle.base.budget.Priority;
import org.trestle.base.crypto.Hmac;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer;
import org.trestle.xmpp.endpoint.order.SenderStanzaSequencer.StreamPosition;
import org.trestle.xmpp.stream.XmppStream;

/**
 * Represents a sender on another server as a local endpoint, so that its stanzas can be routed. It has the priority of
 * an anonymous user. Its ID is derived from its address alone. A remote room occupant therefore stays in its rooms when
 * its server reconnects, even to another node.
 */
final class FederatedStanzaSender extends Endpoint {
    private static final StanzaError REFUSED_BEFORE = StanzaError.of(
                    StanzaError.Condition.RECIPIENT_UNAVAILABLE, "the first copy was returned")
            .withUnknownOutcome();

    private final Jid address;
    private final InboundStanzaHandler stanzas;
    private final boolean numbered;

    /**
     * Creates the endpoint for a remote sender.
     *
     * @param numbered whether each stanza gets its position in the stream as its sequence number. This is false for
     *     stanzas to services such as rooms: they expect separate numbers for each sender, but one stream carries many
     *     senders.
     */
    FederatedStanzaSender(
            Jid address, boolean numbered, InboundStanzaHandler stanzas, XmppStream stream, EndpointContext context) {
        super(sessionId(address), Priority.ANONYMOUS, stream, context);
        this.address = address;
        this.numbered = numbered;
        this.stanzas = stanzas;
    }

    /**
     * Routes a stanza unless the peer will resend it. An earlier stanza may then have failed without an error, and this
     * one would overtake it. In an archive it would also make the earlier one look like a duplicate.
     */
    @Override
    public void handle(Stanza stanza) {
        if (willResend()) {
            stanzas.abortSuperseded();
        } else if (mayBeResending() && stanzas.refusals().contains(sequenceId(), sequenceNumber(), stanza)) {
            // The link drops this error as a duplicate, unless the first one was lost.
            context().router().refuse(stanza, REFUSED_BEFORE, sequenceId(), sequenceNumber());
        } else {
            context().router().route(stanza, this);
        }
    }

    /**
     * Derives the session ID from the sender's address. The hash must be collision-resistant, because a sender with the
     * same ID as another could act as that sender in rooms.
     */
    private static String sessionId(Jid address) {
        byte[] hash = Hmac.of("HmacSHA256", new byte[1], address.toString().getBytes(StandardCharsets.UTF_8));
        return FederationGateway.SESSION_PREFIX + Base64.getUrlEncoder().encodeToString(Arrays.copyOf(hash, 18));
    }

    @Override
    public Jid address() {
        return address;
    }

    @Override
    public boolean isResumable() {
        return stanzas.isResumable();
    }

    @Override
    protected SenderStanzaSequencer order() {
        return stanzas.order();
    }

    @Override
    protected StreamPosition receivedPosition() {
        return new StreamPosition(
                numbered && stanzas.isResumable() ? stanzas.duplicateScope() : id(),
                numbered ? stanzas.sequenceNumber() : 0,
                numbered ? stanzas.hasResumedRecently() : stanzas.mayBeResending());
    }

    @Override
    protected void deferReceivedAckUntil(CompletionStage<?> written) {
        stanzas.deferAckUntil(written);
    }

    @Override
    protected void limitDeferred(Stanza stanza, CompletionStage<?> handled) {
        stanzas.pending(stanza, handled);
    }

    @Override
    public boolean willResend() {
        return isResumable() && stanzas.isSuperseded();
    }

    @Override
    public void stanza(Stanza stanza) {
        order().receive(stanza, this);
    }

    @Override
    protected long stateBytes() {
        return 0;
    }

    @Override
    public void ping() {
        stream().keepAlive();
    }

    @Override
    protected void onClosed() {
        // No cleanup is needed. Only InboundStanzaHandler refers to this object, and it creates a replacement when the
        // next stanza arrives.
    }
}
