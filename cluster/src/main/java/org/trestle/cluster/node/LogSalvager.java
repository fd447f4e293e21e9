package org.trestle.cluster.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.CatchUpProgress;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.log.ReplicatedLogFactory;
import org.trestle.cluster.membership.ClusterDataDirectorySwitcher;

/**
 * Rebuilds the replicated state from the local Raft log of a node that can no longer reach its cluster.
 *
 * <p>Every entry in the log is applied, whether or not it is known to be committed. Without this, a node that lost quorum
 * could miss writes that were already acknowledged. The recovery uses a copy of the log and no network, so it does not affect other nodes that are still
 * running.
 */
final class LogSalvager {
    /** The copy must first elect this node. Attempts during which it applies entries do not count. */
    private static final int MAX_ATTEMPTS = 12;

    private final ClusterNodeDependencies components;
    private final NodeId self;
    private volatile @Nullable ReplicatedLog log;

    LogSalvager(ClusterNodeDependencies components, NodeId self) {
        this.components = components;
        this.self = self;
    }

    /** Copies the Raft log and applies all entries of the copy. Must run on the executor for file I/O. */
    CompletionStage<Void> read(Consumer<String> progress) {
        ClusterDataDirectorySwitcher directories = components.directories();
        try {
            Files.createDirectories(directories.copy);
            copy(directories.current.resolve("log"), directories.copy);
        } catch (IOException failure) {
            return CompletableFuture.failedFuture(failure);
        }
        return components
                .engine()
                .open(
                        self,
                        directories.copy,
                        ReplicatedLogFactory.Start.ALONE,
                        new NoOpPeerTransport(self, components.loop()),
                        components.state(),
                        components.settings().tuning(),
                        components.timers())
                .thenCompose(opened -> {
                    log = opened;
                    return awaitApplied(opened, MAX_ATTEMPTS, progress);
                })
                .thenAccept(index -> {});
    }

    private static CompletionStage<Long> awaitApplied(ReplicatedLog log, int attempts, Consumer<String> progress) {
        CatchUpProgress before = log.catchUpProgress();
        return log.barrier().exceptionallyCompose(failure -> {
            CatchUpProgress now = log.catchUpProgress();
            boolean advanced = now.isCatchingUpSince(before);
            if (advanced) {
                progress.accept(now.describeSince(before));
            }
            return (advanced || attempts > 1) && FailureCauses.cause(failure) instanceof ClusterUnavailableException
                    ? awaitApplied(log, advanced ? MAX_ATTEMPTS : attempts - 1, progress)
                    : CompletableFuture.failedFuture(failure);
        });
    }

    private static void copy(Path from, Path to) throws IOException {
        List<Path> files;
        try (Stream<Path> listed = Files.list(from)) {
            files = listed.toList();
        }
        for (Path file : files) {
            Files.copy(file, to.resolve(file.getFileName()), java.nio.file.StandardCopyOption.REPLACE_EXISTING);
        }
    }

    /**
     * Clears the recovered state. The temporary copy of the log is deleted no later than the next start of the node.
     */
    CompletionStage<Void> close() {
        ReplicatedLog reading = log;
        CompletionStage<Void> closed = reading == null ? CompletableFuture.completedFuture(null) : reading.close();
        return closed.thenRun(() -> components.state().reset());
    }
}
