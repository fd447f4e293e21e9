package org.trestle.operations.diagnostics.journal;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.runtime.query.StringRowJsonCodec;

/** The journal of a night in which the second of three nodes was the leader and was killed. */
public final class FakeJournal {
    private static final Instant KILLED = Instant.parse("2026-11-21T15:29:59.857Z");
    private static final String FIRST = "1f00000000000001";
    private static final String SECOND = "2f00000000000002";

    private FakeJournal() {}

    static List<JournalEntry> night() {
        Instant start = KILLED.plusMillis(143).minusSeconds(60);
        return List.of(
                new NodeUptimeJournalEntry(SECOND, "xmpp2", 7, start.minusSeconds(3), null, null),
                new LeaderElectionJournalEntry(3, SECOND, "xmpp2", start, null, null, null),
                new NodeUptimeJournalEntry(SECOND, "xmpp2", 7, null, KILLED, NodeDownReason.KILLED),
                new LeaderElectionJournalEntry(
                        4, FIRST, "xmpp1", KILLED.plusMillis(143), "xmpp2", Duration.ofMillis(143), null),
                new BridgeFailoverJournalEntry(
                        "cb1.example.com", "12>40", KILLED.plusMillis(1100), "xmpp2", "xmpp1", Duration.ofMillis(1020)),
                new BridgeFailoverJournalEntry("cb2.example.com", "13>", KILLED.plusMillis(200), "xmpp2", null, null),
                new NodeUptimeJournalEntry(SECOND, "xmpp2", 44, KILLED.plusSeconds(24), null, null));
    }

    /** Returns the journal of a node whose file contains these entries. */
    public static Journal of(Path data, Cluster cluster, Timers timers) {
        try {
            Files.write(
                    data.resolve("journal"),
                    StringRowJsonCodec.encode(
                            night().stream().map(JournalEntry::row).toList()));
        } catch (IOException unwritable) {
            throw new UncheckedIOException(unwritable);
        }
        return new Journal(data, cluster, node -> "", timers, Runnable::run, new SimpleMeterRegistry());
    }
}
