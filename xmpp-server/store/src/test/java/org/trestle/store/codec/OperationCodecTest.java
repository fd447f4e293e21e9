package org.trestle.store.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.StoreOperation;

final class OperationCodecTest {
    private static final ArchiveIdentifier ARCHIVE = new ArchiveIdentifier("o", "n");
    private static final ArchiveEntry ENTRY = new ArchiveEntry(ARCHIVE, "p");
    private static final byte[] PAYLOAD = {-1};
    private static final List<StoreOperation> ALL = List.of(
            new StoreOperation.Append(List.of(ENTRY), PAYLOAD),
            new StoreOperation.Import(ENTRY, "i", 300, PAYLOAD),
            new StoreOperation.Replace(ARCHIVE, "i", PAYLOAD),
            new StoreOperation.Remove(ARCHIVE, "i"),
            new StoreOperation.Trim(ARCHIVE, 1, 2),
            new StoreOperation.Expire(3),
            new StoreOperation.Put("o", "é", PAYLOAD),
            new StoreOperation.Delete("o", "k", true),
            new StoreOperation.DeleteOwner("o"),
            new StoreOperation.Clear(),
            new StoreOperation.Notice("t", PAYLOAD),
            new StoreOperation.Import(
                    List.of(
                            new StoreOperation.Listing(ENTRY, "i"),
                            new StoreOperation.Listing(new ArchiveEntry(new ArchiveIdentifier("p", "n"), "o"), "j")),
                    3,
                    PAYLOAD),
            new StoreOperation.Evict(4, 5));

    @Test
    void theStoredFormNeverChanges() {
        assertEquals(
                "0101016f016e017001ff 02016f016e01700169ac0201ff 03016f016e016901ff 04016f016e0169 05016f016e0102 0603 "
                        + "07016f02c3a901ff 08016f016b01 09016f 0a 0b017401ff 0d02016f016e017001690170016e016f016a0301ff 0c0405",
                ALL.stream()
                        .map(OperationCodec::encode)
                        .map(HexFormat.of()::formatHex)
                        .collect(Collectors.joining(" ")));
    }

    @Test
    void everyKindOfOperationHasASample() {
        assertEquals(
                Set.of(StoreOperation.class.getPermittedSubclasses()),
                ALL.stream().map(Object::getClass).collect(Collectors.toSet()));
    }

    @Test
    void decodesWhatItEncodesAndRefusesTruncatedInput() {
        for (StoreOperation operation : ALL) {
            byte[] encoded = OperationCodec.encode(operation);
            assertArrayEquals(encoded, OperationCodec.encode(OperationCodec.decode(encoded)));
            for (int length = 0; length < encoded.length; length++) {
                byte[] truncated = Arrays.copyOf(encoded, length);
                assertThrows(IllegalArgumentException.class, () -> OperationCodec.decode(truncated));
            }
        }
    }

    @Test
    void mutatedInputCausesOnlyTheDocumentedException() {
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 20_000; i++) {
            byte[] input = OperationCodec.encode(ALL.get(i % ALL.size()));
            input[random.nextInt(input.length)] = (byte) random.nextInt();
            try {
                OperationCodec.decode(input);
            } catch (IllegalArgumentException malformed) {
                refused++;
            }
        }
        assertTrue(refused > 5_000, refused + " were refused");
    }

    @Test
    void anIdStandsForOnePositionInOneArchiveOfOneCluster() {
        Random random = new Random(2);
        byte[] seed = new byte[32];
        RecordIds foreign = new RecordIds(seed);
        random.nextBytes(seed);
        RecordIds ids = new RecordIds(seed);
        for (int i = 0; i < 1_000; i++) {
            RecordPosition position = new RecordPosition(random.nextLong() >>> 16, random.nextLong() >>> 16);
            String id = ids.id(ARCHIVE, position);
            assertEquals(position, ids.position(ARCHIVE, id));
            assertNull(ids.position(new ArchiveIdentifier("other", "n"), id));
            assertNull(foreign.position(ARCHIVE, id));
            assertNotEquals(id, foreign.id(ARCHIVE, position));
        }
    }
}
