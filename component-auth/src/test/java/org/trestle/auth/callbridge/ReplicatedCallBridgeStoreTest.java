package org.trestle.auth.callbridge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.sim.LocalTables;

final class ReplicatedCallBridgeStoreTest {
    private static final String STREAM = "5A1C-77";

    private final LocalTables tables = new LocalTables();
    private final SecureRandom random = new SecureRandom();
    private final CallBridges bridges = new ReplicatedCallBridgeStore(tables, random);

    @Test
    void anAddedCallBridgeIsKnownOnAllNodes() throws Exception {
        CallBridge added = got(bridges.add("cb1"));
        CallBridges elsewhere = new ReplicatedCallBridgeStore(tables, random);
        assertEquals(added, elsewhere.find("cb1"));
        assertEquals(List.of(added), elsewhere.list());
        assertTrue(added.secret().reveal().matches("[A-Za-z0-9]{16}Ab1"), "the format that operators know");
        assertTrue(added.fingerprint().matches("[0-9A-F]{2}-[0-9A-F]{2}"));
    }

    @Test
    void theRightSecretIsAccepted() throws Exception {
        Secret secret = got(bridges.add("cb1")).secret();
        assertEquals(new HandshakeResult.Accepted("cb1", secret), bridges.check("cb1", STREAM, digest(STREAM, secret)));
        assertInstanceOf(HandshakeResult.Accepted.class, bridges.check("CB1", STREAM, digest(STREAM, secret)));
        String upper = digest(STREAM, secret).toUpperCase(Locale.ROOT);
        assertInstanceOf(HandshakeResult.Accepted.class, bridges.check("cb1", STREAM, "\n" + upper + " "));
        assertInstanceOf(HandshakeResult.WrongSecret.class, bridges.check("cb1", "other", digest(STREAM, secret)));
    }

    @Test
    void theDigestOfXep0114IsAccepted() throws Exception {
        got(bridges.addSecret("cb1", Secret.of("secret")));
        assertInstanceOf(
                HandshakeResult.Accepted.class,
                bridges.check("cb1", "1234", "32532c0f7dbf1253c095b18b18e36d38d94c1256"));
    }

    @Test
    void theSecretOfAnotherCallBridgeIsReportedWithItsOwner() throws Exception {
        CallBridge cb1 = got(bridges.add("cb1"));
        got(bridges.add("cb2"));
        CallBridge cb3 = got(bridges.add("cb3"));
        HandshakeResult verdict = bridges.check("cb1", STREAM, digest(STREAM, cb3.secret()));
        assertEquals(
                new HandshakeResult.WrongSecret("cb1", cb1.fingerprint(), "cb3", cb3.fingerprint(), false), verdict);
        assertTrue(
                verdict.description()
                        .startsWith("cb1 presented a secret whose fingerprint " + cb3.fingerprint()
                                + " is that of cb3 (pasted in the wrong field)."),
                verdict.description());
        assertShowsNoSecret(verdict);
    }

    @Test
    void reportsASecretThatMatchesNoCallBridge() throws Exception {
        CallBridge cb1 = got(bridges.add("cb1"));
        HandshakeResult verdict = bridges.check("cb1", STREAM, digest(STREAM, Secret.of("mistyped")));
        assertEquals(new HandshakeResult.WrongSecret("cb1", cb1.fingerprint(), null, null, false), verdict);
        assertTrue(verdict.description().contains("no call bridge has"));
        assertShowsNoSecret(verdict);
    }

    @Test
    void anUnknownNameIsReportedAsUnknown() throws Exception {
        CallBridge cb1 = got(bridges.add("cb1"));
        assertEquals(
                new HandshakeResult.Unknown("cb9", null),
                bridges.check("cb9", STREAM, digest(STREAM, Secret.of("whatever"))));
        HandshakeResult verdict = bridges.check("cb9", STREAM, digest(STREAM, cb1.secret()));
        assertEquals(new HandshakeResult.Unknown("cb9", "cb1"), verdict);
        assertTrue(verdict.description().contains("set its unique name to cb1"), verdict.description());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0", "zz", "xyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxyzxy", "\u0000", "d34db33f"})
    void aMalformedDigestIsAWrongSecret(String digest) throws Exception {
        got(bridges.add("cb1"));
        assertInstanceOf(HandshakeResult.WrongSecret.class, bridges.check("cb1", STREAM, digest));
        assertInstanceOf(HandshakeResult.WrongSecret.class, bridges.check("cb1", STREAM, digest.repeat(10_000)));
        HandshakeResult verdict = bridges.check("x\n" + "y".repeat(500), STREAM, digest);
        assertTrue(verdict.name().length() < 80 && !verdict.description().contains("\n"), "the text is safe to log");
    }

    @Test
    void anExistingSecretCanBeTypedAgain() throws Exception {
        CallBridge first = got(bridges.addSecret("cb1", Secret.of("kvgP1SRzWVabhiPVAb1")));
        assertEquals(first, got(bridges.addSecret("CB1", Secret.of("kvgP1SRzWVabhiPVAb1"))));
        assertTrue(refused(bridges.addSecret("cb1", Secret.of("another"))).contains("with another secret"));
        assertTrue(refused(bridges.add("cb1")).contains("exists already, on all nodes"));
    }

    @Test
    void theSameSecretHasTheSameFingerprintAlsoOnANodeThatHasNotJoinedYet() throws Exception {
        Secret secret = Secret.of("kvgP1SRzWVabhiPVAb1");
        String first = got(bridges.addSecret("cb1", secret)).fingerprint();
        CallBridges elsewhere = new ReplicatedCallBridgeStore(new LocalTables(), random);
        assertEquals(first, got(elsewhere.addSecret("cb1", secret)).fingerprint());
        assertEquals("B7-D1", first, "the fingerprint must stay the same in later releases");
        assertNotEquals(
                first,
                got(bridges.addSecret("cb2", Secret.of("kvgP1SRzWVabhiPVAb2"))).fingerprint());
    }

    private ComponentSecrets rotate(String name) throws Exception {
        ComponentSecrets before = bridges.secretsOf(name);
        ComponentSecrets both =
                new ComponentSecrets(Secret.random(random), new ComponentSecrets.Old(before.current(), Instant.now()));
        got(bridges.changeSecrets(name, before, both));
        return both;
    }

    private List<Secret> accepted(String name, List<Secret> secrets) throws Exception {
        List<Secret> accepted = new ArrayList<>();
        for (Secret secret : secrets) {
            if (bridges.check(name, STREAM, digest(STREAM, secret)) instanceof HandshakeResult.Accepted result) {
                accepted.add(result.secret());
            }
        }
        return accepted;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyTheEndOfARotationRevokesTheOldSecret(boolean isGateway) throws Exception {
        got(
                isGateway
                        ? bridges.gateways().add("cb1", Secret.random(random)).thenApply(Gateway::name)
                        : bridges.add("cb1").thenApply(CallBridge::name));
        List<SecretRevocation> revoked = new ArrayList<>();
        bridges.onRevoked(revoked::add);
        ComponentSecrets both = rotate("cb1");
        assertEquals(both.valid(), accepted("cb1", both.valid()));
        assertEquals(List.of(), revoked);

        ComponentSecrets last = ComponentSecrets.of(both.current());
        assertTrue(refused(bridges.changeSecrets("cb1", last, last)).contains("another command"));
        got(bridges.changeSecrets("cb1", both, last));
        assertEquals(last.valid(), accepted("cb1", both.valid()));
        assertEquals(List.of(new SecretRevocation("cb1", last.valid())), revoked);
    }

    @Test
    void aConversionKeepsBothSecretsAndAReplacementEndsThem() throws Exception {
        got(bridges.add("cb1"));
        ComponentSecrets both = rotate("cb1");
        got(bridges.gateways().convertFromCallBridge("cb1"));
        got(bridges.gateways().convertToCallBridge("cb1"));
        assertEquals(both, bridges.secretsOf("cb1"));
        got(bridges.replaceSecret("cb1", Secret.random(random)));
        assertEquals(List.of(), accepted("cb1", both.valid()));
    }

    @Test
    void deletionRevokesAndNotifies() throws Exception {
        Secret secret = got(bridges.add("cb1")).secret();
        List<String> revoked = new ArrayList<>();
        bridges.onRevoked(each -> revoked.add(each.name()));
        got(bridges.del("CB1"));
        assertNull(bridges.find("cb1"));
        assertEquals(List.of("cb1"), revoked);
        assertInstanceOf(HandshakeResult.Unknown.class, bridges.check("cb1", STREAM, digest(STREAM, secret)));
        assertTrue(refused(bridges.del("cb1")).contains("no call bridge named \"cb1\""));
        got(bridges.add("cb2"));
        assertEquals(List.of("cb1"), revoked, "adding revokes nothing");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "cb1..com",
                "cb1.",
                "a@cb1.example.com",
                "a b",
                "-a",
                "a-",
                "a@b",
                "a/b",
                "\u00e9",
                "a\n",
                "."
            })
    void aNameWithAnEmptyLabelOrSpecialCharactersIsRefused(String name) throws Exception {
        String reason = refused(bridges.add(name));
        assertFalse(reason.contains("\n"));
        assertTrue(reason.contains("cannot be a call bridge's name"), reason);
        assertTrue(tables.rows("callbridges").isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " x", "x ", "a\tb", "a\nb"})
    void anImplausibleSecretIsRefused(String text) {
        IllegalArgumentException refusal = assertThrows(IllegalArgumentException.class, () -> Secret.of(text));
        assertTrue(text.isBlank() || !String.valueOf(refusal.getMessage()).contains(text));
    }

    @Test
    void withoutAQuorumAddingFailsAndCheckingWorks() throws Exception {
        Secret secret = got(bridges.add("cb1")).secret();
        tables.refuse("no quorum");
        ExecutionException failure = assertThrows(ExecutionException.class, () -> got(bridges.add("cb2")));
        assertInstanceOf(ClusterUnavailableException.class, failure.getCause());
        assertInstanceOf(HandshakeResult.Accepted.class, bridges.check("cb1", STREAM, digest(STREAM, secret)));
    }

    @Test
    void unreadableRowsAreIgnored() throws Exception {
        byte[][] values = {{}, {1}, {9, 'a'}, {1, '\n'}};
        for (byte[] value : values) {
            got(tables.commit(Change.of().put("callbridges", "cb1", value).build()));
            assertTrue(bridges.list().isEmpty());
            assertInstanceOf(HandshakeResult.Unknown.class, bridges.check("cb1", STREAM, "0".repeat(40)));
        }
        got(bridges.del("cb1"));
    }

    @Test
    void nothingPrintsASecret() throws Exception {
        CallBridge cb1 = got(bridges.add("cb1"));
        assertNotNull(cb1.toString());
        assertFalse(cb1.toString().contains(cb1.secret().reveal()));
        assertFalse(cb1.secret().toString().contains(cb1.secret().reveal()));
    }

    private void assertShowsNoSecret(HandshakeResult verdict) {
        for (CallBridge bridge : bridges.list()) {
            assertFalse((verdict.toString() + verdict.description())
                    .contains(bridge.secret().reveal()));
        }
    }

    private static String digest(String stream, Secret secret) throws Exception {
        byte[] text = (stream + secret.reveal()).getBytes(StandardCharsets.UTF_8);
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(text));
    }

    private static <T> T got(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    private static String refused(CompletionStage<?> stage) {
        ExecutionException failure = assertThrows(
                ExecutionException.class, () -> stage.toCompletableFuture().get(60, TimeUnit.SECONDS));
        return String.valueOf(
                assertInstanceOf(CallBridgeException.class, failure.getCause()).getMessage());
    }
}
