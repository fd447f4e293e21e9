package org.trestle.operations.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.store.StoreConformance.await;
import static org.trestle.store.StoreConformance.bytes;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.capability.BackupSection;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.operations.backup.TestBackup;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.replica.StoreFileEditor;
import org.trestle.store.replica.StoreFixture;
import org.trestle.store.replica.StoreLimits;

/** The commands that rely on the copies of the store verify them first, and lose nothing when they run at once. */
final class StoreRepairTest extends StoreFixture {

    private static final ConsoleRequest PLAIN = new ConsoleRequest(List.of(), Map.of(), null, true, null);

    private StoreRepairCommands repair(int node) {
        return new StoreRepairCommands(cluster.node(node).cluster, store(node), () -> 0);
    }

    private Confirmation rebuild(int node, ConsoleRequest request) throws ConsoleException, IOException {
        return repair(node).rebuild(request);
    }

    private void fill(int nodes) throws Exception {
        start(nodes);
        await(new StoreLimits(0, 1 << 30, 1 << 20, 0, 1).save(cluster.node(0).tables));
        chat("1", "2", "3");
    }

    @Test
    void onlyOneOfThreeConcurrentRebuildsBegins() throws Exception {
        fill(3);
        List<Callable<Boolean>> commands = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            int node = i;
            commands.add(() -> {
                try {
                    return !rebuild(node, PLAIN).lines().isEmpty();
                } catch (ConsoleException refused) {
                    assertTrue(refused.getMessage().contains("is catching up"), refused.getMessage());
                    return false;
                }
            });
        }
        ExecutorService operators = Executors.newFixedThreadPool(3);
        int begun = 0;
        try {
            for (Future<Boolean> result : operators.invokeAll(commands)) {
                begun += result.get() ? 1 : 0;
            }
        } finally {
            operators.shutdown();
        }

        assertEquals(1, begun);
        for (int node = 0; node < 3; node++) {
            awaitComplete(node);
            assertEquals(List.of("1", "2", "3"), texts(node, ALICE));
        }
    }

    @Test
    void twoCopiesThatDifferWaitForTheOperator() throws Exception {
        fill(2);
        StoreFileEditor.execute(
                cluster.node(1),
                "DELETE FROM records WHERE sequence = 1; DELETE FROM entries WHERE sequence = 1; UPDATE archives SET records = 2");

        assertRefused("differs from the copy on node1", () -> repair(0).verify(PLAIN));
        assertEquals(
                List.of(StoreAlarms.STORE_DIVERGED),
                new StoreAlarms("node0", store(0))
                        .now().stream().map(Alarm::type).toList());
        assertRefused("would permanently delete 2 records that another member lacks", () -> rebuild(0, PLAIN));
        assertEquals(List.of(), missingFromBackup(0));
        assertTrue(missingFromBackup(1).get(0).startsWith("2 records of archives and profiles that only another"));

        rebuild(1, PLAIN);
        awaitComplete(1);
        assertEquals(List.of("1", "2", "3"), texts(1, ALICE));
        assertEquals(
                "its digests match the copy on node1",
                repair(0).verify(PLAIN).lines().get(1));
        assertEquals(List.of(), new StoreAlarms("node0", store(0)).now());
    }

    private List<String> missingFromBackup(int node) throws ConsoleException, IOException {
        BackupSection.Selection everything = new BackupSection.Selection(
                StateOnDisk.of(cluster.node(node).tables.image()), owner -> true, owner -> false);
        return new StoreBackup(cluster.node(node).cluster, store(node), List.of()).save(everything, entry -> {});
    }

    @Test
    void onlyOtherMembersCanConfirmACopy() throws Exception {
        fill(2);
        assertTrue(store(0).isConfirmedByPeers());

        cluster.node(0).isolate(true);

        assertFalse(store(0).isConfirmedByPeers());
        assertEquals(List.of(), missingFromBackup(0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"records", "keyed", "sqlite_autoindex_keyed_1"})
    void theOthersDoNotConfirmACopyThatHasLostARowWhichABackupReads(String tree) throws Exception {
        fill(3);
        await(store(0).write().put(ALICE.owner(), "key", bytes("value")).commit());
        StoreFileEditor.loseRow(cluster.node(0), tree);

        assertFalse(store(0).isConfirmedByPeers());
    }

    @Test
    void aDamagedIndexOfTheArchivesCostsABackupNoRecord() throws Exception {
        fill(3);
        StoreFileEditor.loseRow(cluster.node(0), "entries");
        List<BackupSection.Entry> saved = new ArrayList<>();

        List<String> missing = new StoreBackup(cluster.node(0).cluster, store(0), List.of())
                .save(TestBackup.everything(cluster.node(0).tables), saved::add);

        assertEquals(List.of(List.of(), 6), List.of(missing, saved.size()));
    }

    @Test
    void theOnlyIntactCopyCannotLeave() throws Exception {
        fill(2);
        cluster.node(1).isolate(true);
        StoreFileEditor.loseRow(cluster.node(1), "records");

        Throwable refusal = assertThrows(
                        ExecutionException.class,
                        () -> await(new MemberRemovalGuard(null, cluster.node(0).cluster, store(0), member -> 0)
                                .remove(cluster.node(0).id, true, step -> {})))
                .getCause();

        assertTrue(refusal.getMessage().startsWith("0 of the 1 remaining members"), refusal.getMessage());
    }

    @Test
    void aDamagedOnlyCopyFailsTheVerificationAndIsMissingFromTheBackup() throws Exception {
        fill(1);
        StoreFileEditor.loseRow(cluster.node(0), "records");

        assertRefused("is damaged (record 3 is missing)", () -> repair(0).verify(PLAIN));
        assertTrue(missingFromBackup(0).get(0).startsWith("all archives and profiles, because the store is damaged"));
    }

    @Test
    void acceptingALossShowsItsAmount() throws Exception {
        fill(1);
        StoreFileEditor.loseRow(cluster.node(0), "records");
        assertRefused("is damaged", () -> repair(0).verify(PLAIN));
        assertRefused("that of this node is unusable (record 3 is missing)", () -> rebuild(0, PLAIN));

        assertEquals(
                List.of(
                        "this node continues with the records that it and the reachable members could read: 4 archived messages",
                        "the loss is at most 2 archived messages"),
                rebuild(0, new ConsoleRequest(List.of(), Map.of("--accept-loss", ""), null, true, null))
                        .lines());
    }

    @Test
    void lowerLimitsShowWhatTheyWouldDelete() throws Exception {
        fill(1);
        cluster.advance(Duration.ofDays(3));
        chat("x".repeat(10_000));
        StoreCommands commands = new StoreCommands(cluster.node(0).cluster, store(0), () -> 0, List.of());

        assertRefused(
                "delete 6 archived messages and the oldest 18.5 KiB of the archives above the quota",
                () -> commands.limits(new ConsoleRequest(
                        List.of(), Map.of("--retention", "2", "--archive", "1K"), null, true, null)));
        assertEquals("4 archived messages", commands.storedDataOf(ALICE.owner()).describe());
    }

    private static void assertRefused(String reason, Callable<?> command) {
        String message = assertThrows(ConsoleException.class, command::call).getMessage();
        assertTrue(message.contains(reason), message);
    }
}
