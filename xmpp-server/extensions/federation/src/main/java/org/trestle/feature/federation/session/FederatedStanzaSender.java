package org.trestle.feature.federation.session;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.crypto.Hmac;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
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

    private record Request(int hash, String sequenceId, int number) {}

    private final Jid address;
    private final InboundStanzaHandler stanzas;
    private final boolean toAccounts;
    private @Nullable Request lastRequest;

    /**
     * Creates the endpoint for a remote sender.
     *
     * @param toAccounts whether it routes the stanzas of all senders to accounts, or those of one sender to services
     */
    FederatedStanzaSender(
            Jid address, boolean toAccounts, InboundStanzaHandler stanzas, XmppStream stream, EndpointContext context) {
        super(sessionId(address), Priority.ANONYMOUS, stream, context);
        this.address = address;
        this.toAccounts = toAccounts;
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
            lastRequest = toAccounts || sequenceNumber() == 0
                    ? null
                    : new Request(hashOf(stanza, stanza.to()), sequenceId(), sequenceNumber());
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
    public @Nullable String acknowledgementScope() {
        return stanzas.acknowledgementScope();
    }

    @Override
    protected SenderStanzaSequencer order() {
        return stanzas.order();
    }

    @Override
    protected StreamPosition receivedPosition() {
        return stanzas.position(id(), toAccounts);
    }

    @Override
    public @Nullable CompletionStage<?> awaitJournal() {
        return stanzas.awaitJournal();
    }

    /**
     * Gives a service's error the number of the stanza that it refuses, so that a resent copy has no effect. That is the
     * last one, because a sender's next stanza waits until its change has finished.
     */
    @Override
    protected boolean write(Stanza stanza, @Nullable StanzaSource source, boolean copy, StanzaOrigin origin) {
        Request request = lastRequest;
        if (request == null || !stanza.isError() || request.hash() != hashOf(stanza, stanza.from())) {
            return super.write(stanza, source, copy, origin);
        }
        lastRequest = null;
        context().router().routeRefusal(stanza, request.sequenceId(), request.number());
        return true;
    }

    /** Returns a value that a stanza for a service has in common with its error. */
    private static int hashOf(Stanza stanza, @Nullable Jid service) {
        return Objects.hash(stanza.name(), stanza.id(), service);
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
