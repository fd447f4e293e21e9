package org.trestle.admin.web.login;

import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.accounts.PasswordStore;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.AccountSaslMechanisms;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.xmpp.stream.LoginListener;

/** Provides the administrator admin@example.com, the ordinary user alice@example.com, and a manual clock. */
public final class TestAdminAccounts implements AutoCloseable, LoginListener {
    /** The Authorization header with the administrator's credentials. */
    public static final String[] ADMIN = {"Authorization", basic("admin:top-secret")};

    public final LocalTables tables = new LocalTables();
    private final SecureRandom random = new SecureRandom();
    private final KeyDerivation derivation = new KeyDerivation(random, 2, 64);
    public final ReplicatedAccountStore accounts = new ReplicatedAccountStore(
            tables, derivation, InstantSource.system(), ServedDomains.ANY, new DeletedAccountTombstones(tables));
    public final OperatorAccountStore operators = new OperatorAccountStore(tables, derivation);
    public final SaslMechanisms mechanisms;
    public final AdminAuthenticator administrators;

    /** The entries of the login journal. */
    public final List<String> journal = Collections.synchronizedList(new ArrayList<>());

    volatile boolean serving = true;

    volatile Instant now = Instant.parse("2026-11-21T15:30:00Z");

    public TestAdminAccounts() throws Exception {
        accounts.add("admin@example.com", "top-secret", true)
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        accounts.add("alice@example.com", "top-secret", false)
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        PasswordStore passwords = new PasswordStore(accounts, operators, (jid, password) -> null);
        mechanisms = new AccountSaslMechanisms(
                new AccountSaslMechanisms.Keys(passwords, derivation, new ClusterKey(tables, random), null),
                new ClientCertificates(List.of(), List.of(), () -> now),
                new LoginRateLimiter(AttemptLimits.DEFAULT, System::nanoTime),
                random,
                new AccountSaslMechanisms.Anonymous(
                        domain -> false,
                        new AnonymousLoginLimiter(AnonymousLoginLimiter.Limits.DEFAULT, System::nanoTime)),
                true);
        administrators = new AdminAuthenticator(
                new AdminAuthenticator.Dependencies(
                        tables,
                        () -> serving,
                        mechanisms,
                        new AdminAccounts(accounts, operators, passwords),
                        () -> "example.com",
                        this,
                        () -> now),
                SingleSignOn.NONE);
    }

    /** Adds an operator account with the password {@code top-secret}. */
    public void operator(String name, Operator.Role role) throws Exception {
        operators.add(name, role, "top-secret").toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    public static String basic(String nameAndPassword) {
        return "Basic " + Base64.getEncoder().encodeToString(nameAndPassword.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void refused(InetSocketAddress peer, @Nullable String who, String cause, String words) {
        journal.add(peer.getHostString() + " " + who + " " + cause);
    }

    @Override
    public void admitted(InetSocketAddress peer, String who, boolean secured) {
        journal.add(peer.getHostString() + " " + who + " logged in");
    }

    @Override
    public void close() {
        derivation.close();
    }
}
