package org.trestle.auth.accounts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.auth.scram.ScramKeys;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.sim.LocalTables;

@Tag("slow")
final class ReplicatedAccountStoreTest {
    private final LocalTables tables = new LocalTables();
    private final KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 1, 10);
    private final ReplicatedAccountStore accounts = new ReplicatedAccountStore(
            tables, derivation, InstantSource.system(), ServedDomains.ANY, new DeletedAccountTombstones(tables));

    @AfterEach
    void close() {
        derivation.close();
    }

    @Test
    void anIdentityLastsAsLongAsItsAccount() throws Exception {
        String sam = "sam@trestle.test";
        byte[] file = (sam + ",imported\n").getBytes(StandardCharsets.UTF_8);
        got(accounts.add(sam, "one", false));
        long first = AccountIdentity.of(tables, sam);
        got(accounts.passwd(sam, "the second one"));
        got(accounts.admin(sam, true));
        got(accounts.importAll(file, true, report -> true));
        assertEquals(first, AccountIdentity.of(tables, sam));

        got(accounts.del(sam));
        got(accounts.importAll(file, true, report -> true));
        assertEquals(3, new HashSet<>(List.of(AccountIdentity.NONE, first, AccountIdentity.of(tables, sam))).size());
    }

    @Test
    void addsListsAndDeletes() throws Exception {
        assertEquals(
                new Account("alice@trestle.test", false, AccountStatus.DEFAULT),
                got(accounts.add("Alice@trestle.test", "one", false)));
        got(accounts.add("admin@trestle.test", "password two", true));
        assertTrue(accounts.exists("alice@trestle.test"));
        assertEquals(
                List.of(
                        new Account("admin@trestle.test", true, AccountStatus.DEFAULT),
                        new Account("alice@trestle.test", false, AccountStatus.DEFAULT)),
                accounts.list());
        List<String> deleted = new ArrayList<>();
        accounts.onDeleted(deleted::add);
        got(accounts.del("ALICE@trestle.test"));
        assertEquals(List.of("alice@trestle.test"), deleted);
        assertFalse(accounts.exists("alice@trestle.test"));
        assertNull(accounts.keys("alice@trestle.test"));
    }

    @Test
    void anAccountOfADomainThatIsNotServedIsRefused() throws Exception {
        List<String> served = new ArrayList<>();
        ReplicatedAccountStore bound = new ReplicatedAccountStore(
                tables,
                derivation,
                InstantSource.system(),
                ServedDomains.only(() -> served),
                new DeletedAccountTombstones(tables));
        assertTrue(refused(bound.add("al@one.test", "pw", false))
                .contains("no domain yet; to set it, type: xmpp domain one.test"));
        served.addAll(List.of("one.test", "two.test"));
        got(bound.add("al@One.test", "pw", false));
        assertTrue(refused(bound.add("al@three.test", "pw", false))
                .contains("does not serve the domain three.test but one.test, two.test; to serve it too, type: "
                        + "xmpp multi_domain add three.test"));
        ImportReport report = got(bound.importAll(
                "a@one.test,pw\nb@three.test,pw\n".getBytes(StandardCharsets.UTF_8), false, soFar -> true));
        assertEquals(1, report.added());
        assertEquals(1, report.refused());
        assertEquals(2, report.errors().get(0).line());
        assertFalse(bound.exists("b@three.test"));
    }

    @Test
    void accountDataIsDeletedWithTheAccount() throws Exception {
        got(accounts.add("al@trestle.test", "one", false));
        got(accounts.add("alice@trestle.test", "one", false));
        for (String key : List.of("al@trestle.test", "al@trestle.test/1", "alice@trestle.test/1")) {
            got(tables.commit(
                    Change.of().put("of-account.things", key, new byte[1]).build()));
        }
        got(tables.commit(Change.of()
                .put("things", "al@trestle.test/1", new byte[1])
                .put("of-account.more", "al@trestle.test/2", new byte[1])
                .build()));
        got(accounts.del("al@trestle.test"));
        assertEquals(1, tables.rows("of-account.things").size());
        assertEquals(
                "alice@trestle.test/1", tables.rows("of-account.things").get(0).key());
        assertEquals(List.of(), tables.rows("of-account.more"));
        assertEquals(1, tables.rows("things").size(), "rows of other tables are kept");
    }

    @Test
    void aNewAccountDoesNotInheritOrphanedRows() throws Exception {
        Change.Builder many = Change.of();
        for (int i = 0; i < AccountData.MAX_ROWS_PER_CHANGE + 1; i++) {
            many.put("of-account.things", "al@trestle.test/" + i, new byte[1]);
        }
        got(tables.commit(many.build()));
        got(accounts.add("al@trestle.test", "one", false));
        assertEquals(List.of(), tables.rows("of-account.things"));
    }

    @Test
    void thePlainPasswordIsNotStored() throws Exception {
        got(accounts.add("alice@trestle.test", "Unmistakable-Password", false));
        byte[] value = Objects.requireNonNull(tables.get("users", "alice@trestle.test"))
                .value();
        assertFalse(new String(value, StandardCharsets.ISO_8859_1).contains("Unmistakable"));
        assertTrue(fits("alice@trestle.test", "Unmistakable-Password"));
    }

    @Test
    void aNewPasswordReplacesTheOldOneAndKeepsTheRole() throws Exception {
        got(accounts.add("admin@trestle.test", "password one", true));
        got(accounts.passwd("admin@trestle.test", "password two"));
        assertTrue(fits("admin@trestle.test", "password two"));
        assertFalse(fits("admin@trestle.test", "password one"));
        assertTrue(accounts.list().get(0).admin());
        got(accounts.admin("admin@trestle.test", false));
        assertFalse(accounts.list().get(0).admin());
        assertTrue(fits("admin@trestle.test", "password two"), "the role changes nothing else");
    }

    /**
     * Rows from versions that stored one form of a password remain valid, and get the alternate keys when the password
     * is entered.
     */
    @Test
    void anOlderAccountGetsAlternateKeys() throws Exception {
        ScramKeys older = got(derivation.keys("5 m\u00b2"));
        tables.commit(Change.of()
                .put("users", "old@trestle.test", new AccountRow(true, older).encode(AccountIdentity.NONE))
                .build());
        assertFalse(fits("old@trestle.test", "5 m2"));
        CompletableFuture<Void> completed = new CompletableFuture<>();
        tables.watch(AlternateScramKeyStore.TABLE, (before, after) -> completed.complete(null));
        accounts.addMissingKeys("old@trestle.test", "5 m\u00b2");
        completed.get(60, TimeUnit.SECONDS);
        assertTrue(fits("old@trestle.test", "5 m2"));
        got(accounts.admin("old@trestle.test", false));
        assertTrue(fits("old@trestle.test", "5 m2"), "the role changes nothing else");
    }

    /** An older node writes only the account's row. */
    @Test
    void staleAlternateKeysAreIgnored() throws Exception {
        got(accounts.add("alice@trestle.test", "5 m\u00b2", false));
        assertTrue(fits("alice@trestle.test", "5 m2"));
        Row before = Objects.requireNonNull(tables.get(AlternateScramKeyStore.TABLE, "alice@trestle.test"));
        ScramKeys fresh = got(derivation.keys("another"));
        got(tables.commit(Change.of()
                .put("users", "alice@trestle.test", new AccountRow(false, fresh).encode(AccountIdentity.NONE))
                .build()));
        assertEquals(before, tables.get(AlternateScramKeyStore.TABLE, "alice@trestle.test"));
        assertFalse(fits("alice@trestle.test", "5 m2"));
        got(accounts.passwd("alice@trestle.test", "plain"));
        assertNull(tables.get(AlternateScramKeyStore.TABLE, "alice@trestle.test"));
        got(accounts.passwd("alice@trestle.test", "\u00bd"));
        got(accounts.del("alice@trestle.test"));
        assertNull(tables.get(AlternateScramKeyStore.TABLE, "alice@trestle.test"));
    }

    @Test
    void anImportKeepsBothFormsAndIsRepeatedWithoutChanges() throws Exception {
        byte[] file = "alice@trestle.test,5 m\u00b2\n".getBytes(StandardCharsets.UTF_8);
        assertEquals(1, got(accounts.importAll(file, true, soFar -> true)).added());
        assertTrue(fits("alice@trestle.test", "5 m2"));
        assertEquals(1, got(accounts.importAll(file, true, soFar -> true)).unchanged());
    }

    @Test
    void errorsNameTheCauseAndTheRemedy() throws Exception {
        got(accounts.add("alice@trestle.test", "one", false));
        assertTrue(refused(accounts.add("ALICE@trestle.test", "one", false))
                .contains("exists already; to change its password, type: xmpp user passwd alice@trestle.test"));
        assertTrue(refused(accounts.del("bob@trestle.test")).contains("there is no account bob@trestle.test"));
        assertTrue(refused(accounts.passwd("bob@trestle.test", "x")).contains("there is no account"));
        assertTrue(refused(accounts.add("bob", "x", false)).contains("user@domain"));
        assertTrue(refused(accounts.add("b ob@trestle.test", "x", false)).contains("not allowed"));
        assertTrue(refused(accounts.add("bob@trestle.test", "", false)).contains("password is empty"));
    }

    @Test
    void withoutAQuorumNothingChanges() throws Exception {
        tables.refuse("no quorum");
        ExecutionException failure =
                assertThrows(ExecutionException.class, () -> got(accounts.add("alice@trestle.test", "one", false)));
        assertInstanceOf(ClusterUnavailableException.class, failure.getCause());
        assertFalse(accounts.exists("alice@trestle.test"));
    }

    @Test
    void unreadableRowsAreReported() throws Exception {
        for (byte[] value : List.of(new byte[0], new byte[] {1}, new byte[] {1, 0}, new byte[] {9, 0, 1, 2, 3})) {
            got(tables.commit(Change.of().put("users", "x@y", value).build()));
            IllegalStateException unreadable = assertThrows(IllegalStateException.class, () -> accounts.keys("x@y"));
            assertTrue(String.valueOf(unreadable.getMessage()).contains("x@y"));
            assertTrue(refused(accounts.passwd("x@y", "new")).contains("x@y"));
        }
    }

    @Test
    void importsTheGoodLinesAndNamesTheBadOnes() throws Exception {
        got(accounts.add("old@x", "long before", true));
        String file = "\ufeffJID,Password\r\n"
                + "alice@x,one\r\n"
                + "\r\n"
                + "\"Bob@X\",\"with,comma and \"\"quote\"\"\"\r\n"
                + "carol@x\r\n"
                + "dave@x,a,b\r\n"
                + "no jid,one\r\n"
                + "eve@x,\r\n"
                + "ALICE@x,again\r\n"
                + "fred@x,****\r\n"
                + "old@x,long after\r\n";
        ImportReport report = imported(file);
        assertEquals(2, report.added());
        assertEquals(1, report.unchanged());
        assertEquals(6, report.refused());
        assertEquals(
                List.of(5, 6, 7, 8, 9, 10),
                report.errors().stream().map(ImportReport.LineError::line).toList());
        assertTrue(report.errors().get(4).reason().equals("the same user as in line 2"), report.toString());
        assertEquals(
                "line 5: expected jid,password but found one field",
                report.errors().get(0).toString());
        assertTrue(fits("alice@x", "one"));
        assertTrue(fits("bob@x", "with,comma and \"quote\""));
        assertTrue(fits("old@x", "long before"), "an import only adds accounts");
        assertEquals(
                1,
                got(accounts.importAll("old@x,long after".getBytes(StandardCharsets.UTF_8), true, soFar -> true))
                        .updated());
        assertTrue(fits("old@x", "long after"));
        assertTrue(accounts.list().stream()
                .anyMatch(account -> account.equals(new Account("old@x", true, AccountStatus.DEFAULT))));
        assertFalse(report.toString().contains("comma and"), "no password in a report");
    }

    @Test
    void importingTwiceChangesNothing() throws Exception {
        assertEquals(2, imported("a@x,one\nb@x,two").added());
        long version = Objects.requireNonNull(tables.get("users", "a@x")).version();
        ImportReport again = imported("a@x,one\nb@x,two");
        assertEquals(new ImportReport(0, 0, 2, 0, 0, List.of()), again);
        assertEquals(version, Objects.requireNonNull(tables.get("users", "a@x")).version());
    }

    @Test
    void importsInBatchesAndReportsProgress() throws Exception {
        StringBuilder file = new StringBuilder();
        for (int i = 0; i < 210; i++) {
            file.append("user").append(i).append("@x,password").append(i).append('\n');
        }
        List<Integer> received = new ArrayList<>();
        ImportReport report = got(accounts.importAll(
                file.toString().getBytes(StandardCharsets.UTF_8), false, progress -> received.add(progress.added())));
        assertEquals(List.of(200, 210), received);
        assertEquals(210, report.added());
        assertEquals(210, accounts.list().size());
        assertTrue(fits("user207@x", "password207"));
    }

    @Test
    void anInterruptedImportResumes() throws Exception {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < 201; i++) {
            text.append("user").append(i).append("@x,password\n");
        }
        byte[] file = text.toString().getBytes(StandardCharsets.UTF_8);
        assertEquals(
                new ImportReport(200, 0, 0, 0, 1, List.of()), got(accounts.importAll(file, false, soFar -> false)));
        String failure = refused(accounts.importAll(file, false, soFar -> {
            tables.refuse("no quorum");
            return true;
        }));
        assertTrue(failure.contains("no quorum; 200 of 201 users are done: repeat the command"), failure);
    }

    @Test
    void anImportWithoutAQuorumFails() {
        tables.refuse("no quorum");
        ExecutionException failure = assertThrows(ExecutionException.class, () -> imported("a@x,one"));
        assertInstanceOf(ClusterUnavailableException.class, failure.getCause());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\n\n", "jid,password", "JID , PASSWORD \n"})
    void aFileWithoutAccountsIsRefused(String file) throws Exception {
        String failure = refused(accounts.importAll(file.getBytes(StandardCharsets.UTF_8), false, soFar -> true));
        assertTrue(failure.matches("nothing was imported: the file (is empty|has a heading but no users).*"), failure);
    }

    @Test
    void aReportNamesNoMoreThanItsLimit() throws Exception {
        ImportReport report = imported("nonsense\n".repeat(250));
        assertEquals(250, report.refused());
        assertEquals(ImportReport.ERRORS_KEPT, report.errors().size());
    }

    private ImportReport imported(String file) throws Exception {
        return got(accounts.importAll(file.getBytes(StandardCharsets.UTF_8), false, progress -> true));
    }

    private boolean fits(String jid, String password) {
        var keys = accounts.keys(jid);
        assertNotNull(keys);
        boolean sha1 = KeyDerivation.matchesNow(keys.sha1(), password);
        assertEquals(sha1, KeyDerivation.matchesNow(keys.sha256(), password));
        return KeyDerivation.matchesNow(keys, password);
    }

    private static <T> T got(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(5, TimeUnit.MINUTES);
    }

    private static String refused(CompletionStage<?> stage) {
        ExecutionException failure = assertThrows(
                ExecutionException.class, () -> stage.toCompletableFuture().get(60, TimeUnit.SECONDS));
        return String.valueOf(
                assertInstanceOf(AccountException.class, failure.getCause()).getMessage());
    }
}
