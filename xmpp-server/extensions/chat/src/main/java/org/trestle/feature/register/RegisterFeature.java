package org.trestle.feature.register;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.AccountException;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.base.budget.AccessRule;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.budget.RequestCost;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.feature.CredentialStrength;
import org.trestle.xmpp.feature.Feature;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureContext.Stage;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.feature.ImplementedSpecification;
import org.trestle.xmpp.feature.IqHandlerScope;
import org.trestle.xmpp.feature.IqRequest;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.policy.CommitFailureStanzaErrors;
import org.trestle.xmpp.stream.UnauthenticatedClient;

/**
 * Implements XEP-0077 with the fields username and password. Users can remove their account and change their password;
 * a new password is effective on all nodes when the response arrives, and logs out the other devices. New accounts can be
 * registered with an invitation, or at a limited rate per address if the operator has enabled that.
 */
public final class RegisterFeature implements Feature {
    public static final LimitedRate REGISTRATIONS = new LimitedRate(
            "registrations",
            new RateLimit(5, Duration.ofHours(1)),
            "In-band registrations per network",
            "The registration is refused.");

    /** Whether anyone may register. Registration is disabled if the row is absent. */
    public static final ClusterWideSetting<Boolean> ENABLED = ClusterWideSetting.flag("registration");

    static final String NAMESPACE = "jabber:iq:register";
    static final String STREAM_FEATURE = "http://jabber.org/features/iq-register";

    private static final Logger LOG = LoggerFactory.getLogger(RegisterFeature.class);

    private volatile @Nullable RegistrationTokens tokens;

    /** Lets the holders of these tokens register. It is called while the features are installed. */
    public void acceptTokens(RegistrationTokens accepted) {
        tokens = accepted;
    }

    @Override
    public ImplementedSpecification info() {
        return new ImplementedSpecification("XEP-0077", "In-Band Registration", "2.4");
    }

    @Override
    public void install(FeatureContext context) {
        FeatureServices services = context.services();
        NewAccounts newAccounts = new NewAccounts(services);
        context.disco(NAMESPACE, IqHandlerScope.SERVER);
        context.advertise(
                Stage.BEFORE_LOGIN,
                () -> isOpen(services) || (tokens != null && tokens.exist())
                        ? Element.of("register", STREAM_FEATURE).build()
                        : null);
        context.preAuthIq(
                "query",
                NAMESPACE,
                AccessRule.EVERYONE.costing(RequestCost.KEY_DERIVATION),
                (domain, request, client) -> tokensOf(client) != null
                                || (isOpen(services)
                                        && !context.isReserved(domain)
                                        && !services.accounts().hasExternalSource(domain))
                        ? newAccounts.answer(domain, request, client)
                        : CompletableFuture.completedFuture(refusal(
                                request,
                                StanzaError.of(
                                        Condition.SERVICE_UNAVAILABLE,
                                        "only the operator of this server can create accounts"))));
        // A request without a recipient is addressed to the sender's own account.
        for (IqHandlerScope scope : List.of(IqHandlerScope.SERVER, IqHandlerScope.ACCOUNT)) {
            context.iq(
                    Iq.Type.GET,
                    "query",
                    NAMESPACE,
                    scope,
                    AccessRule.REGISTERED.costing(RequestCost.MEMORY),
                    request -> show(services, request));
            context.iq(
                    Iq.Type.SET,
                    "query",
                    NAMESPACE,
                    scope,
                    AccessRule.REGISTERED.costing(RequestCost.KEY_DERIVATION),
                    request -> change(services, request));
        }
    }

    /** Returns the tokens if this client has presented one, and otherwise null. */
    private @Nullable RegistrationTokens tokensOf(UnauthenticatedClient client) {
        RegistrationTokens accepted = tokens;
        return accepted != null && accepted.hasPresented(client) ? accepted : null;
    }

    private static boolean isOpen(FeatureServices services) {
        return ENABLED.get(services.cluster().tables()) != null;
    }

    /** Returns the requester's account if it is a local one. Otherwise refuses the request and returns null. */
    private static @Nullable Jid account(FeatureServices services, IqRequest request) {
        Jid from = request.iq().from();
        Jid account = from == null ? null : from.bare();
        if (account == null || account.local() == null || !services.domains().test(account.domain())) {
            request.refuse(StanzaError.of(Condition.NOT_ALLOWED, "you have no account on this server"));
            return null;
        }
        if (!services.accounts().exists(account.toString())) {
            request.refuse(StanzaError.of(Condition.REGISTRATION_REQUIRED));
            return null;
        }
        return account;
    }

    private static void show(FeatureServices services, IqRequest request) {
        Jid account = account(services, request);
        if (account != null) {
            request.answer(Element.of("query", NAMESPACE)
                    .child("registered")
                    .child("username", String.valueOf(account.local()))
                    .child("password")
                    .build());
        }
    }

    private static void change(FeatureServices services, IqRequest request) {
        Jid account = account(services, request);
        Element query = request.element();
        if (account == null) {
            return;
        }
        if (!CredentialStrength.of(services, Objects.requireNonNull(request.iq().from()))
                .mayChange(account.toString())) {
            request.refuse(CredentialStrength.REFUSAL);
        } else if (query.child("remove", NAMESPACE) == null) {
            password(services, account, request);
        } else if (query.children().size() == 1) {
            remove(services, account.toString(), request);
        } else {
            request.refuse(StanzaError.of(
                    Condition.BAD_REQUEST, "a request to remove the account must contain only 'remove'"));
        }
    }

    /**
     * Removes the requester's account in three steps: commits an expiry time of now, sends the response, and deletes
     * the account, which closes its streams. If this node fails after the response, the account is still deleted,
     * because it has expired.
     */
    private static void remove(FeatureServices services, String account, IqRequest request) {
        services.accounts().expireAt(account, services.timers().confirmedNow()).whenComplete((done, failed) -> {
            if (failed != null) {
                request.refuse(toStanzaError(failed));
                return;
            }
            request.answer();
            services.accounts().del(account).whenComplete((gone, later) -> {
                if (later != null) {
                    LOG.debug(
                            "cannot delete account {} now; it will be deleted as an expired account: {}",
                            account,
                            later.getMessage());
                }
            });
        });
    }

    private static void password(FeatureServices services, Jid account, IqRequest request) {
        String username = text(request.element(), "username");
        String password = text(request.element(), "password");
        LoginCredential requester = services.credentialOf(request);
        if (username == null || password == null) {
            request.refuse(StanzaError.of(Condition.BAD_REQUEST, "both username and password are required"));
        } else if (!isOwn(username, account)) {
            request.refuse(StanzaError.of(Condition.NOT_ALLOWED, "the password of another account cannot be changed"));
        } else if (requester == null) {
            request.refuse(StanzaError.of(Condition.NOT_AUTHORIZED, "this session has ended; log in again"));
        } else {
            services.accounts()
                    .changeOwnPassword(account.toString(), password, requester)
                    .whenComplete((done, failed) -> {
                        if (failed == null) {
                            request.answer();
                        } else {
                            request.refuse(toStanzaError(failed));
                        }
                    });
        }
    }

    private static boolean isOwn(String username, Jid account) {
        try {
            return CredentialNormalizer.username(username).equals(account.local());
        } catch (IllegalArgumentException failure) {
            return false;
        }
    }

    static @Nullable String text(Element query, String name) {
        Element child = query.child(name, NAMESPACE);
        return child == null || child.text().isEmpty() ? null : child.text();
    }

    /** Converts a failure into an error that tells the user what to do. */
    static StanzaError toStanzaError(Throwable failed) {
        Throwable cause = FailureCauses.cause(failed);
        if (CommitFailureStanzaErrors.isStateFull(cause)) {
            return CommitFailureStanzaErrors.error(cause, "");
        }
        return cause instanceof AccountException
                ? StanzaError.of(Condition.NOT_ACCEPTABLE, String.valueOf(cause.getMessage()))
                : new StanzaError(
                        StanzaError.Type.WAIT,
                        Condition.INTERNAL_SERVER_ERROR,
                        "the cluster did not answer, and the change may or may not have been made; try again",
                        null);
    }

    static Stanza refusal(Iq request, StanzaError error) {
        Stanza refusal = error.error(request);
        if (refusal == null) {
            throw new IllegalArgumentException("only an IQ request can be refused");
        }
        return refusal;
    }

    /** Registers accounts for unauthenticated clients. */
    private final class NewAccounts {
        private final FeatureServices services;
        private final KeyedRateLimiter rate;

        private NewAccounts(FeatureServices services) {
            this.services = services;
            this.rate = new KeyedRateLimiter(REGISTRATIONS, services.timers()::nanos);
        }

        private CompletionStage<Stanza> answer(String domain, Iq request, UnauthenticatedClient client) {
            Element query = request.child("query", NAMESPACE);
            if (query == null || request.type() == Iq.Type.GET) {
                return done(request.result(Element.of("query", NAMESPACE)
                        .child("instructions", "Choose a name and a password.")
                        .child("username")
                        .child("password")
                        .build()));
            }
            String username = text(query, "username");
            String password = text(query, "password");
            if (username == null || password == null) {
                return done(refusal(
                        request, StanzaError.of(Condition.NOT_ACCEPTABLE, "both username and password are required")));
            }
            RegistrationTokens presented = tokensOf(client);
            if (presented != null) {
                return presented.register(request, client, username, password);
            }
            String jid;
            try {
                jid = CredentialNormalizer.bareJid(username + "@" + domain);
            } catch (IllegalArgumentException illegal) {
                return done(refusal(
                        request, StanzaError.of(Condition.NOT_ACCEPTABLE, String.valueOf(illegal.getMessage()))));
            }
            if (services.accounts().exists(jid) || (tokens != null && tokens.isReserved(jid))) {
                return done(refusal(request, StanzaError.of(Condition.CONFLICT, "this name is taken")));
            }
            if (!services.cluster().tables().admits(StateBudgets.STATE_ACCOUNTS, Priority.ANONYMOUS)) {
                return done(refusal(
                        request,
                        StanzaError.of(
                                Condition.RESOURCE_CONSTRAINT,
                                "the server has no memory left for new accounts; ask its operator")));
            }
            if (!rate.tryAcquire(client.network())) {
                services.registry()
                        .counter("xmpp.registration.refused", "why", "rate")
                        .increment();
                return done(refusal(
                        request,
                        StanzaError.of(
                                Condition.RESOURCE_CONSTRAINT,
                                "too many accounts were registered from your address; try again in an hour")));
            }
            return services.accounts()
                    .add(jid, password, false)
                    .<Stanza>thenApply(account -> request.result())
                    .exceptionally(failed -> refusal(request, toStanzaError(failed)));
        }

        private static CompletionStage<Stanza> done(Stanza answer) {
            return CompletableFuture.completedFuture(answer);
        }
    }
}
