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
import org.trestle.feature.upload.catalog.UploadPolicy;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.feature.upload.catalog.UploadSettingsStore;
import org.trestle.feature.upload.catalog.UploadStore;
import org.trestle.store.replica.StoreLimits;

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

    @ParameterizedTest
    @CsvSource({"30, 0, 36500", "30, 90, 90", "30, 7, 30", "31, 0, 31", "7, 90, 7"})
    void theFormerDefaultIsNoChoiceUnlessFilesWouldEndSooner(int storedDays, int messageDays, int fileDays) {
        new StoreLimits(messageDays, 1, 1, 1, 1).save(tables);
        byte[] policy = new VersionedEncoding(1).write(out -> {
            out.writeBoolean(true);
            out.writeUTF("https://files.example.com");
            for (int i = 0; i < 3; i++) {
                out.writeLong(1);
            }
            out.writeLong(Duration.ofDays(storedDays).toSeconds());
        });
        tables.commit(Change.of().put("upload-policy", "settings", policy).build());

        assertEquals(Duration.ofDays(fileDays), settings.policy().retention());
    }

    @Test
    void thirtyDaysCanBeChosen() {
        settings.save(new UploadPolicy(true, "", 1, 1, 1, Duration.ofDays(30), false));

        assertEquals(Duration.ofDays(30), settings.policy().retention());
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
