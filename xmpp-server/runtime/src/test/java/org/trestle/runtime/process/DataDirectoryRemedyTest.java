package org.trestle.runtime.process;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DataDirectoryRemedyTest {
    @ParameterizedTest
    @CsvSource({
        "No space left on device, free some space",
        "Disk quota exceeded, free some space",
        "Read-only file system, mounted for writing",
        "Input/output error, kernel log"
    })
    void aFailingDiskIsNoReasonToAbandonTheData(String error, String expected, @TempDir Path data) {
        String remedy = DataDirectoryLock.remedy(data, new IOException(error));
        assertTrue(remedy.contains(expected), remedy);
        assertFalse(remedy.contains("another directory"), remedy);
    }
}
