package org.trestle.operations.backup;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import org.trestle.admin.backup.BackupRule;
import org.trestle.admin.backup.BackupRule.Uploads.StoredFile;
import org.trestle.admin.capability.BackupSection;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Brings back the uploaded files of others that the archives of a rollback's returning rooms and accounts link. Such a file was
 * deleted with its last message, and its uploader's data is otherwise left as it is. Its methods block.
 */
final class LinkedUploadRestorer {
    private LinkedUploadRestorer() {}

    /** Restores the missing records, and returns the uploaders whose content must be restored next. It can be repeated. */
    static Set<String> restoreRecords(
            BackupRule.Uploads uploads, Tables tables, BackupFile file, Predicate<String> returning)
            throws ConsoleException, IOException {
        Set<String> saved = new HashSet<>();
        readRecords(uploads, file, (row, upload) -> {
            if (!returning.test(upload.uploader())) {
                saved.add(upload.id());
            }
        });
        if (saved.isEmpty()) {
            return Set.of();
        }
        Set<String> linked = file.read(backup -> linkedFiles(uploads, backup, returning, saved));
        Set<String> uploaders = new HashSet<>();
        ChunkedTableChange change = new ChunkedTableChange(tables, false, () -> {});
        readRecords(uploads, file, (row, upload) -> {
            if (linked.contains(upload.id())) {
                uploaders.add(upload.uploader());
                if (tables.get(row.table(), row.key()) == null) {
                    change.add(new Change.Op(row.table(), row.key(), row.value(), false, Change.ANY));
                }
            }
        });
        if (change.total() > 0) {
            change.commit();
        }
        return uploaders;
    }

    @FunctionalInterface
    private interface RecordVisitor {
        void visit(Row row, StoredFile upload) throws ConsoleException;
    }

    private static void readRecords(BackupRule.Uploads uploads, BackupFile file, RecordVisitor visitor)
            throws ConsoleException, IOException {
        file.read(backup -> {
            while (!backup.table().isEmpty()) {
                Row row = backup.next();
                StoredFile upload =
                        row != null && row.table().equals(BackupTables.UPLOADS) ? uploads.storedFile(row) : null;
                if (row != null && upload != null) {
                    visitor.visit(row, upload);
                }
            }
            return true;
        });
    }

    private static Set<String> linkedFiles(
            BackupRule.Uploads uploads, BackupReader backup, Predicate<String> owners, Set<String> among)
            throws IOException {
        Set<String> linked = new HashSet<>();
        for (String name = backup.nextSection(); !name.isEmpty(); name = backup.nextSection()) {
            if (name.equals(uploads.section())) {
                continue;
            }
            for (BackupSection.Entry entry = backup.nextEntry(); entry != null; entry = backup.nextEntry()) {
                if (owners.test(entry.owner())) {
                    uploads.linksIn(entry.content()).filter(among::contains).forEach(linked::add);
                }
            }
        }
        return linked;
    }
}
