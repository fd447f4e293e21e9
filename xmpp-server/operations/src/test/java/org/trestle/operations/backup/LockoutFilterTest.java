package org.trestle.operations.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.auth.accounts.DeletedAccountTombstones;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.accounts.ServedDomains;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.sim.LocalTables;

final class LockoutFilterTest {
    private static final String SAM = "sam@example.com";

    @ParameterizedTest
    @CsvSource({"1.7.0,,true", "1.7.0,all,false", "1.8.0,,false", "1.10.0,,false"})
    void aDeletedUserReturnsDisabledIfTheBackupIsOlderThanTheRecordsOfDismissals(
            String version, String option, boolean disabled) {
        LocalTables tables = new LocalTables();
        try (KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 1, 1)) {
            ReplicatedAccountStore accounts = new ReplicatedAccountStore(
                    tables,
                    derivation,
                    InstantSource.system(),
                    ServedDomains.ANY,
                    new DeletedAccountTombstones(tables));
            accounts.add(SAM, "a password", false).toCompletableFuture().join();
            byte[] saved = tables.get(BackupTables.ACCOUNTS, SAM).value();
            accounts.del(SAM).toCompletableFuture().join();

            BackupManifest backup = new BackupManifest(Instant.EPOCH, version, 1, "", false, List.of());
            LockoutFilter filter =
                    new LockoutFilter(TestBackup.RULES, tables.image(), backup, Instant.EPOCH, option, Set.of());
            tables.commit(
                    new Change(filter.apply(new Change.Op(BackupTables.ACCOUNTS, SAM, saved, false, Change.ANY))));

            assertEquals(disabled, accounts.status(SAM).disabled());
            assertEquals(disabled, filter.remaining().describe().contains(SAM));
        }
    }
}
