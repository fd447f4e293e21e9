package org.trestle.store.sqlite;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.SequencedOperation;

/** Fails when SQLite writes more bytes for an archived room message than it should. */
@Tag("slow")
@Tag("selection")
final class StoreWriteCostTest {
    private static final int ROOMS = 200;
    private static final int OCCUPANTS = 5;
    private static final int MESSAGES_PER_COMMIT = 6_000;
    private static final int MESSAGES = 5 * MESSAGES_PER_COMMIT;
    private static final int PAYLOAD_BYTES = 180;
    private static final int MAX_BYTES_PER_MESSAGE = 640;

    @Test
    void anArchivedRoomMessageInABusyCluster(@TempDir Path directory) throws Exception {
        try (SqliteEngine engine = SqliteEngine.open(directory.resolve("store.db"), new byte[32])) {
            engine.upgradeSchema();
            long before = bytesWrittenByThisThread();
            for (int number = 1; number <= MESSAGES; number++) {
                engine.apply(message(number));
                if (number % MESSAGES_PER_COMMIT == 0) {
                    engine.commit();
                }
            }
            long written = (bytesWrittenByThisThread() - before) / MESSAGES;
            System.out.println("measured: " + written + " bytes per message");
            assertTrue(written > PAYLOAD_BYTES && written <= MAX_BYTES_PER_MESSAGE, written + " bytes per message");
        }
    }

    private static SequencedOperation message(int number) {
        String room = "meeting" + number % ROOMS + "@conference.example.com";
        ArchiveEntry entry =
                new ArchiveEntry(new ArchiveIdentifier(room, "room 1"), room + "/p" + number / ROOMS % OCCUPANTS);
        StoreOperation.Listing listing = new StoreOperation.Listing(entry, "%024d".formatted(number));
        StoreOperation append = new StoreOperation.Import(List.of(listing), Long.MAX_VALUE, new byte[PAYLOAD_BYTES]);
        return new SequencedOperation(number, 1_800_000_000_000L + number, OperationCodec.encode(append));
    }

    private static long bytesWrittenByThisThread() throws IOException {
        return Files.readAllLines(Path.of("/proc/thread-self/io")).stream()
                .filter(line -> line.startsWith("wchar: "))
                .mapToLong(line -> Long.parseLong(line.substring("wchar: ".length())))
                .sum();
    }
}
