package org.trestle.operations.backup;

import java.util.ArrayList;
import java.util.List;
import org.trestle.cluster.api.Change;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The settings that a rollback leaves as they are, because their saved values, such as a shorter retention, would delete
 * data of accounts that still exist. Undoing the rollback could not bring that data back.
 *
 * @param writes the writes that are skipped
 * @param avoidedLoss what they would have deleted
 */
record RetainedLimits(List<Change.Op> writes, DataLoss avoidedLoss) {

    static final RetainedLimits NONE = new RetainedLimits(List.of(), DataLoss.NONE);

    /** Selects the writes that would delete data. Blocks. */
    static RetainedLimits among(List<Change.Op> settings, BackupSections sections) throws ConsoleException {
        List<Change.Op> writes = new ArrayList<>();
        DataLoss total = DataLoss.NONE;
        for (Change.Op write : settings) {
            DataLoss loss = sections.lossFromSetting(write);
            if (!loss.isEmpty()) {
                writes.add(write);
                total = total.and(loss);
            }
        }
        return new RetainedLimits(List.copyOf(writes), total);
    }

    boolean covers(Change.Op op) {
        return writes.stream()
                .anyMatch(
                        write -> write.table().equals(op.table()) && write.key().equals(op.key()));
    }

    /** Returns the message for the operator, or none if all settings are rolled back. */
    List<String> describe() {
        return writes.isEmpty()
                ? List.of()
                : List.of("the current limits remain, because those of the backup would delete "
                        + avoidedLoss.describe());
    }
}
