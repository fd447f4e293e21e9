package org.trestle.operations.backup;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.trestle.admin.capability.BackupSection;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.TableCatalog;
import org.trestle.cluster.api.TableKind;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.cluster.sim.LocalNode;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.feature.support.TestCapabilities;
import org.trestle.runtime.console.DataLoss;
import org.trestle.runtime.shell.UnusableFileException;

/** The sections that follow the tables in a backup. */
final class BackupSectionsTest {
    private static final BackupCipher CIPHER = BackupCipher.of("correct horse battery", new SecureRandom());
    private static final BackupManifest CONTENTS = new BackupManifest(Instant.EPOCH, "0.1.0", 1, "", true, List.of());

    private final LocalTables tables = new LocalTables(TestCapabilities.TABLES);

    /** Three entries of two items each. Without compression, they span several encrypted blocks. */
    private record ThreeEntries(String name) implements BackupSection {
        @Override
        public boolean isEmpty() {
            return false;
        }

        @Override
        public boolean isCompressible() {
            return !name.equals("files");
        }

        static byte[] content(int entry) {
            return ("entry " + entry + "...").repeat(5_000).getBytes(StandardCharsets.US_ASCII);
        }

        @Override
        public List<String> save(Selection selection, EntryWriter out) throws IOException {
            for (int i = 0; i < 3; i++) {
                out.write(new Entry(name + i, 2, content(i)));
            }
            return name.equals("damaged") ? List.of("one file", "another file") : List.of();
        }

        @Override
        public void clear() {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<String> restore(EntryReader in, Predicate<String> owners) {
            throw new UnsupportedOperationException();
        }

        @Override
        public DataLoss dataOf(@Nullable Set<String> owners) {
            throw new UnsupportedOperationException();
        }
    }

    private byte[] backup(BackupSection... sections) throws Exception {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        BackupWriter.write(
                file, CIPHER, CONTENTS, TestBackup.RULES, List.of(sections), TestBackup.everything(tables), List.of());
        return file.toByteArray();
    }

    private static InputStream afterHeader(byte[] file) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(file));
        in.skipNBytes(CIPHER.header().length);
        return in;
    }

    @Test
    void sectionsAreCountedAndCanBeSkipped() throws Exception {
        byte[] file = backup(new ThreeEntries("storedRecords"), new ThreeEntries("files"));
        BackupSummary summary = BackupSummary.of(new BackupReader(afterHeader(file), CIPHER));
        assertEquals(Map.of("storedRecords", 6L, "files", 6L), summary.sections());
        assertEquals("6 files, 6 stored records", summary.describe());

        BackupReader reader = new BackupReader(afterHeader(file), CIPHER);
        assertEquals("storedRecords", reader.nextSection());
        assertEquals("files", reader.nextSection());
        assertEquals("files0", reader.nextEntry().owner());
        assertEquals("", reader.nextSection());
        assertNull(reader.nextEntry());
    }

    @Test
    void aTableWithoutAnOwnerIsReportedAsMissing() throws Exception {
        LocalNode node = new LocalNode();
        LocalTables known = new LocalTables(node);
        known.upgrade();
        node.tables()
                .withCatalog(TableCatalog.CORE.with(Map.of("polls", TableKind.CONFIGURATION)))
                .commit(Change.of().put("polls", "lunch", new byte[1]).build());

        List<String> missing = BackupSummary.of(new TestBackup(known).open()).missing();

        assertEquals(1, missing.size(), missing::toString);
        assertTrue(missing.getFirst().startsWith("the table \"polls\""), missing::toString);
    }

    @Test
    void onlyCompressibleSectionsAreCompressed() throws Exception {
        assertTrue(backup(new ThreeEntries("storedRecords")).length < 5_000);
        byte[] file = backup(new ThreeEntries("before"), new ThreeEntries("files"), new ThreeEntries("after"));
        assertTrue(file.length > 150_000 && file.length < 160_000, "size " + file.length);

        BackupReader reader = new BackupReader(afterHeader(file), CIPHER);
        for (String name : List.of("before", "files", "after")) {
            assertEquals(name, reader.nextSection());
            for (int i = 0; i < 3; i++) {
                assertArrayEquals(ThreeEntries.content(i), reader.nextEntry().content());
            }
        }
        assertEquals("", reader.nextSection());
    }

    @Test
    void aBackupRecordsWhatItLacks() throws Exception {
        byte[] file = backup(new ThreeEntries("damaged"), new ThreeEntries("files"));
        BackupSummary summary = BackupSummary.of(new BackupReader(afterHeader(file), CIPHER));
        assertEquals(List.of("one file", "another file"), summary.missing());
        assertEquals(Set.of("damaged", "files"), summary.sections().keySet());
    }

    @Test
    void aFileThatEndsInASectionIsRefused() throws Exception {
        byte[] file = backup(new ThreeEntries("files"));
        InputStream truncated = afterHeader(Arrays.copyOf(file, file.length - 20_000));
        assertThrows(UnusableFileException.class, () -> BackupSummary.of(new BackupReader(truncated, CIPHER)));
    }

    @Test
    void anAccountThatIsCreatedDuringABackupIsLeftOut() {
        tables.commit(Change.of().put("users", "old@x", new byte[0]).build());
        TablesSnapshot captured = tables.image();
        Predicate<String> isSaved = BackupSections.savedOwners(TestBackup.RULES, captured, tables);
        tables.commit(Change.of().put("users", "new@x", new byte[0]).build());
        assertTrue(isSaved.test("old@x"));
        assertFalse(isSaved.test("new@x"));

        byte[] withIdentity = HexFormat.of().parseHex("04" + "0102030405060709" + "02");
        tables.commit(Change.of().put("users", "old@x", withIdentity).build());
        assertFalse(isSaved.test("old@x"), "the name has passed to another account");
    }
}
