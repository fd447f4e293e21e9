package org.trestle.auth.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.sim.LocalTables;

/** Every way of giving an operator or an administrator a password refuses a weak one. */
final class SecretStrengthTest {
    private static final String NAME = "alexandra";
    private static final String JID = NAME + "@example.com";
    private static final String STRONG = "correct horse";

    private final LocalTables tables = new LocalTables();
    private final KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 1, 10);
    private final OperatorAccountStore operators = new OperatorAccountStore(tables, derivation);
    private final ReplicatedAccountStore accounts = new ReplicatedAccountStore(
            tables, derivation, InstantSource.system(), ServedDomains.ANY, new DeletedAccountTombstones(tables));

    @AfterEach
    void close() {
        derivation.close();
    }

    @Test
    void aWeakPasswordIsRefusedAndChangesNothing() throws Exception {
        assertRefused(operators.add(NAME, Operator.Role.AUDIT, "x"));
        assertRefused(accounts.add(JID, "x", true));
        got(operators.add(NAME, Operator.Role.API, STRONG));
        got(accounts.add(JID, STRONG, true));

        for (String weak :
                new String[] {"seven c", "PassWord", "12345678", "aaaaaaaaa", "Alexandra", "# Ansible managed"}) {
            assertRefused(operators.passwd(NAME, weak));
            assertRefused(accounts.passwd(JID, weak));
            assertRefused(accounts.passwdKeepingSessions(JID, weak));
        }
        byte[] file = (JID + ",admin\nbob@example.com,admin\n").getBytes(StandardCharsets.UTF_8);
        ImportReport report = got(accounts.importAll(file, true, soFar -> true));
        assertEquals(1, report.refused());
        assertEquals(1, report.added());

        assertTrue(KeyDerivation.matchesNow(Objects.requireNonNull(operators.keys(NAME)), STRONG));
        assertTrue(KeyDerivation.matchesNow(Objects.requireNonNull(accounts.keys(JID)), STRONG));
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin", "x", "qwerty", "aaaaaaaa"})
    void aUserWithAWeakPasswordDoesNotBecomeAnAdministrator(String weak) throws Exception {
        got(accounts.add(JID, weak, false));
        assertRefused(accounts.admin(JID, true));
        got(accounts.passwd(JID, STRONG));
        got(accounts.passwd(JID, weak));
        assertRefused(accounts.admin(JID, true));
        assertFalse(accounts.hasAdminRole(JID));

        got(accounts.importAll((JID + "," + STRONG + "\n").getBytes(StandardCharsets.UTF_8), true, soFar -> true));
        got(accounts.admin(JID, true));
        assertTrue(accounts.isAdmin(JID));
    }

    /** Stores an account as an earlier release did, which left no rating of the password. */
    private void storeUnrated(String password, boolean admin) throws Exception {
        byte[] row = new AccountRow(admin, derivation.derive(password)).encode(AccountIdentity.create());
        got(tables.commit(
                Change.of().put(ReplicatedAccountStore.TABLE, JID, row).build()));
    }

    private void present(String password) {
        accounts.ratePassword(JID, accounts.passwordVersions(JID).get(0), password);
    }

    @Test
    void theRoleOfAnUnratedPasswordIsOnHoldUntilALoginHasShownIt() throws Exception {
        storeUnrated("admin", false);
        assertRefused(accounts.admin(JID, true));

        storeUnrated(STRONG, false);
        got(accounts.admin(JID, true));
        assertTrue(accounts.isAdminOnHold(JID));
        assertFalse(accounts.isAdmin(JID));
        accounts.ratePassword(JID, "the version of a replaced password", STRONG);
        assertFalse(accounts.isAdmin(JID));
        present(STRONG);
        assertTrue(accounts.isAdmin(JID));
    }

    @Test
    void anEarlierAdministratorKeepsTheRightsUnlessThePasswordProvesWeak() throws Exception {
        storeUnrated(STRONG, true);
        assertTrue(accounts.isAdmin(JID));
        present(STRONG);
        assertTrue(accounts.isAdmin(JID));

        storeUnrated("x", true);
        present("x");
        assertFalse(accounts.isAdmin(JID));
        got(accounts.passwd(JID, STRONG));
        assertTrue(accounts.isAdmin(JID));
    }

    private static void assertRefused(CompletionStage<?> change) {
        String message = String.valueOf(
                assertThrows(ExecutionException.class, () -> got(change)).getMessage());
        assertTrue(message.contains("would open the administration"), message);
    }

    private static <T> T got(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
}
