package org.trestle.operations.certificates.acme;

import java.io.IOException;
import java.net.ProxySelector;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.shredzone.acme4j.AccountBuilder;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Certificate;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.Session;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.challenge.Http01Challenge;
import org.shredzone.acme4j.challenge.TlsAlpn01Challenge;
import org.shredzone.acme4j.challenge.TokenChallenge;
import org.shredzone.acme4j.connector.Resource;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeNetworkException;
import org.shredzone.acme4j.exception.AcmeProtocolException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.OutboundGate;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.pki.PemText;
import org.trestle.net.ServerIdentity;
import org.trestle.operations.certificates.acme.AcmeStore.FinalizedOrder;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.TlsIdentityFileReader;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Obtains one certificate from a CA, blocking the calling thread. The order is saved in the replicated state before the
 * certificate is requested, so that it can be resumed after a failed download or a crash. A new order would count
 * against the CA's limit on duplicate certificates.
 */
final class AcmeOrder {
    private static final Logger log = LoggerFactory.getLogger(AcmeOrder.class);

    /** The time allowed for a whole order. */
    static final Duration ORDER_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STEP_TIMEOUT = Duration.ofMinutes(3);

    /** The time after which an order whose certificate cannot be downloaded is abandoned. */
    private static final Duration MAX_FINALIZED_AGE = Duration.ofDays(1);

    private final Dependencies dependencies;
    private final SecureRandom random = new SecureRandom();

    /**
     * The dependencies of an order.
     *
     * @param shared whether this node has a shared port for TLS-ALPN-01
     */
    record Dependencies(
            AcmeConfig config,
            Cluster cluster,
            AcmeStore rows,
            AcmeChallengeStore challenges,
            CertificateValidator preflight,
            boolean shared,
            Supplier<Instant> clock) {}

    AcmeOrder(Dependencies dependencies) {
        this.dependencies = dependencies;
    }

    static Session session(AcmeConfig config) throws AcmeNetworkException {
        if (OutboundGate.isClosed()) {
            throw new AcmeNetworkException(new IOException(OutboundGate.REFUSAL));
        }
        Session session = new Session(config.directory());
        session.networkSettings().setTimeout(REQUEST_TIMEOUT);
        session.networkSettings().setProxySelector(ProxySelector.getDefault());
        return session;
    }

    private String directory() {
        return dependencies.config().directory().toString();
    }

    /**
     * Obtains a certificate and replicates it to all nodes. No certificate is requested if it would have the same names
     * as {@link OrderPlan#current}.
     *
     * @return the names that were omitted because the CA did not validate them, each with the reason
     */
    Map<String, AcmeFailure> run(OrderPlan plan)
            throws AcmeFailure, ConsoleException, PkiException, InterruptedException {
        try {
            Session session = session(dependencies.config());
            return resume(session) ? Map.of() : issue(session, plan);
        } catch (AcmeException failed) {
            throw AcmeFailure.of(failed, directory());
        } catch (AcmeLazyLoadingException | AcmeProtocolException failed) {
            throw AcmeFailure.of(
                    failed.getCause() instanceof AcmeException cause
                            ? cause
                            : new AcmeException(failed.getMessage(), failed),
                    directory());
        } catch (GeneralSecurityException | IOException impossible) {
            throw new IllegalStateException("this Java runtime cannot generate a key", impossible);
        }
    }

    /**
     * Resumes the stored order of an earlier attempt that did not get to download its certificate. Returns false if
     * there is no such order or if it cannot be resumed.
     */
    private boolean resume(Session session)
            throws AcmeException, AcmeFailure, ConsoleException, InterruptedException, IOException {
        FinalizedOrder finalized = dependencies.rows().finalized();
        if (finalized == null) {
            return false;
        }
        AcmeStore.Account account = dependencies.rows().account(directory());
        if (account != null
                && finalized.directory().equals(directory())
                && dependencies.clock().get().isBefore(finalized.at().plus(MAX_FINALIZED_AGE))) {
            try {
                Order order = login(session, account)
                        .bindOrder(URI.create(finalized.location()).toURL());
                order.fetch();
                if (Set.of(Status.READY, Status.PROCESSING, Status.VALID).contains(order.getStatus())) {
                    complete(order, finalized);
                    return true;
                }
            } catch (AcmeException failed) {
                if (AcmeFailure.isTemporary(failed)) {
                    throw failed;
                }
            }
        }
        Await.done(dependencies.rows().deleteFinalized(), Await.CHANGE_TIMEOUT);
        return false;
    }

    private Map<String, AcmeFailure> issue(Session session, OrderPlan plan)
            throws AcmeException, AcmeFailure, ConsoleException, PkiException, InterruptedException,
                    GeneralSecurityException, IOException {
        Map<String, AcmeFailure> omitted = new LinkedHashMap<>();
        List<String> names = new ArrayList<>(plan.names());
        // The loop terminates, because each iteration either returns or removes at least one name from the order.
        while (!Set.copyOf(names).equals(plan.current())) {
            Map<String, AcmeFailure> failures = new LinkedHashMap<>();
            Order order = null;
            try {
                order = place(session, names, plan.replaces());
            } catch (AcmeServerException refused) {
                AcmeFailure.rejectedNames(refused, names)
                        .forEach(name -> failures.put(name, AcmeFailure.of(refused, directory())));
                if (failures.isEmpty()) {
                    throw refused;
                }
            }
            if (order != null) {
                failures.putAll(completeChallenges(order));
                if (failures.isEmpty()) {
                    finalizeOrder(order, names);
                    break;
                }
            }
            omitted.putAll(failures);
            if (!names.removeAll(failures.keySet())
                    || names.isEmpty()
                    || !Collections.disjoint(failures.keySet(), plan.required())) {
                throw AcmeFailure.of("", omitted.values());
            }
        }
        return omitted;
    }

    /**
     * Creates the order with the cluster's stored ACME account. A new account is created if none is stored, or if the
     * CA no longer knows the stored one.
     */
    private Order place(Session session, List<String> names, @Nullable X509Certificate replaces)
            throws AcmeException, ConsoleException, PkiException, GeneralSecurityException, IOException {
        AcmeStore.Account known = dependencies.rows().account(directory());
        if (known != null) {
            try {
                return place(login(session, known), names, replaces);
            } catch (AcmeServerException refused) {
                if (!AcmeFailure.isUnknownAccount(refused)) {
                    throw refused;
                }
            }
        }
        return place(login(session, createAccount(session)), names, null);
    }

    private static Order place(Login login, List<String> names, @Nullable X509Certificate replaces)
            throws AcmeException {
        if (replaces != null
                && login.getSession().resourceUrlOptional(Resource.RENEWAL_INFO).isPresent()) {
            try {
                return login.newOrder().domains(names).replaces(replaces).create();
            } catch (AcmeServerException | AcmeProtocolException refused) {
                // Retry below without naming the certificate that is replaced (RFC 9773). The CA may refuse that
                // reference if the old certificate is already marked as replaced, or has no authority key identifier.
                log.debug("ordering without a predecessor: {}", refused.getMessage());
            }
        }
        return login.newOrder().domains(names).create();
    }

    private static Login login(Session session, AcmeStore.Account account) throws IOException {
        return session.login(URI.create(account.location()).toURL(), account.key());
    }

    private AcmeStore.Account createAccount(Session session)
            throws AcmeException, GeneralSecurityException, ConsoleException, PkiException {
        KeyPair key = Certificates.generate(random);
        AccountBuilder builder = new AccountBuilder().agreeToTermsOfService().useKeyPair(key);
        dependencies.config().contacts().forEach(builder::addContact);
        AcmeStore.Account account = new AcmeStore.Account(
                directory(), builder.create(session).getLocation().toString(), key);
        Await.done(dependencies.rows().account(account, dependencies.clock().get()), Await.CHANGE_TIMEOUT);
        return account;
    }

    private void finalizeOrder(Order order, List<String> names)
            throws AcmeException, AcmeFailure, ConsoleException, InterruptedException, GeneralSecurityException {
        order.waitUntilReady(STEP_TIMEOUT);
        FinalizedOrder finalized = new FinalizedOrder(
                directory(),
                order.getLocation().toString(),
                List.copyOf(names),
                Certificates.generate(random),
                dependencies.clock().get());
        Await.done(dependencies.rows().finalized(finalized), Await.CHANGE_TIMEOUT);
        complete(order, finalized);
    }

    /** Finalizes the order if it is not finalized yet, and then downloads and stores the certificate. */
    private void complete(Order order, FinalizedOrder finalized)
            throws AcmeException, AcmeFailure, ConsoleException, InterruptedException {
        if (order.getStatus() == Status.READY) {
            order.execute(finalized.key());
        }
        if (order.waitForCompletion(STEP_TIMEOUT) != Status.VALID) {
            throw AcmeFailure.of(
                    String.join(", ", finalized.names()),
                    "order",
                    order.getError().orElse(null));
        }
        Certificate certificate = order.getCertificate();
        certificate.download();
        validateAndStore(finalized, certificate.getCertificateChain());
    }

    /**
     * Completes the challenge for each name, and returns the names that failed. The challenges are replicated first, so
     * the CA may contact any node.
     */
    private Map<String, AcmeFailure> completeChallenges(Order order)
            throws AcmeException, AcmeFailure, ConsoleException, InterruptedException {
        Map<String, AcmeFailure> failures = new LinkedHashMap<>();
        List<Authorization> open = new ArrayList<>();
        List<TokenChallenge> offered = new ArrayList<>();
        List<AcmeChallengeStore.Challenge> known = new ArrayList<>();
        Instant end = dependencies.clock().get().plus(ORDER_TIMEOUT);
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
            return failures;
        }
        Await.appliedEverywhere(
                dependencies.cluster(), dependencies.challenges().replace(known));
        try {
            for (TokenChallenge challenge : offered) {
                challenge.trigger();
            }
            for (int i = 0; i < open.size(); i++) {
                if (open.get(i).waitForCompletion(STEP_TIMEOUT) != Status.VALID) {
                    TokenChallenge offeredChallenge = offered.get(i);
                    offeredChallenge.fetch();
                    String name = known.get(i).name();
                    failures.put(
                            name,
                            AcmeFailure.of(
                                    name,
                                    offeredChallenge.getType(),
                                    offeredChallenge.getError().orElse(null)));
                }
            }
            return failures;
        } finally {
            Await.done(dependencies.challenges().replace(List.of()), Await.CHANGE_TIMEOUT);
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
        boolean byTls = dependencies.config().challengeType() == AcmeConfig.ChallengeType.TLS_ALPN_01
                || (dependencies.config().challengeType() == AcmeConfig.ChallengeType.AUTO && dependencies.shared());
        Class<? extends TokenChallenge> wanted = byTls ? TlsAlpn01Challenge.class : Http01Challenge.class;
        return authorization
                .findChallenge(wanted)
                .orElseThrow(() -> new AcmeFailure(
                        "the certificate authority does not offer " + (byTls ? "tls-alpn-01" : "http-01") + " for "
                                + name,
                        "choose another challenge type with trestle.acme.challenge"));
    }

    /** Validates the issued certificate like any installed one, and then stores it. */
    private void validateAndStore(FinalizedOrder order, List<X509Certificate> chain)
            throws AcmeFailure, ConsoleException {
        byte[] keyPem = PemText.write(order.key().getPrivate());
        byte[] chainPem = PemText.write(chain.toArray());
        Instant now = dependencies.clock().get();
        try {
            ServerIdentity issued = TlsIdentityFileReader.read(
                    new PkiFile("acme.key", keyPem), new PkiFile("acme.crt", chainPem), null, now);
            List<String> objections =
                    dependencies.preflight().objections(issued, order.names().get(0), now);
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
        AcmeStore.Origin origin = new AcmeStore.Origin(
                directory(), order.names(), dependencies.config().fingerprint(), now);
        Await.appliedEverywhere(dependencies.cluster(), dependencies.rows().storeCertificate(keyPem, chainPem, origin));
        log.info("obtained a new certificate for {}", order.names());
    }
}
