package org.trestle.auth.sasl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.ongres.scram.common.ClientFirstMessage;
import com.ongres.scram.common.Gs2CbindFlag;
import com.ongres.scram.common.ScramFunctions;
import com.ongres.scram.common.ScramMechanism;
import com.ongres.scram.common.ServerFirstMessage;
import com.ongres.scram.common.StringPreparation;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginFailureRateLimit;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.SaslStep.Challenge;
import org.trestle.auth.sasl.SaslStep.Failure;
import org.trestle.auth.sasl.SaslStep.Success;
import org.trestle.auth.scram.ChannelBindings;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.cluster.sim.LocalTables;

/** Provides accounts to log in to. The client side is a third-party implementation of SCRAM. */
abstract class MechanismsHarness {
    static final byte[] END_POINT = {9, 8, 7, 6, 5, 4, 3, 2, 1};
    static final LoginFailureRateLimit MANY = new LoginFailureRateLimit(1_000_000, Duration.ofSeconds(1));
    static final byte[] EXPORTED = {1, 3, 5};
    static final SaslConnectionProperties TLS = channel(true, false, Map.of("tls-server-end-point", END_POINT));
    static final SaslConnectionProperties TLS_WITH_EXPORTER =
            channel(true, false, Map.of("tls-server-end-point", END_POINT, "tls-exporter", EXPORTED));
    static final SaslConnectionProperties TLS_WITHOUT_BINDING = channel(true, false, Map.of());
    static final SaslConnectionProperties OPEN = channel(false, false, Map.of());
    static final SaslConnectionProperties LOOPBACK = channel(false, true, Map.of());

    final LocalTables tables = new LocalTables();
    final SecureRandom random = new SecureRandom();
    final KeyDerivation derivation = new KeyDerivation(random, 1, 100);
    final ReplicatedAccountStore accounts = new ReplicatedAccountStore(
            tables, derivation, InstantSource.system(), ServedDomains.ANY, new DeletedAccountTombstones(tables));
    final SaslMechanisms mechanisms = new AccountSaslMechanisms(
            new AccountSaslMechanisms.Keys(accounts, derivation, new ClusterKey(tables, random), null),
            ClientCertificates.NONE,
            new LoginRateLimiter(new AttemptLimits(MANY, MANY, MANY, 1000), System::nanoTime),
            random,
            NoAnonymousLogins.settings(),
            true);

    @BeforeEach
    void addAccounts() throws Exception {
        accounts.add("alice@trestle.test", "Pa,ss=wörd 1", false)
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        accounts.add("a=b+c@trestle.test", "other", false).toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    @AfterEach
    void close() {
        derivation.close();
    }

    SaslStep attempt(
            SaslMechanisms limited, String name, String user, String password, SaslConnectionProperties channel)
            throws Exception {
        SaslExchange exchange = Objects.requireNonNull(limited.start(name, limited.offer("trestle.test", channel)));
        return name.equals("PLAIN")
                ? step(exchange, "\0" + user + "\0" + password)
                : scram(exchange, name, user, password, null);
    }

    /**
     * Uses the third party's messages and arithmetic. It supports no extensions, so the signed message is assembled
     * here.
     */
    SaslStep scram(
            String name, String user, String password, SaslConnectionProperties channel, byte @Nullable [] clientSees)
            throws Exception {
        return scram(start(name, channel), name, user, password, clientSees);
    }

    static SaslStep scram(
            SaslExchange exchange, String name, String user, String password, byte @Nullable [] clientSees)
            throws Exception {
        return scram(exchange, name, user, password, clientSees, true);
    }

    static SaslStep scram(
            SaslExchange exchange,
            String name,
            String user,
            String password,
            byte @Nullable [] clientSees,
            boolean byRfc5802)
            throws Exception {
        boolean plus = name.endsWith("PLUS");
        ScramMechanism mechanism = ScramMechanism.valueOf(name.replace('-', '_'));
        ClientFirstMessage opening = plus
                ? new ClientFirstMessage(
                        Gs2CbindFlag.CHANNEL_BINDING_REQUIRED,
                        clientSees == EXPORTED ? "tls-exporter" : "tls-server-end-point",
                        null,
                        user,
                        "clientnonce")
                : new ClientFirstMessage(user, "clientnonce");
        SaslStep first = step(exchange, opening.toString());
        if (!(first instanceof Challenge challenge)) {
            return first;
        }
        String serverFirst = new String(challenge.data(), StandardCharsets.UTF_8);
        ServerFirstMessage parsed = ServerFirstMessage.parseFrom(serverFirst, "clientnonce");
        String sent = opening.toString();
        int bare = sent.indexOf(',', sent.indexOf(',') + 1) + 1;
        ByteArrayOutputStream binding = new ByteArrayOutputStream();
        binding.writeBytes(sent.substring(0, bare).getBytes(StandardCharsets.UTF_8));
        if (plus && clientSees != null) {
            binding.writeBytes(clientSees);
        }
        String last = "c=" + Base64.getEncoder().encodeToString(binding.toByteArray()) + ",r=" + parsed.getNonce();
        String signed = sent.substring(bare) + "," + serverFirst + "," + last;
        char[] typed = password.toCharArray();
        byte[] salted = SecretKeyFactory.getInstance(
                        name.contains("512")
                                ? "PBKDF2WithHmacSHA512"
                                : name.contains("256") ? "PBKDF2WithHmacSHA256" : "PBKDF2WithHmacSHA1")
                .generateSecret(new PBEKeySpec(
                        byRfc5802 ? StringPreparation.SASL_PREPARATION.normalize(typed) : typed,
                        Base64.getDecoder().decode(parsed.getSalt()),
                        parsed.getIterationCount(),
                        name.contains("512") ? 512 : name.contains("256") ? 256 : 160))
                .getEncoded();
        byte[] clientKey = ScramFunctions.clientKey(mechanism, salted);
        byte[] proof = ScramFunctions.clientProof(
                clientKey,
                ScramFunctions.clientSignature(mechanism, ScramFunctions.storedKey(mechanism, clientKey), signed));
        SaslStep answer = step(exchange, last + ",p=" + Base64.getEncoder().encodeToString(proof));
        if (answer instanceof Success success) {
            byte[] signature =
                    ScramFunctions.serverSignature(mechanism, ScramFunctions.serverKey(mechanism, salted), signed);
            assertEquals(
                    "v=" + Base64.getEncoder().encodeToString(signature),
                    new String(success.data(), StandardCharsets.UTF_8));
        }
        return answer;
    }

    SaslStep plain(String message) throws Exception {
        return step(start("PLAIN", TLS), message);
    }

    List<String> offered(SaslConnectionProperties channel) {
        return mechanisms.offer("trestle.test", channel).mechanisms();
    }

    static SaslConnectionProperties channel(boolean secured, boolean plainAllowed, Map<String, byte[]> bindings) {
        ChannelBindings known = new ChannelBindings() {
            @Override
            public List<String> types() {
                return bindings.keySet().stream().sorted().toList();
            }

            @Override
            public byte @Nullable [] data(String type) {
                return bindings.get(type);
            }
        };
        return new SaslConnectionProperties(secured, plainAllowed, known, List.of(), null);
    }

    SaslExchange start(String name, SaslConnectionProperties channel) {
        return Objects.requireNonNull(mechanisms.start(name, mechanisms.offer("trestle.test", channel)));
    }

    static SaslStep step(SaslExchange exchange, String message) throws Exception {
        return now(exchange, message.getBytes(StandardCharsets.UTF_8));
    }

    static SaslStep now(SaslExchange exchange, byte[] message) throws Exception {
        return exchange.respond(message).toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    static Success success(SaslStep step) {
        return assertInstanceOf(Success.class, step);
    }

    static String condition(SaslStep step) {
        return assertInstanceOf(Failure.class, step).condition();
    }
}
