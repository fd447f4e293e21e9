package org.trestle.operations.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.store.StoreConformance.await;
import static org.trestle.store.StoreConformance.bytes;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.backup.ArchivePager;
import org.trestle.admin.capability.BackupSection;
import org.trestle.admin.capability.Capability;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.feature.support.TestCapabilities;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.ArchiveRecord;
import org.trestle.store.KeyValueQuery;
import org.trestle.store.KeyValueRecord;
import org.trestle.store.StoreWrite;
import org.trestle.store.replica.StoreFixture;
import org.trestle.store.replica.StoreLimits;

/** The store's backups, alarms and diagnosis, and the check before a member is removed. */
final class StoreAdministrationTest extends StoreFixture {

    private List<String> records() throws Exception {
        return await(store(0).query(ArchiveQuery.of(ALICE).build())).records().stream()
                .map(record -> record.id() + " " + record.time() + " " + record.peer())
                .toList();
    }

    @Test
    void aRestoreKeepsIdsTimesAndTheOrderOfWrites() throws Exception {
        start(1);
        chat("1", "2");
        await(store(0).write()
                .put("a", "z", bytes("older"))
                .put("a", "b", bytes("newer"))
                .commit());
        List<String> saved = records();
        StoreBackup backup =
                new StoreBackup(cluster.node(0).cluster, store(0), Capability.dependentDataOf(TestCapabilities.ALL));
        Queue<BackupSection.Entry> entries = new ArrayDeque<>();
        backup.save(
                new BackupSection.Selection(
                        StateOnDisk.of(cluster.node(0).cluster.tables().image()),
                        owner -> !owner.equals(BOB.owner()),
                        owner -> false),
                entries::add);
        chat("after the backup");
        String lost = records().get(2);

        backup.clear();
        backup.restore(entries::poll, owner -> true);
        assertEquals(saved, records());
        assertEquals(List.of(), texts(0, BOB));
        assertEquals(
                List.of("z", "b"),
                await(store(0).read(KeyValueQuery.prefix("a", ""))).records().stream()
                        .sorted(Comparator.comparingLong(KeyValueRecord::sequence))
                        .map(KeyValueRecord::key)
                        .toList());
        chat("after the restore");
        assertEquals(List.of("1", "2", "after the restore"), texts(0, ALICE));
        assertFalse(records().contains(lost));
    }

    @Test
    void aBackupContinuesWhenItsPositionIsDeleted() throws Exception {
        start(1);
        StoreWrite write = store(0).write();
        for (int i = 0; i < 2_200; i++) {
            write.importRecord(new ArchiveEntry(ALICE, ""), "id" + i, i, new byte[1]);
        }
        await(write.commit());
        ArchivePager pages = new ArchivePager(store(0), ALICE);
        assertEquals(1_000, pages.next().size());
        await(store(0).query(ArchiveQuery.of(ALICE).build())); // This read follows that of the second page.
        await(store(0).write().trim(ALICE, 2_049).commit());
        assertEquals(1_000, pages.next().size());
        List<ArchiveRecord> rest = pages.next();
        assertEquals(List.of(150, "id2050"), List.of(rest.size(), rest.get(0).id()));
        assertEquals(List.of(), pages.next());
    }

    @Test
    void commandsDeleteMessagesOnlyWithForce() throws Exception {
        start(1);
        ArchiveIdentifier room = new ArchiveIdentifier("a@rooms.example.org", "room 1");
        await(store(0).write()
                .append(List.of(new ArchiveEntry(room, "")), bytes("minutes"))
                .commit());
        chat("kept");
        cluster.advance(Duration.ofDays(3));
        StoreCommands commands = new StoreCommands(
                cluster.node(0).cluster, store(0), () -> 0, Capability.dependentDataOf(TestCapabilities.ALL));

        assertThrows(
                ConsoleException.class,
                () -> commands.limits(new ConsoleRequest(List.of(), Map.of("--retention", "2"), null, true, null)));
        assertEquals(
                4,
                commands.limits(new ConsoleRequest(List.of(), Map.of("--retention", "4"), null, true, null))
                        .retentionDays());
        assertThrows(
                ConsoleException.class,
                () -> commands.erase(new ConsoleRequest(List.of(room.owner()), Map.of(), null, true, null)));
        assertEquals(List.of("minutes"), texts(0, room));

        commands.erase(new ConsoleRequest(List.of(room.owner()), Map.of("--force", ""), null, true, null));
        assertEquals(List.of(), texts(0, room));
        assertEquals(List.of("kept"), texts(0, ALICE));
    }

    @Test
    void anErasureKeepsAndCountsTheMessagesThatWait() throws Exception {
        start(1);
        chat("archived");
        ArchiveIdentifier waiting = new ArchiveIdentifier(ALICE.owner(), ArchiveIdentifier.OFFLINE);
        await(store(0).write()
                .append(List.of(new ArchiveEntry(waiting, "")), bytes("on disk"))
                .commit());
        await(cluster.node(0)
                .tables
                .commit(Change.of()
                        .put("of-account.offline", ALICE.owner() + "/1", bytes("in a table"))
                        .build()));

        String result = erase(ALICE.owner());

        assertTrue(
                result.contains("deleted 1 archived message of " + ALICE.owner() + "; 2 offline messages stay"),
                result);
        assertEquals(List.of(), texts(0, ALICE));
        assertEquals(List.of("on disk"), texts(0, waiting));
    }

    @Test
    void anErasedRoomSendsNoHistory() throws Exception {
        start(1);
        ArchiveIdentifier room = new ArchiveIdentifier("a@rooms.example.org", "room 1");
        await(store(0).write()
                .append(List.of(new ArchiveEntry(room, "")), bytes("minutes"))
                .commit());
        await(cluster.node(0)
                .tables
                .commit(Change.of()
                        .put("room-events", room.owner() + "/1", bytes("minutes"))
                        .put("room-events", "b@rooms.example.org/1", bytes("kept"))
                        .build()));

        erase(room.owner());

        assertEquals(
                List.of("b@rooms.example.org/1"),
                cluster.node(0).tables.rows("room-events").stream()
                        .map(Row::key)
                        .toList());
    }

    private String erase(String owner) throws ConsoleException {
        return new StoreCommands(
                        cluster.node(0).cluster, store(0), () -> 0, Capability.dependentDataOf(TestCapabilities.ALL))
                .erase(new ConsoleRequest(List.of(owner), Map.of("--force", ""), null, true, null))
                .toString();
    }

    /** Leaves a node with a gap that it cannot fill yet. */
    private void makeIncomplete(int node) throws Exception {
        cluster.node(node).stop();
        chat("missed");
        cluster.node(node).isolate(true);
        cluster.node(node).startFromSnapshotOf(cluster.node(0));
    }

    private List<String> remove(int leaving, boolean force) throws Exception {
        List<String> warnings = new ArrayList<>();
        await(new MemberRemovalGuard(null, cluster.node(0).cluster, store(0), member -> 0)
                .check(cluster.node(leaving).id, force, warnings::add));
        return warnings;
    }

    @Test
    void aMemberStaysWhileTheOthersNeedItsCopy() throws Exception {
        start(3);
        chat("1");
        assertEquals(List.of(), remove(0, false));

        makeIncomplete(1);
        assertEquals(List.of(), remove(1, false));
        String refusal = assertThrows(ExecutionException.class, () -> remove(0, false))
                .getCause()
                .getMessage();
        assertTrue(refusal.startsWith("1 of the 2 remaining members") && refusal.contains("node1"), refusal);
        assertEquals(1, remove(0, true).size());

        makeIncomplete(2);
        assertThrows(ExecutionException.class, () -> remove(0, true));
    }

    private List<String> alarms(int node) {
        return new StoreAlarms("node", store(node))
                .now().stream().map(Alarm::type).toList();
    }

    private List<String> problems() throws Exception {
        return new StoreCommands(
                        cluster.node(0).cluster, store(0), () -> 0, Capability.dependentDataOf(TestCapabilities.ALL))
                .findings().stream()
                        .filter(DiagnosticFinding::isProblem)
                        .map(DiagnosticFinding::description)
                        .toList();
    }

    @Test
    void alarmsAndTheDoctorReportEachCondition() throws Exception {
        start(2);
        await(new StoreLimits(0, 1 << 20, 1 << 20, 0, 1).save(cluster.node(0).tables));
        chat("first message");
        assertEquals(List.of(), problems());

        makeIncomplete(1);
        cluster.runUntil(() -> alarms(1).equals(List.of(StoreAlarms.STORE_INCOMPLETE)));
        assertEquals(List.of("node1 is still copying the archives from the other members"), problems());

        corrupt(0, "SQLite format 3");
        cluster.runUntil(() -> alarms(0).equals(List.of(StoreAlarms.STORE_FAILED)));
        assertEquals(2, problems().size());

        await(new StoreLimits(0, 1 << 20, 1 << 20, 0, Long.MAX_VALUE / 4).save(cluster.node(0).tables));
        assertEquals(List.of(StoreAlarms.STORE_INCOMPLETE, StoreAlarms.STORE_FULL), alarms(1));
    }
}
