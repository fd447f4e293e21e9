package org.trestle.cluster.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.cluster.raft.CommittedHistory.UNKNOWN_TIME;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.cluster.raft.CommittedHistory.Span;

final class CommittedHistoryFileTest {
    private static final Span FIRST = new Span(1, 100, 1, 10, 150);
    private static final Span SECOND = new Span(2, 200, 11, 20, 250);

    @TempDir
    Path directory;

    @Test
    void aPrefixOrAGapIsNoDifference() {
        CommittedHistory whole = history(FIRST, SECOND);
        assertEquals(0, whole.firstDifference(history()));
        assertEquals(0, whole.firstDifference(history(FIRST.through(4, 120))));
        assertEquals(0, whole.firstDifference(history(new Span(2, UNKNOWN_TIME, 15, 30, 300))));
    }

    @Test
    void anotherTermOrAnotherElectionAtOneIndexIsADifference() {
        CommittedHistory whole = history(FIRST, SECOND);
        assertEquals(6, whole.firstDifference(history(FIRST.through(5, 120), new Span(2, 900, 6, 7, 910))));
        assertEquals(11, whole.firstDifference(history(FIRST, new Span(2, 900, 11, 11, 900))));
    }

    @Test
    void aDamagedSlotLosesOnlyItsSpan() throws IOException {
        store(FIRST, SECOND);
        Path file = directory.resolve(CommittedHistoryFile.FILE);
        byte[] bytes = Files.readAllBytes(file);
        bytes[30] ^= 1;
        Files.write(file, bytes);

        assertEquals(history(SECOND), store());
    }

    @Test
    void theOldestSpansAreReplaced() throws IOException {
        try (CommittedHistoryFile file = new CommittedHistoryFile(directory)) {
            for (int term = 1; term <= CommittedHistory.MAX_SPANS + 5; term++) {
                file.add(new Span(term, term, term, term, term));
            }
        }
        List<Span> spans = store().spans();
        assertEquals(CommittedHistory.MAX_SPANS, spans.size());
        assertEquals(6, spans.get(0).term());
    }

    @Test
    void entriesBeyondTheLogAreForgottenForGood() throws IOException {
        store(FIRST, SECOND);
        try (CommittedHistoryFile file = new CommittedHistoryFile(directory)) {
            file.truncate(8);
        }
        assertEquals(history(FIRST.through(8, UNKNOWN_TIME)), store());
    }

    private CommittedHistory store(Span... spans) throws IOException {
        try (CommittedHistoryFile file = new CommittedHistoryFile(directory)) {
            for (Span span : spans) {
                file.add(span);
            }
            return file.history();
        }
    }

    private static CommittedHistory history(Span... spans) {
        return new CommittedHistory(List.of(spans));
    }
}
