package org.trestle.auth.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.sim.LocalTables;

final class OperatorAccountStoreTest {
    private final LocalTables tables = new LocalTables();
    private final KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 1, 16);
    private final OperatorAccountStore operators = new OperatorAccountStore(tables, derivation);

    @AfterEach
    void close() {
        derivation.close();
    }

    private static <T> T got(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    private static void assertFails(ErrorCategory category, String words, CompletionStage<?> stage) {
        Throwable cause =
                assertThrows(ExecutionException.class, () -> got(stage)).getCause();
        AccountException refused = (AccountException) cause;
        assertEquals(category, refused.category(), refused.getMessage());
        assertTrue(String.valueOf(refused.getMessage()).contains(words), refused.getMessage());
    }

    @Test
    void addsAndDeletesAccounts() throws Exception {
        for (Operator.Role role : Operator.Role.values()) {
            got(operators.add("Of-" + role.label(), role, "top-secret"));
        }
        assertEquals(
                List.of(
                        new Operator("of-admin", Operator.Role.ADMIN),
                        new Operator("of-api", Operator.Role.API),
                        new Operator("of-audit", Operator.Role.AUDIT)),
                operators.list());
        assertEquals(new Operator("of-api", Operator.Role.API), operators.find("OF-API"));
        got(operators.del("of-api"));
        assertNull(operators.find("of-api"));
        assertNull(operators.keys("of-api"));
    }

    @Test
    void aPasswordChangeKeepsTheRole() throws Exception {
        got(operators.add("ops", Operator.Role.AUDIT, "top-secret"));
        got(operators.passwd("ops", "another one"));
        assertEquals(new Operator("ops", Operator.Role.AUDIT), operators.find("ops"));
        assertTrue(got(derivation.matches(Objects.requireNonNull(operators.keys("ops")), "another one")));
        assertTrue(!got(derivation.matches(Objects.requireNonNull(operators.keys("ops")), "top-secret")));
    }

    @Test
    void failuresAreExplained() throws Exception {
        got(operators.add("ops", Operator.Role.API, "top-secret"));
        assertFails(ErrorCategory.CONFLICT, "user passwd ops", operators.add("OPS", Operator.Role.ADMIN, "top-secret"));
        assertFails(
                ErrorCategory.INVALID, "xmpp user", operators.add("a@example.com", Operator.Role.ADMIN, "top-secret"));
        assertFails(
                ErrorCategory.INVALID, "must not contain :", operators.add("a:b", Operator.Role.ADMIN, "top-secret"));
        assertFails(
                ErrorCategory.INVALID, "the user name is empty", operators.add("", Operator.Role.ADMIN, "top-secret"));
        assertFails(ErrorCategory.INVALID, "the password is empty", operators.add("a", Operator.Role.ADMIN, ""));
        assertFails(ErrorCategory.MISSING, "user list", operators.passwd("nobody", "top-secret"));
        assertFails(ErrorCategory.MISSING, "user list", operators.del("nobody"));
        assertNull(operators.find("a@b"));
    }

    @Test
    void aRowOfANewerVersionPermitsNoLogin() throws Exception {
        got(operators.add("ops", Operator.Role.API, "top-secret"));
        byte[] row = Objects.requireNonNull(tables.get(OperatorAccountStore.TABLE, "ops"))
                .value()
                .clone();
        assertNotNull(operators.keys("ops"));
        row[1] = 9;
        got(tables.commit(
                Change.of().put(OperatorAccountStore.TABLE, "ops", row).build()));
        assertThrows(IllegalStateException.class, () -> operators.keys("ops"));
    }
}
