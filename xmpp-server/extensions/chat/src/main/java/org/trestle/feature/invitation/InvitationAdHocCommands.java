package org.trestle.feature.invitation;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeParts;
import org.trestle.auth.accounts.AccountException;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.feature.invitation.Invitation.Kind;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.feature.AdHocCommand;
import org.trestle.xmpp.feature.AdHocStep;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.session.UserSession;

/** The commands with which users invite contacts, and administrators invite new users (XEP-0401). Thread-safe. */
public final class InvitationAdHocCommands {
    public static final LimitedRate INVITATIONS = new LimitedRate(
            "invitations",
            new RateLimit(20, Duration.ofDays(1)),
            "Invitations that a user who is no administrator creates from a client",
            "`resource-constraint`.");

    private static final String NODE_PREFIX = "urn:xmpp:invite#";
    private static final String USERNAME = "username";
    private static final String SUBSCRIPTION = "roster-subscription";

    private final FeatureContext context;
    private final FeatureServices services;
    private final InvitationStore store;
    private final KeyedRateLimiter rate;
    private final SecureRandom random = new SecureRandom();

    private record Command(
            String node, String title, Predicate<String> permitted, Function<Jid, CompletionStage<AdHocStep>> first)
            implements AdHocCommand {
        @Override
        public boolean permits(Jid requester) {
            return permitted.test(requester.bare().toString());
        }

        @Override
        public CompletionStage<AdHocStep> begin(Jid requester) {
            return first.apply(requester);
        }
    }

    private final NodeParts parts;

    /** Supplies the HTTPS origin for links that the users of a domain pass on, or null if HTTPS is off. */
    interface LinkOrigin {
        @Nullable
        String of(String domain);
    }

    InvitationAdHocCommands(FeatureContext context, InvitationStore store, NodeParts parts) {
        this.parts = parts;
        this.context = context;
        this.services = context.services();
        this.store = store;
        this.rate = new KeyedRateLimiter(INVITATIONS, services.timers()::nanos);
    }

    List<AdHocCommand> all() {
        Accounts accounts = services.accounts();
        return List.of(
                new Command(NODE_PREFIX + "invite", "Invite a Contact", accounts::isRegistered, this::invite),
                new Command(
                        NODE_PREFIX + "create-account", "Invite a New User", accounts::isAdmin, this::askForAccount));
    }

    private CompletionStage<AdHocStep> invite(Jid requester) {
        String inviter = requester.bare().toString();
        boolean admin = services.accounts().isAdmin(inviter);
        if (!admin && !rate.tryAcquire(inviter)) {
            return AdHocStep.refused(StanzaError.of(
                    Condition.RESOURCE_CONSTRAINT, "you have created too many invitations; try again tomorrow"));
        }
        boolean mayRegister = store.mayInviteNewUsers(inviter)
                && !context.isReserved(requester.domain())
                && !services.accounts().hasExternalSource(requester.domain());
        return issue(requester, mayRegister ? Kind.CONTACT_OR_ACCOUNT : Kind.CONTACT, null);
    }

    private CompletionStage<AdHocStep> askForAccount(Jid requester) {
        DataForm form = DataForm.of(
                DataForm.Type.FORM,
                NODE_PREFIX + "create-account",
                "Invite a New User",
                "Leave the name empty to let the new user choose it.",
                List.of(
                        Field.of(Field.Kind.TEXT_SINGLE, USERNAME, "User name"),
                        Field.of(Field.Kind.BOOLEAN, SUBSCRIPTION, "Add the new user to my contacts")));
        return AdHocStep.ask(form, submitted -> createAccount(requester, submitted));
    }

    private CompletionStage<AdHocStep> createAccount(Jid requester, DataForm form) {
        String username = Objects.requireNonNullElse(form.value(USERNAME), "");
        String subscription = form.value(SUBSCRIPTION);
        String account;
        try {
            account = username.isBlank()
                    ? null
                    : CredentialNormalizer.bareJid(CredentialNormalizer.username(username) + "@" + requester.domain());
        } catch (IllegalArgumentException invalid) {
            return AdHocStep.badPayload(String.valueOf(invalid.getMessage()));
        }
        return issue(
                requester,
                "1".equals(subscription) || "true".equals(subscription) ? Kind.CONTACT_OR_ACCOUNT : Kind.ACCOUNT,
                account);
    }

    private CompletionStage<AdHocStep> issue(Jid requester, Kind kind, @Nullable String account) {
        if (!(services.localSession(requester) instanceof UserSession session)
                || !session.loop().inEventLoop()) {
            return AdHocStep.refused(StanzaError.of(Condition.NOT_AUTHORIZED, "this session has ended; log in again"));
        }
        Invitation invitation = new Invitation(
                kind,
                requester.domain(),
                account,
                store.issuer(requester.bare().toString(), session.credential()),
                List.of(),
                "",
                store.expiryAfter(InvitationStore.DEFAULT_LIFETIME),
                null);
        return store.issue(invitation, random)
                .thenCompose(issued -> AdHocStep.done(result(invitation, issued.token())))
                .exceptionallyCompose(failure -> AdHocStep.refused(
                        FailureCauses.cause(failure) instanceof AccountException refused
                                ? StanzaError.of(
                                        refused.category() == ErrorCategory.BUSY
                                                ? Condition.RESOURCE_CONSTRAINT
                                                : Condition.CONFLICT,
                                        String.valueOf(refused.getMessage()))
                                : CommitFailureStanzaErrors.error(
                                        failure, "the cluster did not store the invitation; try again")));
    }

    private DataForm result(Invitation invitation, String token) {
        List<Field> fields = new ArrayList<>();
        fields.add(Field.of(Field.Kind.TEXT_SINGLE, "uri", "Link for XMPP apps", invitation.uri(token)));
        String origin = parts.findOr(LinkOrigin.class, domain -> null).of(invitation.domain());
        if (origin != null) {
            fields.add(
                    Field.of(Field.Kind.TEXT_SINGLE, "landing-url", "Web link", InvitationRoute.link(origin, token)));
        }
        fields.add(Field.of(
                Field.Kind.TEXT_SINGLE,
                "expire",
                "Valid until",
                invitation.expires().toString()));
        return DataForm.result(NODE_PREFIX + "invitation", fields);
    }
}
