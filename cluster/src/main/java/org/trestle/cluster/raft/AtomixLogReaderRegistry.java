package org.trestle.cluster.raft;

import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.storage.log.RaftLog;
import io.atomix.protocols.raft.storage.log.RaftLogReader;
import io.atomix.storage.journal.SegmentedJournal;
import io.atomix.storage.journal.SegmentedJournalReader;
import java.util.Collection;

/**
 * Works around two defects of Atomix's log readers, each of which buffers about a megabyte. Runs on the Raft thread.
 *
 * <p>First, after the log is truncated, Atomix resets only the readers that are beyond the truncation point. Any other
 * reader may still have truncated entries in its buffer, and would pass them to the state machine. Second, Atomix
 * replaces the readers that it uses for replication without closing them.
 */
final class AtomixLogReaderRegistry {
    private final RaftContext raft;
    private final Collection<SegmentedJournalReader<?>> readers;

    /**
     * Uses reflection, because Atomix does not expose its readers. An Atomix version without these fields fails here
     * immediately.
     */
    @SuppressWarnings("unchecked") // The casts match the declared types of the Atomix fields.
    AtomixLogReaderRegistry(RaftContext raft) {
        this.raft = raft;
        try {
            Object journal = CachingRaftLog.field(RaftLog.class, "journal").get(raft.getLog());
            readers = (Collection<SegmentedJournalReader<?>>)
                    CachingRaftLog.field(SegmentedJournal.class, "readers").get(journal);
        } catch (ReflectiveOperationException otherVersion) {
            throw new IllegalStateException("unsupported version of Atomix", otherVersion);
        }
    }

    int open() {
        return readers.size();
    }

    /** Makes every reader discard its read-ahead buffer after the log was truncated. */
    void refresh() {
        readers.forEach(reader -> reader.reset(reader.getNextIndex()));
    }

    /**
     * Closes the readers used for replication when this node is not the leader. They are reopened when it leads again.
     */
    void closeMembers() {
        for (RaftMemberContext member : raft.getCluster().getRemoteMemberStates()) {
            RaftLogReader reader = member.getLogReader();
            if (reader != null) {
                reader.close();
            }
        }
    }
}
