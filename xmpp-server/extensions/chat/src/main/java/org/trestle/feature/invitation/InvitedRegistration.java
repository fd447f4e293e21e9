package org.trestle.feature.invitation;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.feature.invitation.InvitationRedeemer.Refusal;
import org.trestle.feature.invitation.InvitationRedeemer.RefusedException;
import org.trestle.feature.invitation.InvitationStore.Stored;
import org.trestle.feature.register.RegistrationTokens;
import org.trestle.feature.roster.SubscriptionTokens;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.stream.UnauthenticatedClient;

/** Lets a client that has presented a token register an account, or reset its password (XEP-0445). Thread-safe. */
final class InvitedRegistration implements RegistrationTokens {
    private final InvitationStore store;
    private final InvitationRedeemer redeemer;

    InvitedRegistration(InvitationStore store, InvitationRedeemer redeemer) {
        this.store = store;
        this.redeemer = redeemer;
    }

    /** Answers the request in which a client presents its token. */
    CompletionStage<Stanza> preauthenticate(String domain, Iq request, UnauthenticatedClient client) {
        Element preauth = request.child("preauth", SubscriptionTokens.NAMESPACE);
        String token = preauth == null ? null : preauth.attribute("token");
        if (token == null || request.type() != Iq.Type.SET) {
            return answer(request, StanzaError.of(Condition.BAD_REQUEST, "preauth needs the type set and a token"));
        }
        try {
            Stored stored = redeemer.check(token, client.network());
            if (!stored.invitation().domain().equals(domain)
                    || stored.invitation().kind() == Invitation.Kind.CONTACT) {
                return answer(
                        request,
                        StanzaError.of(Condition.ITEM_NOT_FOUND, "this link does not create an account at " + domain));
            }
            client.set(Stored.class, stored);
            return CompletableFuture.completedFuture(request.result());
        } catch (RefusedException refused) {
            return answer(request, error(refused.refusal));
        }
    }

    @Override
    public boolean exist() {
        return !store.isEmpty();
    }

    @Override
    public boolean isReserved(String jid) {
        return store.forAccount(jid) != null;
    }

    @Override
    public boolean hasPresented(UnauthenticatedClient client) {
        return client.get(Stored.class) != null;
    }

    @Override
    public CompletionStage<Stanza> register(
            Iq request, UnauthenticatedClient client, String username, String password) {
        return redeemer.redeem(Objects.requireNonNull(client.get(Stored.class)), username, password)
                .<Stanza>thenApply(jid -> request.result())
                .exceptionallyCompose(failure -> answer(request, error(InvitationRedeemer.refusalOf(failure))));
    }

    private static CompletionStage<Stanza> answer(Iq request, StanzaError error) {
        return CompletableFuture.completedFuture(Objects.requireNonNull(error.error(request)));
    }

    private static StanzaError error(Refusal refusal) {
        Condition condition = switch (refusal) {
            case INVALID_LINK -> Condition.ITEM_NOT_FOUND;
            case TOO_OFTEN, BUSY -> Condition.RESOURCE_CONSTRAINT;
            case WRONG_NAME, INVALID_NAME, INVALID_PASSWORD, WEAK_PASSWORD -> Condition.NOT_ACCEPTABLE;
            case NAME_TAKEN -> Condition.CONFLICT;
            case NOT_AVAILABLE -> Condition.NOT_ALLOWED;
        };
        return StanzaError.of(condition, refusal.message);
    }
}
