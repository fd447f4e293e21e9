package org.trestle.auth.sasl;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginFailureRateLimit;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.fast.FastToken;
import org.trestle.auth.fast.FastTokenStore;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.base.crypto.Hmac;

/** Tests the life cycle of FAST tokens (XEP-0484). */
@Tag("slow")
@Tag("selection")
final class FastLoginTest extends MechanismsHarness {
    private static final String ALICE = "alice@trestle.test";
    private static final String EXPR = "HT-SHA-256-EXPR";

    private Instant now = Instant.parse("2030-01-01T00:00:00Z");
    private final FastTokenStore store = new FastTokenStore(tables, accounts, accounts::isTemporary, () -> now);
    private SaslMechanisms withTokens = mechanisms(MANY);

    @Test
    void offersTheMechanismsThatTheChannelSupports() {
        assertEquals(List.of(EXPR, "HT-SHA-256-ENDP", "HT-SHA-256-NONE"), fastMechanisms(TLS_WITH_EXPORTER));
        assertEquals(List.of("HT-SHA-256-NONE"), fastMechanisms(TLS_WITHOUT_BINDING));
        assertEquals(List.of(), fastMechanisms(OPEN));
    }

    @Test
    void aTokenIsTiedToItsClientMechanismAndChannel() throws Exception {
        String token = issue("phone");
        assertEquals("not-authorized", condition(attempt(login("tablet", null, false), EXPR, token, EXPORTED)));
        assertEquals(
                "not-authorized",
                condition(attempt(login("phone", null, false), "HT-SHA-256-NONE", token, new byte[0])));
        assertEquals("not-authorized", condition(attempt(login("phone", null, false), EXPR, token, END_POINT)));
        assertArrayEquals(
                proof(token, "Responder", EXPORTED),
                success(attempt(login("phone", null, false), EXPR, token, EXPORTED))
                        .data());
    }

    @Test
    void theOldTokenWorksUntilTheNewOneIsUsed() throws Exception {
        String first = issue("phone");
        assertEquals("", use("phone", first, false));
        now = now.plus(FastTokenStore.ROTATION_AGE);
        String lost = use("phone", first, false);
        String second = use("phone", first, false);
        assertEquals("not-authorized", refusal("phone", lost));
        assertEquals("", use("phone", second, false));
        assertEquals("not-authorized", refusal("phone", first));
        now = now.plus(FastTokenStore.LIFETIME);
        assertEquals("credentials-expired", refusal("phone", second));
    }

    @Test
    void aChainOfTokensEndsHoweverOftenItIsRenewed() throws Exception {
        Instant end = now.plus(FastTokenStore.MAX_CHAIN_AGE);
        String token = issue("phone");
        for (now = now.plus(Duration.ofDays(10)); now.isBefore(end); now = now.plus(Duration.ofDays(10))) {
            token = use("phone", token, false);
        }
        assertEquals("credentials-expired", refusal("phone", token));
        assertEquals("", use("phone", issue("phone"), false));
    }

    @Test
    void aClientCanInvalidateItsToken() throws Exception {
        String token = issue("phone");
        now = now.plus(FastTokenStore.ROTATION_AGE);
        assertEquals("", use("phone", token, true));
        assertEquals("not-authorized", refusal("phone", token));
    }

    @ParameterizedTest
    @ValueSource(strings = {"passwd", "import", "disable", "del", "revoke"})
    void tokensAreRevoked(String by) throws Exception {
        String token = issue("phone");
        CompletionStage<?> change = switch (by) {
            case "passwd" -> accounts.passwd(ALICE, "new");
            case "import" ->
                accounts.importAll((ALICE + ",new\n").getBytes(StandardCharsets.UTF_8), true, report -> true);
            case "disable" -> accounts.enable(ALICE, false).thenCompose(done -> accounts.enable(ALICE, true));
            case "del" -> accounts.del(ALICE).thenCompose(done -> accounts.add(ALICE, "Pa,ss=wörd 1", false));
            default -> accounts.revocations().revoke(ALICE, null);
        };
        await(change);
        assertEquals("not-authorized", refusal("phone", token));
        assertEquals(List.of(), store.list(ALICE));
    }

    @Test
    void aLoginThatOverlapsAPasswordChangeGetsNoUsableToken() throws Exception {
        SaslStep.Success success = success(plain("\0alice\0Pa,ss=wörd 1"));
        await(accounts.passwd(ALICE, "new"));
        String token =
                await(login("phone", EXPR, false).finish(success)).orElseThrow().secret();
        assertEquals("not-authorized", refusal("phone", token));
    }

    @Test
    void aLoginThatOverlapsARevocationDoesNotRestoreTheToken() throws Exception {
        String token = issue("phone");
        FastLogin login = login("phone", EXPR, false);
        SaslStep.Success success = success(attempt(login, EXPR, token, EXPORTED));
        await(accounts.revocations().revoke(ALICE, null));
        assertEquals(Optional.empty(), await(login.finish(success)));
        assertEquals(List.of(), store.list(ALICE));
    }

    @Test
    void clientsThatNeverReturnDoNotDisplaceOneThatDoes() throws Exception {
        String token = issue("phone");
        use("phone", token, false);
        for (int page = 0; page < FastTokenStore.MAX_CLIENTS_PER_ACCOUNT + 5; page++) {
            issue("page " + page);
        }
        assertEquals(FastTokenStore.MAX_CLIENTS_PER_ACCOUNT, tables.size("of-account.fast-tokens"));
        assertEquals("", use("phone", token, false));
    }

    @Test
    void aValidTokenPassesAtTheLimitAndDoesNotLiftIt() throws Exception {
        withTokens = mechanisms(new LoginFailureRateLimit(2, Duration.ofHours(1)));
        String token = issue("phone");
        for (int i = 0; i < 2; i++) {
            assertEquals("not-authorized", condition(attempt(withTokens, "PLAIN", "alice", "guess " + i, TLS)));
        }
        assertEquals("", use("phone", token, false));
        assertEquals("temporary-auth-failure", condition(attempt(withTokens, "PLAIN", "alice", "Pa,ss=wörd 1", TLS)));
    }

    @Test
    void invalidTokensStopOnlyInvalidTokens() throws Exception {
        withTokens = mechanisms(new LoginFailureRateLimit(2, Duration.ofHours(1)));
        String token = issue("phone");
        for (int i = 0; i < 10; i++) {
            assertEquals("not-authorized", refusal("phone", "guess " + i));
        }
        assertEquals("temporary-auth-failure", refusal("phone", "another"));
        assertEquals("", use("phone", token, false));
        success(attempt(withTokens, "PLAIN", "alice", "Pa,ss=wörd 1", TLS));
    }

    @Test
    void randomMessagesAreRefused() throws Exception {
        issue("phone");
        Random seeded = new Random(484);
        for (int i = 0; i < 2_000; i++) {
            byte[] message = new byte[seeded.nextInt(60)];
            seeded.nextBytes(message);
            if (message.length > 33 && seeded.nextBoolean()) {
                message[message.length - 33] = 0;
            }
            assertInstanceOf(
                    SaslStep.Failure.class,
                    now(Objects.requireNonNull(login("phone", null, false).start(EXPR)), message));
        }
    }

    private SaslMechanisms mechanisms(LoginFailureRateLimit limit) {
        return new AccountSaslMechanisms(
                new AccountSaslMechanisms.Keys(accounts, derivation, new ClusterKey(tables, random), store),
                ClientCertificates.NONE,
                new LoginRateLimiter(new AttemptLimits(limit, limit, limit, 1000), System::nanoTime),
                random,
                NoAnonymousLogins.settings(),
                true);
    }

    private List<String> fastMechanisms(SaslConnectionProperties channel) {
        return withTokens.fastMechanisms(withTokens.offer("trestle.test", channel));
    }

    private FastLogin login(String client, @Nullable String requested, boolean invalidate) {
        return Objects.requireNonNull(withTokens.fast(
                withTokens.offer("trestle.test", TLS_WITH_EXPORTER),
                new FastLogin.Parameters(client, "Test", requested, invalidate)));
    }

    private String issue(String client) throws Exception {
        return await(login(client, EXPR, false).finish(success(plain("\0alice\0Pa,ss=wörd 1"))))
                .orElseThrow()
                .secret();
    }

    /** Logs in with a token, and returns the token that replaces it, or an empty string. */
    private String use(String client, String token, boolean invalidate) throws Exception {
        FastLogin login = login(client, null, invalidate);
        return await(login.finish(success(attempt(login, EXPR, token, EXPORTED))))
                .map(FastToken::secret)
                .orElse("");
    }

    private String refusal(String client, String token) throws Exception {
        return condition(attempt(login(client, null, false), EXPR, token, EXPORTED));
    }

    private static SaslStep attempt(FastLogin login, String mechanism, String token, byte[] binding) throws Exception {
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        message.writeBytes("Alice\0".getBytes(StandardCharsets.UTF_8));
        message.writeBytes(proof(token, "Initiator", binding));
        return now(Objects.requireNonNull(login.start(mechanism)), message.toByteArray());
    }

    private static byte[] proof(String token, String role, byte[] binding) {
        return Hmac.of(
                "HmacSHA256", token.getBytes(StandardCharsets.UTF_8), role.getBytes(StandardCharsets.UTF_8), binding);
    }

    private static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
}
