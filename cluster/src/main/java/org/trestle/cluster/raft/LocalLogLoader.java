package org.trestle.cluster.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.storage.log.entry.CommandEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.log.StateMachine;

/**
 * Builds the state from this node's own disk. Atomix forgets its commit index at a restart, and applies nothing, not even its
 * snapshot, until a leader sends one. Runs on the Raft thread unless stated otherwise.
 */
final class LocalLogLoader {
    private final RaftContext raft;
    private final RaftSafetyGuards log;
    private final HistoryGuard history;
    private final DeduplicatingStateMachine replica;
    private long installedSnapshotIndex;

    LocalLogLoader(RaftContext raft, RaftSafetyGuards log, HistoryGuard history, DeduplicatingStateMachine replica) {
        this.raft = raft;
        this.log = log;
        this.history = history;
        this.replica = replica;
    }

    /** See {@link org.trestle.cluster.log.ReplicatedLog#load}. Thread-safe. */
    CompletableFuture<Void> load() {
        return CompletableFuture.supplyAsync(this::applyCommitted, raft.getThreadContext())
                .thenCompose(applied -> applied);
    }

    private CompletableFuture<Void> applyCommitted() {
        ApplyThrottle throttle = (ApplyThrottle) raft.getServiceManager();
        long committed = Math.max(history.lastCommittedInLog(), raft.getCommitIndex());
        long snapshot = log.snapshotIndex();
        if (committed > snapshot) {
            if (committed > raft.getCommitIndex()) {
                raft.setFirstCommitIndex(committed);
                raft.setCommitIndex(committed);
            }
            return throttle.applyThrough(committed);
        }
        if (snapshot > installedSnapshotIndex) {
            // Atomix installs a snapshot only together with the next entry, which is not known to be committed.
            installedSnapshotIndex = snapshot;
            return throttle.installSnapshot();
        }
        return CompletableFuture.runAsync(() -> {}, applyThread());
    }

    /** See {@link org.trestle.cluster.log.ReplicatedLog#applyWholeLog}. Thread-safe. */
    <M extends StateMachine> CompletableFuture<M> applyWholeLog(Supplier<M> copyState) {
        record Copy<S>(S state, DeduplicatingStateMachine replica) {}
        return load().thenApplyAsync(
                        loaded -> {
                            M state = copyState.get();
                            return new Copy<>(state, replica.copyFor(state));
                        },
                        applyThread())
                .thenComposeAsync(
                        copy -> {
                            // The entries between the last command and the start of the log do not change the state.
                            long next = Math.max(
                                    copy.replica().raftIndex() + 1,
                                    raft.getLogReader().getFirstIndex());
                            TailReader tail = new TailReader(copy.replica(), next);
                            tail.readMore();
                            return tail.done.thenApply(applied -> copy.state());
                        },
                        raft.getThreadContext());
    }

    private Executor applyThread() {
        return raft.getServiceManager().executor();
    }

    /** Passes the remaining entries to a copy of the state, a few at a time. */
    private final class TailReader {
        private record Command(long index, byte[] batch) {}

        final CompletableFuture<Void> done = new CompletableFuture<>();
        private final DeduplicatingStateMachine copy;
        private final long term = raft.getTerm();
        private final long last = raft.getLogWriter().getLastIndex();
        private long next;

        TailReader(DeduplicatingStateMachine copy, long next) {
            this.copy = copy;
            this.next = next;
        }

        void readMore() {
            CompletableFuture.supplyAsync(this::read, raft.getThreadContext())
                    .thenAcceptAsync(
                            commands -> commands.forEach(command -> copy.apply(command.index(), command.batch())),
                            applyThread())
                    .whenComplete((applied, failure) -> {
                        if (failure != null) {
                            done.completeExceptionally(failure);
                        } else if (next > last) {
                            done.complete(null);
                        } else {
                            readMore();
                        }
                    });
        }

        private List<Command> read() {
            List<Command> commands = new ArrayList<>();
            for (int i = 0; i < ApplyThrottle.MAX_READ_AHEAD_ENTRIES && next <= last; i++, next++) {
                RaftLogEntry entry = log.entryAt(next);
                if (entry == null || raft.getTerm() != term) {
                    throw new CompletionException(new ClusterUnavailableException(
                            "an election changed this node's log while it was being read; try again"));
                }
                if (entry instanceof CommandEntry command) {
                    commands.add(new Command(next, command.operation().value()));
                }
            }
            return commands;
        }
    }
}
