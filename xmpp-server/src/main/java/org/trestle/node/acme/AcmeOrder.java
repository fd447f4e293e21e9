package org.trestle.node.acme;

import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.shredzone.acme4j.Account;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.challenge.Http01Challenge;
import org.shredzone.acme4j.challenge.TlsAlpn01Challenge;
import org.shredzone.acme4j.challenge.TokenChallenge;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.trestle.cluster.api.Cluster;
import org.trestle.net.ServerIdentity;
import org.trestle.node.console.Await;
import org.trestle.node.pki.CertificateValidator;
import org.trestle.node.pki.Certificates;
import org.trestle.node.pki.IdentityFiles;
import org.trestle.node.pki.PemText;
import org.trestle.node.pki.PkiException;
import org.trestle.node.pki.PkiFile;
import org.trestle.node.shell.ConsoleException;

/** Obtains one certificate from a CA. It blocks for at most {@link #ORDER_TIMEOUT}. */
final class AcmeOrder {
    /** The time allowed for a whole order. */
    static final Duration ORDER_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(3);

    private final Parts parts;
    private final SecureRandom random = new SecureRandom();

    /**
     * The dependencies.
     *
     * @param shared whether this node has a shared port for TLS-ALPN-01
     */
    record Parts(
            AcmeConfig config,
            Cluster cluster,
            AcmeStore rows,
            AcmeChallengeStore challenges,
            CertificateValidator preflight,
            boolean shared,
            Supplier<Instant> clock) {}

    AcmeOrder(Parts parts) {
        this.parts = parts;
    }

    /** Orders a certificate for the names and replicates it to all nodes. */
    void run(List<String> names) throws AcmeFailure, ConsoleException, InterruptedException {
        String directory = parts.config().directory().toString();
        try {
            if (!issue(names, directory)) {
                Await.done(parts.rows().deleteAccount(), Await.CHANGE_TIMEOUT);
                issue(names, directory);
            }
        } catch (AcmeException failed) {
            throw AcmeFailure.of(failed, directory);
        } catch (GeneralSecurityException | IOException impossible) {
            throw new IllegalStateException("this Java runtime cannot generate a key", impossible);
        }
    }

    /** Returns false if the cluster's account no longer exists at the CA. */
    private boolean issue(List<String> names, String directory)
            throws AcmeException, AcmeFailure, ConsoleException, InterruptedException, GeneralSecurityException,
                    IOException {
        boolean known = parts.rows().account(directory) != null;
        Session session = new Session(parts.config().directory());
        session.networkSettings().setTimeout(REQUEST_TIMEOUT);
        Order order;
        try {
            order = login(session, directory).newOrder().domains(names).create();
        } catch (AcmeServerException refused) {
            if (known && AcmeFailure.isUnknownAccount(refused)) {
                return false;
            }
            throw refused;
        }
        completeChallenges(order);
        KeyPair key = Certificates.generate(random);
        order.waitUntilReady(STEP_TIMEOUT);
        order.execute(key);
        if (order.waitForCompletion(STEP_TIMEOUT) != Status.VALID) {
            throw AcmeFailure.of(
                    String.join(", ", names), "order", order.getError().orElse(null));
        }
        validateAndStore(key, order.getCertificate().getCertificateChain().toArray(), names.get(0));
        return true;
    }

    /** Logs in to the cluster's account at this CA, creating the account if necessary. */
    private Login login(Session session, String directory)
            throws AcmeException, GeneralSecurityException, IOException, ConsoleException {
        AcmeStore.Account known = parts.rows().account(directory);
        if (known != null) {
            return session.login(URI.create(known.location()).toURL(), known.key());
        }
        KeyPair key = Certificates.generate(random);
        AccountBuilder builder = new AccountBuilder().agreeToTermsOfService().useKeyPair(key);
        parts.config().contacts().forEach(builder::addContact);
        Account made = builder.create(session);
        URL location = made.getLocation();
        Await.done(
                parts.rows().account(new AcmeStore.Account(directory, location.toString(), key)), Await.CHANGE_TIMEOUT);
        return session.login(location, key);
    }

    /** Completes the challenge for each name. The challenges are replicated first, so the CA may contact any node. */
    private void completeChallenges(Order order)
            throws AcmeException, AcmeFailure, ConsoleException, InterruptedException {
        List<Authorization> open = new ArrayList<>();
        List<TokenChallenge> offered = new ArrayList<>();
        List<AcmeChallengeStore.Challenge> known = new ArrayList<>();
        Instant end = parts.clock().get().plus(ORDER_TIMEOUT);
        for (Authorization authorization : order.getAuthorizations()) {
            if (authorization.getStatus() != Status.VALID) {
                String name = authorization.getIdentifier().getDomain();
                TokenChallenge challenge = choose(authorization, name);
                open.add(authorization);
                offered.add(challenge);
                known.add(new AcmeChallengeStore.Challenge(token(challenge), name, challenge.getAuthorization(), end));
            }
        }
        if (open.isEmpty()) {
            return;
        }
        Await.appliedEverywhere(parts.cluster(), parts.challenges().replace(known));
        try {
            for (TokenChallenge challenge : offered) {
                challenge.trigger();
            }
            for (int i = 0; i < open.size(); i++) {
                if (open.get(i).waitForCompletion(STEP_TIMEOUT) != Status.VALID) {
                    TokenChallenge asked = offered.get(i);
                    asked.fetch();
                    throw AcmeFailure.of(
                            known.get(i).name(),
                            asked.getType(),
                            asked.getError().orElse(null));
                }
            }
        } finally {
            Await.done(parts.challenges().replace(List.of()), Await.CHANGE_TIMEOUT);
        }
    }

    /**
     * Extracts the token from the key authorization, which is the token, a dot and the key's thumbprint (RFC 8555 8.1).
     */
    private static String token(TokenChallenge challenge) {
        String authorization = challenge.getAuthorization();
        return authorization.substring(0, authorization.indexOf('.'));
    }

    private TokenChallenge choose(Authorization authorization, String name) throws AcmeFailure {
        boolean byTls = parts.config().challengeType() == AcmeConfig.ChallengeType.TLS_ALPN_01
                || (parts.config().challengeType() == AcmeConfig.ChallengeType.AUTO && parts.shared());
        Class<? extends TokenChallenge> wanted = byTls ? TlsAlpn01Challenge.class : Http01Challenge.class;
        return authorization
                .findChallenge(wanted)
                .orElseThrow(() -> new AcmeFailure(
                        "the certificate authority does not offer " + (byTls ? "tls-alpn-01" : "http-01") + " for "
                                + name,
                        "choose another challenge type with trestle.acme.challenge"));
    }

    /** Validates the issued certificate like any installed one, and then stores it. */
    private void validateAndStore(KeyPair key, Object[] chain, String domain) throws AcmeFailure, ConsoleException {
        byte[] keyPem = PemText.write(key.getPrivate());
        byte[] chainPem = PemText.write(chain);
        Instant now = parts.clock().get();
        try {
            ServerIdentity issued =
                    IdentityFiles.read(new PkiFile("acme.key", keyPem), new PkiFile("acme.crt", chainPem), null, now);
            List<String> objections = parts.preflight().objections(issued, domain, now);
            if (!objections.isEmpty()) {
                throw new AcmeFailure(
                        "clients would reject the issued certificate: " + String.join("; ", objections),
                        "contact the certificate authority, or choose another one with trestle.acme.directory");
            }
        } catch (PkiException unusable) {
            throw new AcmeFailure(
                    "the issued certificate cannot be used: " + unusable.getMessage(),
                    "contact the certificate authority, or choose another one with trestle.acme.directory");
        }
        Await.appliedEverywhere(parts.cluster(), parts.rows().storeCertificate(keyPem, chainPem));
    }
}
