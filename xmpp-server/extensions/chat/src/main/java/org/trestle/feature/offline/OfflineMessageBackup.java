package org.trestle.feature.offline;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.trestle.admin.backup.BackupRule;
import org.trestle.cluster.api.Row;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Tells a restore the order of an account's offline messages. They are delivered in the order of their rows' versions, which
 * the backups of earlier releases lack.
 */
public final class OfflineMessageBackup implements BackupRule.Order {
    public static final String TABLE = OfflineStore.TABLE;

    private static final OfflineMessage.SenderSequence NO_SEQUENCE = new OfflineMessage.SenderSequence("", 0);

    private record Evidence(Row row, long millis, int archivePosition, OfflineMessage.SenderSequence sequence) {}

    @Override
    public String table() {
        return TABLE;
    }

    /** Returns the IDs that the account's archive has for these messages. */
    private static List<String> archiveIds(List<Row> rows) {
        return rows.stream()
                .filter(row -> {
                    OfflineMessage message = OfflineMessage.decode(row.value());
                    return message != null && message.archived();
                })
                .map(OfflineMessageBackup::id)
                .toList();
    }

    /**
     * Sorts rows without versions by the time at which they were stored. Within one millisecond, the archive or the sender's
     * sequence number decides.
     */
    @Override
    public List<Row> inProbableOrder(String owner, List<Row> rows, ArchiveOrder archives) throws ConsoleException {
        List<String> archiveOrder = archives.of(owner, archiveIds(rows));
        return rows.stream()
                .map(row -> evidence(row, archiveOrder))
                .sorted(Comparator.comparingLong(Evidence::millis)
                        .thenComparingInt(Evidence::archivePosition)
                        .thenComparing(each -> each.sequence().sequenceId())
                        .thenComparingInt(each -> each.sequence().sequenceNumber()))
                .map(Evidence::row)
                .toList();
    }

    private static Evidence evidence(Row row, List<String> archiveOrder) {
        OfflineMessage message = OfflineMessage.decode(row.value());
        return message == null
                ? new Evidence(row, 0, 0, NO_SEQUENCE)
                : new Evidence(
                        row,
                        message.since().toEpochMilli(),
                        archiveOrder.indexOf(id(row)),
                        Objects.requireNonNullElse(message.sequence(), NO_SEQUENCE));
    }

    private static String id(Row row) {
        return row.key().substring(row.key().indexOf('/') + 1);
    }
}
