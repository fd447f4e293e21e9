package org.trestle.cluster.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MembershipJournalTest {
    @TempDir
    Path data;

    @Test
    void entrySurvivesARestart() throws IOException {
        MembershipJournal journal = new MembershipJournal(data);
        assertNull(journal.read());
        MembershipJournal.Entry entry =
                new MembershipJournal.Entry(MembershipJournal.Kind.JOIN, "prepared", Map.of("member", "10.0.0.1:5290"));
        journal.write(entry);
        assertEquals(entry, new MembershipJournal(data).read());
        journal.write(entry.after("swapped"));
        assertEquals("swapped", new MembershipJournal(data).read().done());
        journal.clear();
        assertNull(new MembershipJournal(data).read());
        journal.clear();
    }

    @Test
    void theFileIsReadableOnlyByItsOwner() throws IOException {
        new MembershipJournal(data).write(new MembershipJournal.Entry(MembershipJournal.Kind.LEAVE, "begun", Map.of()));
        assertEquals(
                "rw-------",
                PosixFilePermissions.toString(Files.getPosixFilePermissions(data.resolve("join/journal"))));
    }

    @Test
    void errorNamesAnInvalidFile() throws IOException {
        Files.createDirectories(data.resolve("join"));
        Files.writeString(data.resolve("join/journal"), "what is this");
        IOException refusal = assertThrows(IOException.class, () -> new MembershipJournal(data).read());
        assertTrue(refusal.getMessage().contains("join/journal"), refusal.getMessage());
    }
}
