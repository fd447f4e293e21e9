package org.trestle.operations.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.time.Instant;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.admin.backup.BackupRule.Order.ArchiveOrder;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.offline.OfflineMessageBackup;
import org.trestle.feature.offline.OfflineMessageImportExport;
import org.trestle.feature.support.TestCapabilities;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;

@Tag("slow")
@Tag("selection")
final class RowOrderRestorerTest {
    private static final BareJid BOB = BareJid.of("bob@example.com");
    private static final List<String> IDS =
            IntStream.range(0, 30).mapToObj(Integer::toString).toList();

    private final LocalTables original = new LocalTables(TestCapabilities.TABLES);
    private final LocalTables restored = new LocalTables(TestCapabilities.TABLES);

    private void store(IntUnaryOperator millis) {
        original.commit(Change.of().put("users", BOB.toString(), new byte[1]).build());
        for (int i = 0; i < IDS.size(); i++) {
            new OfflineMessageImportExport(original)
                    .add(
                            BOB,
                            new Message(Message.Type.CHAT, BOB, BOB, IDS.get(i), null, Payload.of(new byte[0])),
                            Instant.ofEpochMilli(millis.applyAsInt(i)));
        }
    }

    private static List<String> order(Tables tables) {
        return new OfflineMessageImportExport(tables)
                .messages(BOB).stream().map(each -> String.valueOf(each.id())).toList();
    }

    private void assertRestoresOrder(TestBackup backup, boolean isRollback) throws Exception {
        long earlierIndex = restored.image().index();
        backup.apply(restored, isRollback);
        assertNotEquals(IDS, order(restored));
        new RowOrderRestorer(TestBackup.RULES, restored, earlierIndex, ArchiveOrder.UNKNOWN).restore(backup.open());
        assertEquals(IDS, order(restored));

        long index = restored.image().index();
        new RowOrderRestorer(TestBackup.RULES, restored, earlierIndex, ArchiveOrder.UNKNOWN).restore(backup.open());
        assertEquals(index, restored.image().index(), "a repetition writes nothing");
    }

    @Test
    void anAccountThatARollbackBringsBackHasItsOrderWhateverTheClocksSaid() throws Exception {
        store(i -> 1_000 - i);
        assertRestoresOrder(new TestBackup(original), true);
    }

    @Test
    void anEarlierBackupIsOrderedByTime() throws Exception {
        store(i -> i);
        assertRestoresOrder(TestBackup.inFirstFormat(original, List.of("users", OfflineMessageBackup.TABLE)), false);
    }

    @Test
    void aRollbackLeavesTheMessagesOfAnExistingAccountAlone() throws Exception {
        store(i -> 1_000 - i);
        TestBackup backup = TestBackup.inFirstFormat(original, List.of("users", OfflineMessageBackup.TABLE));
        new RowOrderRestorer(TestBackup.RULES, original, original.image().index(), ArchiveOrder.UNKNOWN)
                .restore(backup.open());
        assertEquals(IDS, order(original));
    }
}
