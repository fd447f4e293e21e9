package org.trestle.auth.sasl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.AccountException;
import org.trestle.auth.accounts.DevicePasswordStore;
import org.trestle.auth.accounts.DevicePasswordStore.Issued;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.accounts.IdentityLinkStore;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.auth.scram.DevicePassword;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;

@Tag("slow")
final class DevicePasswordsTest extends MechanismsHarness {
    private static final String BOB = "bob@trestle.test";
    private static final String ALICE = "alice@trestle.test";
    private static final IdentityLink PERSON = new IdentityLink("https://id.example", "subject-1");

    private final DevicePasswordStore passwords = accounts.devicePasswordStore();
    private final IdentityLinkStore links = new IdentityLinkStore(tables);

    @BeforeEach
    void createBob() throws Exception {
        done(accounts.linked().create(BOB, PERSON));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-1", "SCRAM-SHA-256", "SCRAM-SHA-512"})
    void eachPasswordWorksUntilItIsRevoked(String mechanism) throws Exception {
        Issued phone = issue("Phone");
        Issued laptop = issue("Laptop");
        LoginCredential onPhone = credential(success(logIn(mechanism, phone.secret())));
        SaslStep.Success second = success(logIn(mechanism, laptop.secret()));
        LoginCredential onLaptop = credential(second);
        assertEquals("not-authorized", condition(logIn(mechanism, "aaaaa-aaaaa-aaaaa-aaaaa")));
        assertEquals("not-authorized", condition(attempt(mechanisms, mechanism, "alice", phone.secret(), TLS)));

        assertEquals(1, done(passwords.revoke(BOB, laptop.password().id())));

        assertEquals("not-authorized", condition(logIn(mechanism, laptop.secret())));
        assertFalse(mechanisms.isCurrent("trestle.test", second), "a login in flight is refused");
        assertTrue(accounts.revocations().isRevoked(BOB, LoginCredential.decode(onLaptop.encode())));
        assertFalse(accounts.revocations().isRevoked(BOB, onPhone));
        success(logIn(mechanism, phone.secret()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256"})
    void aSuspensionEndsLoginsAndKeepsThePasswords(String mechanism) throws Exception {
        Issued phone = issue("Phone");
        LoginCredential before = credential(success(logIn(mechanism, phone.secret())));
        suspend(true);
        assertEquals("account-disabled", condition(logIn(mechanism, phone.secret())));
        assertEquals("not-authorized", condition(logIn(mechanism, "a guess")));
        suspend(false);
        success(logIn(mechanism, phone.secret()));
        assertTrue(accounts.revocations().isRevoked(BOB, before));
    }

    @Test
    void aDeviceCannotSetAPasswordOfItsOwn() throws Exception {
        LoginCredential phone = credential(success(logIn("PLAIN", issue("Phone").secret())));
        assertEquals(ErrorCategory.CONFLICT, refusal(accounts.changeOwnPassword(BOB, "lasting", phone)));
        done(accounts.importAll(
                "jid,password\nbob@trestle.test,lasting\n".getBytes(StandardCharsets.UTF_8), true, report -> true));
        assertEquals("not-authorized", condition(logIn("SCRAM-SHA-256", "lasting")));
    }

    @Test
    void anAccountAndAPersonAreLinkedOnlyOnceAndOnlyOnRequest() throws Exception {
        IdentityLink other = new IdentityLink(PERSON.issuer(), "subject-2");
        assertEquals(ErrorCategory.CONFLICT, refusal(accounts.linked().create(ALICE, other)));
        assertEquals(ErrorCategory.CONFLICT, refusal(accounts.linked().create("robert@trestle.test", PERSON)));
        assertEquals(ErrorCategory.CONFLICT, refusal(accounts.linked().link(ALICE, PERSON, change -> {})));
        assertEquals(ErrorCategory.MISSING, refusal(passwords.issue(ALICE, "Phone", null)));
        assertNull(links.accountOf(new IdentityLink("https://other.example", PERSON.subject())));

        done(accounts.linked().link(ALICE, other, change -> {}));
        assertEquals(ALICE, links.accountOf(other));
        assertEquals("not-authorized", condition(attempt(mechanisms, "PLAIN", "alice", "Pa,ss=wörd 1", TLS)));
    }

    @Test
    void passwordsEndWithTheLinkAndWithTheAccount() throws Exception {
        Issued phone = issue("Phone");
        done(accounts.linked().unlink(BOB, change -> {}));
        done(accounts.linked().link(BOB, PERSON, change -> {}));
        assertEquals("not-authorized", condition(logIn("PLAIN", phone.secret())));

        Issued laptop = issue("Laptop");
        done(accounts.del(BOB));
        done(accounts.linked().create(BOB, PERSON));
        assertEquals("not-authorized", condition(logIn("PLAIN", laptop.secret())));
        assertEquals(List.of(), passwords.list(BOB));
    }

    @Test
    void theNumberOfPasswordsIsLimited() throws Exception {
        for (int i = 0; i < DevicePasswordStore.MAX_PER_ACCOUNT; i++) {
            issue("Device " + i);
        }
        assertEquals(ErrorCategory.CONFLICT, refusal(passwords.issue(BOB, "One more", null)));
        Instant later = Instant.now().plusSeconds(3600);
        Issued oldest = done(passwords.issue(BOB, "Browser", later));
        for (int i = 0; i < DevicePasswordStore.MAX_EXPIRING_PER_ACCOUNT; i++) {
            assertNotEquals(
                    oldest.secret(),
                    done(passwords.issue(BOB, "Browser", later)).secret());
        }
        assertEquals("not-authorized", condition(logIn("PLAIN", oldest.secret())));
        assertEquals(
                DevicePasswordStore.MAX_PER_ACCOUNT + DevicePasswordStore.MAX_EXPIRING_PER_ACCOUNT,
                passwords.list(BOB).size());
    }

    @Test
    void anExpiredPasswordIsRefusedAndDeleted() throws Exception {
        Issued expired = done(passwords.issue(BOB, "Browser", Instant.now().minusSeconds(1)));
        Issued phone = issue("Phone");
        assertEquals("not-authorized", condition(logIn("SCRAM-SHA-256", expired.secret())));
        done(passwords.deleteExpired(Instant.now()));
        assertTrue(accounts.revocations()
                .isRevoked(
                        BOB,
                        accounts.revocations().issue(BOB, "", expired.password().id())));
        success(logIn("PLAIN", phone.secret()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "  ", "a\nb", "a\u202eb", "1234567890123456789012345678901234567890123456789012345678901"})
    void anInvalidNameIsRefused(String name) {
        assertEquals(ErrorCategory.INVALID, refusal(passwords.issue(BOB, name, null)));
    }

    private Issued issue(String name) throws Exception {
        return done(passwords.issue(BOB, name, null));
    }

    private void suspend(boolean suspended) throws Exception {
        Change.Builder change = Change.of();
        links.setSuspended(change, BOB, suspended);
        assertTrue(done(tables.commit(change.build())).applied());
    }

    private SaslStep logIn(String mechanism, String password) throws Exception {
        return attempt(mechanisms, mechanism, "bob", password, TLS);
    }

    private LoginCredential credential(SaslStep.Success success) {
        return accounts.revocations().issue(BOB, "", DevicePassword.idOf(success.passwordVersion()));
    }

    private static ErrorCategory refusal(CompletionStage<?> stage) {
        return assertInstanceOf(
                        AccountException.class,
                        assertThrows(ExecutionException.class, () -> done(stage))
                                .getCause())
                .category();
    }

    private static <T> T done(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
}
