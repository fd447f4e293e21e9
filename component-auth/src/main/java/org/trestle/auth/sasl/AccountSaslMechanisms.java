package org.trestle.auth.sasl;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.fast.FastTokenStore;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.DecoyScramKeys;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.PlaintextPasswordVerifier;
import org.trestle.auth.scram.ScramHash;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.auth.scram.ScramServer;
import org.trestle.auth.scram.ScramUpgrade;

/**
 * The SASL mechanisms for user accounts: EXTERNAL, SCRAM with and without channel binding, and PLAIN. Also offers
 * ANONYMOUS where no account is required.
 *
 * <p>An imported account is offered only the SCRAM mechanisms for which it has keys. A client that names no account is offered those that work
 * for the whole domain.
 */
public final class AccountSaslMechanisms implements SaslMechanisms {
    private static final String EXTERNAL = "EXTERNAL";
    private static final String PLAIN = "PLAIN";
    private static final String ANONYMOUS = "ANONYMOUS";
    private static final int NONCE_OCTETS = 24;
    private static final List<ScramHash> STRONGEST_FIRST =
            List.of(ScramHash.SHA_512, ScramHash.SHA_256, ScramHash.SHA_1);

    /**
     * The dependencies for checking passwords.
     *
     * @param credentials the accounts' keys
     * @param derivation derives keys from passwords
     * @param clusterKey derives decoy keys for nonexistent accounts, identically on every node
     * @param tokens the FAST tokens, or null if FAST is not offered
     */
    public record Keys(
            Credentials credentials,
            KeyDerivation derivation,
            ClusterKey clusterKey,
            @Nullable FastTokenStore tokens) {}

    private final Credentials credentials;
    private final @Nullable FastTokenStore tokens;
    private final DecoyScramKeys decoys;
    private final PlaintextPasswordVerifier passwords;
    private final ClientCertificates certificates;
    private final LoginRateLimiter attempts;
    private final SecureRandom random;
    private final Anonymous anonymous;
    private final boolean downgradeProtection;

    /**
     * The settings for anonymous login.
     *
     * @param domains tests whether a domain allows it
     * @param logins the rate limiter
     */
    public record Anonymous(Predicate<String> domains, AnonymousLoginLimiter logins) {}

    /** @param downgradeProtection whether SCRAM's challenge has the attribute of XEP-0474 */
    public AccountSaslMechanisms(
            Keys keys,
            ClientCertificates certificates,
            LoginRateLimiter attempts,
            SecureRandom random,
            Anonymous anonymous,
            boolean downgradeProtection) {
        this.downgradeProtection = downgradeProtection;
        this.credentials = keys.credentials();
        this.tokens = keys.tokens();
        this.decoys = new DecoyScramKeys(keys.clusterKey(), KeyDerivation.ITERATIONS);
        this.passwords = new PlaintextPasswordVerifier(credentials, decoys, keys.derivation());
        this.certificates = certificates;
        this.attempts = attempts;
        this.random = random;
        this.anonymous = anonymous;
    }

    @Override
    public SaslOffer offer(String domain, SaslConnectionProperties channel) {
        return offer(domain, channel, null);
    }

    @Override
    public SaslOffer offer(String domain, SaslConnectionProperties channel, @Nullable String announced) {
        List<ScramHash> hashes = STRONGEST_FIRST.stream()
                .filter(credentials.hashes(domain, announced)::contains)
                .toList();
        List<String> certified = certificates.accounts(channel.certificates(), domain);
        List<String> names = new ArrayList<>();
        if (!certified.isEmpty()) {
            names.add(EXTERNAL);
        }
        if (!channel.bindings().types().isEmpty()) {
            hashes.forEach(hash -> names.add(hash.plusMechanism()));
        }
        hashes.forEach(hash -> names.add(hash.mechanism()));
        if (channel.secured() || channel.plainAllowed()) {
            names.add(PLAIN);
        }
        if (anonymous.domains().test(domain)) {
            names.add(ANONYMOUS);
        }
        return new SaslOffer(domain, channel, certified, names);
    }

    @Override
    public @Nullable SaslExchange start(String mechanism, SaslOffer offer) {
        if (!offer.mechanisms().contains(mechanism)) {
            return null;
        }
        if (mechanism.equals(EXTERNAL)) {
            return new ExternalExchange(
                    offer.certified(),
                    credentials,
                    certificates.expiry(offer.channel().certificates()));
        }
        if (mechanism.equals(ANONYMOUS)) {
            return new AnonymousExchange(
                    anonymous.logins(), offer.channel().peer(), offer.channel().edge());
        }

        if (mechanism.equals(PLAIN)) {
            return new PlainExchange(offer.domain(), passwords, credentials, attempts, offer.channel());
        }
        for (ScramHash hash : ScramHash.values()) {
            boolean plus = mechanism.equals(hash.plusMechanism());
            if (plus || mechanism.equals(hash.mechanism())) {
                ScramServer.Parameters terms = new ScramServer.Parameters(
                        hash,
                        plus,
                        offer.channel().bindings(),
                        downgradeProtection ? offer.mechanisms() : List.of(),
                        offer.domain(),
                        nonce());
                return new ScramExchange(
                        new ScramServer(terms, credentials, decoys), credentials, attempts, offer.channel());
            }
        }
        return null;
    }

    @Override
    public List<String> fastMechanisms(SaslOffer offer) {
        return tokens == null ? List.of() : FastLogin.mechanisms(offer.channel());
    }

    @Override
    public @Nullable FastLogin fast(SaslOffer offer, FastLogin.Parameters parameters) {
        return tokens == null ? null : new FastLogin(tokens, attempts, offer, parameters);
    }

    @Override
    public boolean isCurrent(String domain, SaslStep.Success success) {
        return credentials.passwordVersions(success.username() + "@" + domain).contains(success.passwordVersion());
    }

    /**
     * Offers SCRAM upgrade tasks (XEP-0480) only on a channel on which PLAIN is allowed, because an upgrade transfers
     * data that is equivalent to the password.
     */
    @Override
    public List<String> upgradeTasks(SaslOffer offer) {
        List<ScramHash> missing = STRONGEST_FIRST.stream()
                .filter(hash -> !offer.mechanisms().contains(hash.mechanism()))
                .toList();
        return missing.size() < STRONGEST_FIRST.size() && offer.mechanisms().contains(PLAIN)
                ? missing.stream().map(ScramUpgrade::taskName).toList()
                : List.of();
    }

    @Override
    public List<ScramUpgrade> upgrades(SaslOffer offer, SaslStep.Success success, Collection<String> requested) {
        String jid = success.username() + "@" + offer.domain();
        ScramKeys keys = requested.isEmpty() ? null : credentials.keys(jid);
        List<String> offered = upgradeTasks(offer);
        return STRONGEST_FIRST.stream()
                .filter(hash -> keys != null && keys.of(hash) == null)
                .filter(hash -> offered.contains(ScramUpgrade.taskName(hash))
                        && requested.contains(ScramUpgrade.taskName(hash)))
                .map(hash -> new ScramUpgrade(credentials, jid, success.passwordVersion(), hash, random))
                .toList();
    }

    private String nonce() {
        byte[] octets = new byte[NONCE_OCTETS];
        random.nextBytes(octets);
        return Base64.getEncoder().withoutPadding().encodeToString(octets);
    }
}
