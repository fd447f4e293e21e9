package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.RaftClusterContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import io.atomix.protocols.raft.protocol.ConfigureResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.storage.log.entry.ConfigurationEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import io.atomix.protocols.raft.storage.system.Configuration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Handles the list of members that a leader sends. A change of the members takes effect before its commit, so it must be undone if a
 * later leader discards its entry. Atomix keeps the list with the highest index instead, whichever leader has sent it, and stores it when
 * any entry with that index is committed. Runs on the Raft thread.
 */
final class ConfigurationHandler {
    private final RaftContext raft;
    private final RaftSafetyGuards log;
    private final AtomixLogReaderRegistry readers;

    /** The leader's configuration, if Atomix has ignored it in favor of an earlier leader's uncommitted change. */
    private @Nullable Configuration ignored;

    ConfigurationHandler(RaftContext raft, RaftSafetyGuards log, AtomixLogReaderRegistry readers) {
        this.raft = raft;
        this.log = log;
        this.readers = readers;
    }

    CompletableFuture<ConfigureResponse> configure(ConfigureRequest request) {
        if (request.term() < raft.getTerm()) {
            // This response has no term. After a success, the sender appends, and so learns that it was deposed.
            return CompletableFuture.completedFuture(ConfigureResponse.builder()
                    .withStatus(RaftResponse.Status.OK)
                    .build());
        }
        CompletableFuture<ConfigureResponse> response = raft.getRaftRole().onConfigure(request);
        Configuration own = raft.getCluster().getConfiguration();
        boolean differs =
                own.index() != request.index() || !types(own.members()).equals(types(request.members()));
        boolean isLate = ignored != null && ignored.term() == request.term() && ignored.index() > request.index();
        if (!isLate) {
            ignored = differs && own.term() < request.term() && !isCommitted() && request.index() >= storedIndex()
                    ? new Configuration(request.index(), request.term(), request.timestamp(), request.members())
                    : null;
        }
        return response;
    }

    /** Returns whether this node knows that its present list of members is committed. */
    boolean isCommitted() {
        return storedIndex() >= raft.getCluster().getConfiguration().index();
    }

    private long storedIndex() {
        Configuration stored = raft.getMetaStore().loadConfiguration();
        return stored == null ? 0 : stored.index();
    }

    /** Adopts the leader's configuration if the commit of {@code index} proves that the entry of this node's own is lost. */
    void beforeCommit(long index) {
        Configuration leaders = ignored;
        if (leaders == null) {
            return;
        }
        Configuration own = raft.getCluster().getConfiguration();
        if (leaders.term() != raft.getTerm() || own.term() >= leaders.term()) {
            ignored = null;
            return;
        }
        readers.refresh(); // The request that commits may also have truncated the log.
        RaftLogEntry committed = log.entryAt(index);
        if (index >= own.index() || (committed != null && committed.term() > own.term())) {
            ignored = null;
            if (!isInLog(own)) {
                replace(own, leaders);
            }
        }
    }

    private boolean isInLog(Configuration configuration) {
        return log.entryAt(configuration.index()) instanceof ConfigurationEntry entry
                && types(entry.members()).equals(types(configuration.members()));
    }

    private void replace(Configuration own, Configuration leaders) {
        try {
            // Atomix accepts only a higher index.
            CachingRaftLog.field(RaftClusterContext.class, "configuration")
                    .set(
                            raft.getCluster(),
                            new Configuration(leaders.index() - 1, own.term(), own.time(), own.members()));
        } catch (ReflectiveOperationException otherVersion) {
            throw new IllegalStateException("unsupported version of the Atomix Raft library", otherVersion);
        }
        raft.getCluster().configure(leaders);
        raft.transition(raft.getCluster().getMember().getType());
    }

    private static Map<MemberId, RaftMember.Type> types(Collection<RaftMember> members) {
        return members.stream().collect(Collectors.toMap(RaftMember::memberId, RaftMember::getType));
    }
}
