package org.trestle.auth.sasl;

import static org.junit.jupiter.api.Assertions.assertFalse;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginFailureRateLimit;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.attempts.LoginRefusal;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.auth.scram.Credentials;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.cluster.sim.LocalTables;

/**
 * Fuzzes the messages of a client without an account, from the corpus or, with {@code JAZZER_FUZZ=1}, with new input.
 * The first byte selects the mechanism, and a line break separates messages.
 */
@Tag("slow")
@Tag("selection")
final class SaslFuzzTest {
    private static final LoginFailureRateLimit MANY = new LoginFailureRateLimit(1_000_000_000, Duration.ofSeconds(1));
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final KeyDerivation DERIVATION = new KeyDerivation(RANDOM, 1, 100);
    private static final Credentials NOBODY = jid -> null;
    private static final SaslMechanisms MECHANISMS = new AccountSaslMechanisms(
            new AccountSaslMechanisms.Keys(NOBODY, DERIVATION, new ClusterKey(new LocalTables(), RANDOM), null),
            ClientCertificates.NONE,
            new LoginRateLimiter(new AttemptLimits(MANY, MANY, MANY, 1000), System::nanoTime),
            RANDOM,
            NoAnonymousLogins.settings(),
            true);
    private static final SaslOffer OFFER = MECHANISMS.offer(
            "trestle.test", new SaslConnectionProperties(true, false, ChannelBindings.NONE, List.of(), null));

    @FuzzTest(maxDuration = "60s")
    void nobodyLogsIn(byte[] input) {
        List<String> names = OFFER.mechanisms();
        String name = input.length == 0 ? "PLAIN" : names.get((input[0] & 0xff) % names.size());
        SaslExchange exchange = MECHANISMS.start(name, OFFER);
        SaslExchange certified = new ExternalExchange(List.of("somebody@trestle.test"), NOBODY, null);
        int from = Math.min(1, input.length);
        for (int to = from; to <= input.length; to++) {
            if (to == input.length || input[to] == '\n') {
                byte[] message = Arrays.copyOfRange(input, from, to);
                refused(exchange, message);
                refused(certified, message);
                from = to + 1;
            }
        }
    }

    private static void refused(SaslExchange exchange, byte[] message) {
        CompletableFuture<SaslStep> step = exchange.respond(message).toCompletableFuture();
        // Key derivation runs on another thread; other tests check its result.
        assertFalse(step.isCompletedExceptionally(), "an exchange never fails");
        assertFalse(
                step.getNow(SaslStep.Failure.of(LoginRefusal.WRONG_PASSWORD, null)) instanceof SaslStep.Success,
                "logged in");
    }
}
