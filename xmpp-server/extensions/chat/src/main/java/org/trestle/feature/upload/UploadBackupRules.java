package org.trestle.feature.upload;

import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.BackupRule;
import org.trestle.admin.backup.DependentData;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.upload.catalog.DeletedAccountUploads;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.feature.upload.links.UploadLinks;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.replica.StoreLimits;

/** What rollbacks, the store's limits and the deletion of an account must know about uploaded files. */
final class UploadBackupRules implements BackupRule.Uploads, DependentData {
    @Override
    public String section() {
        return UploadBackup.NAME;
    }

    @Override
    public @Nullable StoredFile storedFile(Row row) {
        UploadRecord upload = UploadStore.decode(row);
        return upload == null || upload.stored() == null ? null : new StoredFile(upload.id(), upload.account());
    }

    @Override
    public Stream<String> linksIn(byte[] content) {
        return UploadLinks.in(content).stream();
    }

    @Override
    public Row withSavedOwner(Row current, Row saved) {
        return DeletedAccountUploads.withSavedOwner(current, saved);
    }

    @Override
    public void deleteOwned(Tables tables, String account, Duration timeout) throws ConsoleException {
        try (UploadStore uploads = new UploadStore(tables)) {
            Await.done(
                    uploads.delete(uploads.of(account)
                            .filter(upload -> upload.usage().isOwned())
                            .toList()),
                    timeout);
        }
    }

    @Override
    public DataLoss lossUnder(Tables tables, StoreLimits limits, Instant now) {
        UploadSettingsStore files = new UploadSettingsStore(tables);
        return files.lossUnder(files.policyUnder(limits), now);
    }

    @Override
    public @Nullable String keptAfterDeletion(Tables tables, String account) {
        DataLoss files = UploadStore.lossOf(tables.rows(UploadStore.TABLE, account + "/").stream()
                .flatMap(row -> Stream.ofNullable(UploadStore.decode(row))));
        return files.isEmpty()
                ? null
                : "Of " + files.describe()
                        + ", those stay that the messages of others may link, including encrypted ones; \"xmpp upload del "
                        + account + "\" deletes them all";
    }
}
