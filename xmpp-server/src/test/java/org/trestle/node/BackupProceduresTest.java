package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.operations.backup.BackupTerminal.assertContains;

import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.admin.alarm.Alarm;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterIdentity;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.SpaceAccessEditor;
import org.trestle.operations.backup.BackupTerminal;
import org.trestle.operations.backup.UnfinishedRestoreAlarms;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.store.replica.StoreLimits;

/** Backups, rollbacks and restores that are interrupted, incomplete or would lose data. */
@Tag("slow")
final class BackupProceduresTest {
    private static final String ANN = "ann@example.com";
    private static final String SAM = "sam@example.com";
    private static final Map<String, String> SAVED = Map.of(ANN, "of Ann", SAM, "of the first Sam");

    private final BackupTerminal terminal = new BackupTerminal();
    private final MemoryBackupSection section = new MemoryBackupSection();
    private FakeNode node;
    private CommandDispatcher commands;

    @BeforeEach
    void takeBackup(@TempDir Path data) throws IOException {
        node = new FakeNode(data);
        node.backups().add(section);
        node.accounts().onDeleted(section.notes::remove);
        commands = node.commands();
        run(0, "xmpp domain example.com");
        add(ANN);
        add(SAM);
        section.notes.putAll(SAVED);
        run(0, "backup snapshot night");
    }

    private String run(int exit, String line) throws IOException {
        return terminal.run(commands, exit, line);
    }

    private void add(String account) {
        node.accounts().add(account, "a password", false).toCompletableFuture().join();
    }

    private void delete(String account) {
        node.accounts().del(account).toCompletableFuture().join();
        // A FakeNode has no task that cleans up after deleted accounts.
        new DeletedAccountTombstones(node.tables)
                .cleanAll()
                .toCompletableFuture()
                .join();
    }

    private void interrupt(String line) {
        section.interruptAt = SAM;
        assertThrows(IOException.class, () -> run(0, line));
        assertEquals(Set.of(ANN), section.notes.keySet());
        assertEquals(List.of(UnfinishedRestoreAlarms.RESTORE_UNFINISHED), alarms());
    }

    private List<String> alarms() {
        return new UnfinishedRestoreAlarms(node.cluster())
                .now().stream().map(Alarm::type).toList();
    }

    @Test
    void aBackupThatWasEncryptedWithTheHeaderOfAFileStillOpens() throws IOException {
        terminal.typed = "# Ansible managed";
        run(0, "backup snapshot old");
        terminal.save("commented", terminal.typed + "\n" + BackupTerminal.PASSPHRASE);
        terminal.save("header", terminal.typed);
        assertFalse(run(0, "backup check night --password-file commented").contains("first line"));
        assertContains("encrypted with the first line", run(0, "backup check old --password-file commented"));
        assertContains("encrypted with the first line", run(0, "backup check old --password-file header"));
        assertContains("only comments", run(1, "backup snapshot new --password-file header"));
    }

    @Test
    void aBackupWhosePassphraseIsAmbiguousStillOpens() throws IOException {
        terminal.typed = "BACKUP_PASSPHRASE=Xk7";
        run(0, "backup snapshot old");
        terminal.save("labelled", "# Ansible managed\n" + terminal.typed);
        assertContains("WARNING: labelled has a label", run(0, "backup check old --password-file labelled"));
        assertContains("# verbatim", run(1, "backup snapshot new --password-file labelled"));
    }

    @Test
    void aRollbackGivesAReusedNameItsOwnData() throws IOException {
        delete(SAM);
        add(SAM);
        section.notes.put(SAM, "of the second Sam");
        node.tables.commit(
                Change.of().put("of-account.offline", SAM + "/1", new byte[1]).build());

        assertContains(
                "users: 1 replaced by another account of the same name (" + SAM
                        + "). It would delete 1 note and 1 offline message.",
                run(1, "backup rollback night"));
        assertEquals("of the second Sam", section.notes.get(SAM));
        run(0, "backup rollback night --force");
        assertEquals(SAVED, section.notes);
        assertEquals(List.of(), node.tables.rows("of-account.offline"));

        // The state before the rollback has the second Sam with his own data.
        terminal.rename("before-rollback-20261121-153000.bak", "undo.bak");
        run(0, "backup rollback undo --force");
        assertEquals("of the second Sam", section.notes.get(SAM));
    }

    @Test
    void aRollbackKeepsTheLimitsIfThoseOfTheBackupWouldDeleteData() throws IOException {
        StoreLimits larger = new StoreLimits(0, 1L << 40, 1 << 20, 0, 1);
        larger.save(node.tables);
        delete(SAM);
        String kept = "the current limits remain, because those of the backup would delete ";

        assertContains(kept + "1 note", run(1, "backup rollback night"));
        assertContains(kept + "1 note", run(0, "backup rollback night --force"));
        assertEquals(larger, StoreLimits.of(node.tables));
        assertEquals(SAVED, section.notes);
        assertContains(kept + "2 notes", run(0, "backup rollback night"));

        terminal.rename("before-rollback-20261121-153000.bak", "undo.bak");
        section.notes.clear();
        run(0, "backup rollback night --force");
        assertEquals(StoreLimits.DEFAULT, StoreLimits.of(node.tables));
    }

    @Test
    void aNewPasswordIsNotAnotherAccount() throws IOException {
        node.accounts().passwd(SAM, "another").toCompletableFuture().join();
        section.notes.put(SAM, "newer");
        LoginCredential login = node.accounts().revocations().issue(SAM, "phone");
        assertContains("users: 1 changed back\n", run(0, "backup rollback night --restore-access all --force"));
        assertEquals("newer", section.notes.get(SAM));
        assertTrue(node.accounts().revocations().isRevoked(SAM, login), "the replaced password loses its sessions");
    }

    /** Each case has the commands that create access, one that takes it away, its table, and its line in the preview. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            xmpp user list|xmpp user disable sam|of-account.standing|disabled users: sam@example.com
            xmpp user list|xmpp user passwd sam|users|old passwords of users: sam@example.com
            xmpp admin add sam|xmpp admin del sam|users|former administrators: sam@example.com
            user add ops admin|user del ops|operators|deleted operators: ops
            user add ops admin|user passwd ops|operators|old passwords of operators: ops
            xmpp callbridge add cb1|xmpp callbridge del cb1|callbridges|deleted call bridges and old secrets: cb1
            xmpp component add irc|xmpp component del irc|components|deleted components, old secrets and privileges: irc
            xmpp callbridge add cb1;xmpp callbridge grant cb1|xmpp callbridge withdraw cb1|callbridge-grants|former grants of call bridges: cb1
            turn credentials add phone|turn credentials del phone|turn-users|deleted TURN users and old passwords: phone
            user add ops admin;user ssh enable ops|user ssh disable ops|operators.ssh|former SSH access and keys: ops
            space add Team --call-id 4711|space set 4711 --new-link|spaces|old links and passcodes of spaces: 4711
            """)
    void aLockoutRemainsUntilTheOperatorLiftsIt(String grant, String lockout, String table, String named)
            throws IOException {
        for (String command : grant.split(";", -1)) {
            run(0, command);
        }
        run(0, "backup snapshot noon");
        List<String> granted = values(table);
        run(0, lockout);
        List<String> locked = values(table);
        assertNotEquals(granted, locked);
        add("mistake@example.com");

        assertContains("Lockouts would remain for " + named, run(1, "backup rollback noon"));
        assertContains("lockouts remain for " + named, run(0, "backup rollback noon --force"));
        assertEquals(locked, values(table));
        assertContains("already matches", run(0, "backup rollback noon"));
        assertContains("lifts no lockout of nobody", run(1, "backup rollback noon --restore-access nobody --force"));

        terminal.rename("before-rollback-20261121-153000.bak", "undo.bak");
        String lift = "backup rollback noon --restore-access " + named.substring(named.indexOf(": ") + 2);
        assertContains("Access would return for " + named, run(1, lift));
        run(0, lift + " --force");
        assertEquals(granted, values(table));
    }

    @Test
    void thePreviewNamesAFormerMemberOfASpace() throws IOException {
        run(0, "space add Team --call-id 4711");
        String space = new MeetingSpaceStore(node.tables, new SecureRandom())
                .findByCallId("4711")
                .id();
        SpaceAccessEditor editor = new SpaceAccessEditor(node.cluster(), new SecureRandom());
        editor.addMember(space, SAM).toCompletableFuture().join();
        run(0, "backup snapshot noon");
        editor.removeMember(space, SAM).toCompletableFuture().join();
        assertContains(
                "former members and access methods of spaces: " + SAM + " in 4711", run(1, "backup rollback noon"));
    }

    private List<String> values(String table) {
        return node.tables.rows(table).stream()
                .map(row -> row.key() + " " + HexFormat.of().formatHex(row.value()))
                .toList();
    }

    @Test
    void aDeletedAdministratorReturnsAsAnOrdinaryUser() throws IOException {
        run(0, "xmpp admin add sam");
        run(0, "xmpp user disable ann");
        run(0, "backup snapshot noon");
        delete(SAM);
        delete(ANN);

        assertContains(
                "Access would return for deleted users: " + SAM + ". Lockouts would remain for former administrators: "
                        + SAM,
                run(1, "backup rollback noon"));
        run(0, "backup rollback noon --force");
        assertEquals(SAVED, section.notes);
        assertFalse(node.accounts().hasAdminRole(SAM));
        assertTrue(node.accounts().status(ANN).disabled());
    }

    @Test
    void aDismissedUserReturnsDisabledAndAMistakeIsUndone() throws IOException {
        run(0, "xmpp user end-access sam");
        delete(SAM);
        delete(ANN);
        assertContains(
                "Access would return for deleted users: " + ANN + ". Lockouts would remain for disabled users: " + SAM,
                run(1, "backup rollback night"));
        run(0, "backup rollback night --force");
        assertEquals(SAVED, section.notes);
        assertTrue(node.accounts().status(SAM).disabled());
        assertFalse(node.accounts().status(ANN).disabled());

        terminal.rename("before-rollback-20261121-153000.bak", "first.bak");
        delete(SAM);
        run(0, "backup rollback night --restore-access " + SAM + " --force");
        assertFalse(node.accounts().status(SAM).disabled());

        // The earlier dismissal does not turn a later mistake into one.
        delete(SAM);
        assertContains("Access would return for deleted users: " + SAM, run(1, "backup rollback night"));
    }

    @Test
    void aDismissalOutlastsTheReuseOfItsName() throws IOException {
        run(0, "xmpp user disable sam");
        delete(SAM);
        add(SAM);
        assertContains("Lockouts would remain for disabled users: " + SAM, run(1, "backup rollback night"));
        run(0, "backup rollback night --force");
        assertTrue(node.accounts().status(SAM).disabled());
    }

    @Test
    void thePreviewNamesEachThingOnceAndByItsKind() throws IOException {
        for (String command : List.of(
                "xmpp callbridge add cb2",
                "xmpp callbridge grant cb2",
                "xmpp callbridge handover cb2 on",
                "space add Late --uri night.shift",
                "xmpp group add Sales",
                "xmpp group member add Sales sam",
                "user add watcher audit",
                "xmpp contact set abuse mailto:abuse@example.com")) {
            run(0, command);
        }
        assertContains(
                "call bridges: 1 removed (cb2); operators: 1 removed (watcher); groups: 1 removed (sales);"
                        + " group memberships: 1 removed (sam@example.com); spaces: 1 removed (Late); SSH access of operators: 1 removed (watcher);"
                        + " grants of call bridges: 1 removed (cb2); handover settings of call bridges: 1 removed (cb2);"
                        + " other settings: 1 removed (contact.abuse in settings).",
                run(1, "backup rollback night"));
    }

    @Test
    void aBackupCountsOperatorsByTheirRoles() throws IOException {
        run(0, "user add ops admin");
        run(0, "user add watcher audit");
        run(0, "user add script api");
        String counts = "2 users, 1 administrator, 1 auditor, 1 API account";
        assertContains(counts, run(0, "backup snapshot noon"));
        assertContains(counts, run(0, "backup check noon"));
    }

    @Test
    void anInterruptedRollbackContinues() throws IOException {
        delete(ANN);
        delete(SAM);
        interrupt("backup rollback night --force");

        assertContains("an interrupted rollback left incomplete: 2", run(1, "backup rollback night"));
        run(0, "backup rollback night --force");
        assertEquals(SAVED, section.notes);
        assertEquals(List.of(), alarms());
        assertContains("already matches", run(0, "backup rollback night --force"));
    }

    @Test
    void anInterruptedRestoreContinuesWithoutForce() throws IOException {
        assertContains("this node has data that would be lost: 2 notes.", run(1, "backup restore night"));
        interrupt("backup restore night --force");
        add("new@example.com");

        assertContains("continuing the interrupted restore", run(0, "backup restore night"));
        assertEquals(SAVED, section.notes);
        assertTrue(node.accounts().exists("new@example.com"));
        assertEquals(List.of(), alarms());
        run(1, "backup restore night");
    }

    @Test
    void aRestoreThatWasInterruptedInAClusterIsReportedAndContinuesAtAnyAge() throws IOException {
        interrupt("backup restore night --force");
        node.initialize(step -> {});
        byte[] stage = node.tables.get(".restore", "stage").value().clone();
        Arrays.fill(stage, stage.length - Long.BYTES, stage.length, (byte) 0); // It was recorded in 1970.
        node.tables.commit(Change.of().put(".restore", "stage", stage).build());

        assertEquals(List.of(UnfinishedRestoreAlarms.RESTORE_UNFINISHED), alarms());
        assertContains("that an unfinished restore", run(3, "backup snapshot morning"));
        assertContains("restore of this backup is unfinished", run(1, "backup rollback night --force"));
        assertContains("continuing the interrupted restore", run(0, "backup restore night"));
        assertEquals(SAVED, section.notes);
        assertEquals(List.of(), alarms());
        run(0, "backup snapshot noon");
    }

    @ParameterizedTest
    @ValueSource(strings = {"restore", "rollback"})
    void anOperatorWhoHasLostTheBackupCanAcceptTheLoss(String command) throws IOException {
        delete(ANN);
        delete(SAM);
        interrupt("backup " + command + " night --force");
        run(0, "xmpp user disable ann");
        run(3, "backup snapshot morning");

        assertContains(
                "would only give up the stored data that an unfinished " + command, run(1, "backup rollback morning"));
        assertEquals(List.of(UnfinishedRestoreAlarms.RESTORE_UNFINISHED), alarms());
        assertContains("has given up", run(0, "backup rollback morning --force"));
        assertEquals(List.of(), alarms());
        assertEquals(Set.of(ANN), section.notes.keySet());
        run(0, "backup snapshot noon");
    }

    @Test
    void aRestoreIsRefusedWhileTheOriginalRunsButNotByANewNodeAtItsAddress() throws IOException {
        section.notes.put(SAM, "newer");
        node.formerMembers.clustersByHost.put("10.61.7.1", new ClusterIdentity("old", Instant.EPOCH, Duration.ZERO));
        assertContains("still runs on xmpp1 (10.61.7.1:5290)", run(1, "backup restore night --force"));
        assertEquals("newer", section.notes.get(SAM));

        node.formerMembers.clustersByHost.put(
                "10.61.7.1", new ClusterIdentity("new", Instant.parse("2026-11-22T00:00:00Z"), Duration.ZERO));
        run(0, "backup restore night --force");
        assertEquals(SAVED, section.notes);
    }

    @Test
    void aContinuedRestoreSkipsTheAccountsThatWereDeletedMeanwhile() throws IOException {
        interrupt("backup restore night --force");
        delete(ANN);
        delete(SAM);
        add(SAM);

        run(0, "backup restore night");
        assertEquals(Map.of(), section.notes);
    }

    @Test
    void aBackupIsIncompleteUntilARollbackHasFinished() throws IOException {
        delete(ANN);
        delete(SAM);
        section.interruptAt = ANN;
        assertThrows(IOException.class, () -> run(0, "backup rollback night --force"));

        assertContains("that an unfinished rollback", run(3, "backup snapshot morning"));
        assertContains("that an unfinished rollback", run(3, "backup check morning"));
        run(0, "backup rollback night --force");
        run(0, "backup snapshot noon");
    }

    @Test
    void anIncompleteBackupIsWrittenAndSaysWhatItLacks() throws IOException {
        section.unreadable = List.of("a file");
        assertContains("MISSING: a file\n", run(3, "backup snapshot day"));
        assertContains("\"missing\":[\"a file\"]", run(3, "backup check day --json"));
        delete(SAM);
        assertContains("that file lacks 1 item", run(0, "backup rollback day --force"));
        assertEquals(SAVED, section.notes);
    }
}
