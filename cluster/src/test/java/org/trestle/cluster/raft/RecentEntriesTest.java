package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.atomix.protocols.raft.storage.log.entry.InitializeEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.storage.journal.Indexed;
import org.junit.jupiter.api.Test;

class RecentEntriesTest {
    private final RecentEntries recent = new RecentEntries();

    private static Indexed<RaftLogEntry> entry(long index, int size) {
        return new Indexed<>(index, new InitializeEntry(1, index), size);
    }

    private void add(long from, long to, int size) {
        for (long index = from; index <= to; index++) {
            recent.add(entry(index, size));
        }
    }

    @Test
    void entriesAreFoundOnlyByTheirIndex() {
        assertNull(recent.get(1));
        add(7, 12, 100);
        assertNull(recent.get(6));
        for (long index = 7; index <= 12; index++) {
            Indexed<RaftLogEntry> found = recent.get(index);
            assertEquals(index, found == null ? 0 : found.index());
        }
        assertNull(recent.get(13));
    }

    @Test
    void truncatedEntriesAreReplaced() {
        add(1, 10, 100);
        recent.truncate(4);
        assertNull(recent.get(5));
        Indexed<RaftLogEntry> other = entry(5, 100);
        recent.add(other);
        assertSame(other, recent.get(5));
        assertEquals(1, index(1));
    }

    @Test
    void evictsTheOldestAtTheByteLimit() {
        add(1, 20, 100_000);
        assertNull(recent.get(10));
        assertEquals(11, index(11));
        assertEquals(20, index(20));
    }

    @Test
    void aGapClearsOlderEntries() {
        add(1, 5, 100);
        add(50, 51, 100);
        assertNull(recent.get(5));
        assertEquals(50, index(50));
    }

    private long index(long wanted) {
        Indexed<RaftLogEntry> found = recent.get(wanted);
        return found == null ? 0 : found.index();
    }

    @Test
    void evictsTheOldestAtTheCountLimit() {
        add(1, RecentEntries.ENTRIES + 1, 30);
        assertNull(recent.get(1));
        assertEquals(2, index(2));
    }
}
