package org.trestle.operations.xmpp;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.sasl.AccountSaslMechanisms;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;

/** Builds this node's SASL mechanisms, with their rate limits and metrics. */
public final class LoginMechanisms {
    private static final int MAX_QUEUED_TASKS = 1024;

    private LoginMechanisms() {}

    /** Returns the CA certificates that are trusted for client certificate login; empty if none are configured. */
    public static List<X509Certificate> authorities(XmppConfig.Clients clients) throws PkiException {
        Path file = clients.authorities();
        if (file == null) {
            return List.of();
        }
        return PkiFile.of(file).readable();
    }

    /** Builds the mechanisms. {@code anonymous} tests whether a domain allows anonymous login. */
    public static SaslMechanisms mechanisms(
            XmppConfig.Clients clients,
            List<X509Certificate> authorities,
            AccountSaslMechanisms.Keys keys,
            Predicate<String> anonymous,
            Supplier<Instant> clock,
            MeterRegistry metrics) {
        LoginRateLimiter attempts = new LoginRateLimiter(clients.attempts(), System::nanoTime);
        registerRefusalCounter(metrics, attempts, "address", LoginRateLimiter::refusedAddresses);
        registerRefusalCounter(metrics, attempts, "account", LoginRateLimiter::refusedAccounts);
        FunctionCounter.builder("xmpp.login.forgotten", attempts, LoginRateLimiter::evicted)
                .register(metrics);
        FunctionCounter.builder("xmpp.login.busy", keys.derivation(), KeyDerivation::refused)
                .register(metrics);
        AnonymousLoginLimiter anonymousLogins = new AnonymousLoginLimiter(clients.anonymous(), System::nanoTime);
        registerRefusalCounter(metrics, anonymousLogins, "anonymous-address", AnonymousLoginLimiter::refusedAddresses);
        registerRefusalCounter(metrics, anonymousLogins, "anonymous", AnonymousLoginLimiter::refusedByNodeLimit);
        ClientCertificates certificates = new ClientCertificates(authorities, clients.certificateNames(), clock);
        return new AccountSaslMechanisms(
                keys,
                certificates,
                attempts,
                new SecureRandom(),
                new AccountSaslMechanisms.Anonymous(anonymous, anonymousLogins),
                clients.scramDowngradeProtection());
    }

    /**
     * Creates the bounded executor that records refused logins and answers queries off the event loops. It rejects
     * tasks when its queue is full.
     */
    public static ExecutorService newQueryExecutor() {
        return BoundedExecutors.create("session-queries", 1, MAX_QUEUED_TASKS);
    }

    private static <T> void registerRefusalCounter(
            MeterRegistry metrics, T counts, String limit, ToDoubleFunction<T> count) {
        FunctionCounter.builder("xmpp.login.refused", counts, count)
                .tag("limit", limit)
                .register(metrics);
    }
}
