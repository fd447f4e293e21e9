package org.trestle.feature.upload;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.catalog.UploadStore;

/** An upgrade shortens the life of no file, and a change of the messages' retention counts the files that it ends. */
final class UploadRetentionTest {
    private final LocalTables tables = new LocalTables();
    private final UploadSettingsStore settings = new UploadSettingsStore(tables);

    private static Change.Op limitsOfAnEarlierRelease(int days) {
        byte[] value = new VersionedEncoding(1).write(out -> {
            out.writeInt(days);
            for (int i = 0; i < 4; i++) {
                out.writeLong(1);
            }
        });
        return new Change.Op("store-limits", "limits", value, false, Change.ANY);
    }

    @ParameterizedTest
    @CsvSource({"0, 36500", "7, 30", "90, 90"})
    void aRetentionFromAnEarlierReleaseKeepsFilesForAtLeast30Days(int messageDays, int fileDays) {
        tables.commit(new Change(List.of(limitsOfAnEarlierRelease(messageDays))));

        assertEquals(Duration.ofDays(fileDays), settings.policy().retention());
    }

    @Test
    void aShorterRetentionOfMessagesCountsTheFilesThatItWouldDelete() {
        UploadRecord.Stored content = new UploadRecord.Stored("blob", "", List.of(), false);
        try (UploadStore store = new UploadStore(tables)) {
            store.save(new UploadRecord(
                    "ann@example.com", "1", "a", "text/plain", 1, Instant.EPOCH, content, Change.ABSENT));
        }
        Instant now = Instant.EPOCH.plus(Duration.ofDays(50));

        assertEquals(
                1,
                settings.lossUnder(settings.policyAfter(limitsOfAnEarlierRelease(40)), now)
                        .parts()
                        .size());
        assertTrue(settings.lossUnder(settings.policyAfter(limitsOfAnEarlierRelease(60)), now)
                .isEmpty());
    }
}
