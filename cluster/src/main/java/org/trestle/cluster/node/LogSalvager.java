package org.trestle.cluster.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.LogEngine;
import org.trestle.cluster.log.ReplicatedLog;
import org.trestle.cluster.membership.MembershipDirectories;

/**
 * Rebuilds the state from the log of a node that has lost its cluster. A node that starts without quorum has applied
 * only its last snapshot, and one that lost quorum may hold acknowledged entries that it does not know are committed.
 * Therefore every entry in the log is applied. This works on a copy without network access, so other nodes that are
 * still alive are unaffected.
 */
final class LogSalvager {
    private final ClusterNodeDependencies components;
    private final NodeId self;
    private volatile @Nullable ReplicatedLog log;

    LogSalvager(ClusterNodeDependencies components, NodeId self) {
        this.components = components;
        this.self = self;
    }

    /** Must run on the file executor. */
    CompletionStage<Void> read() {
        MembershipDirectories directories = components.directories();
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
                        LogEngine.Start.ALONE,
                        new IsolatedTransport(self, components.loop()),
                        components.state(),
                        components.settings().tuning(),
                        components.timers())
                .thenCompose(opened -> {
                    log = opened;
                    return opened.barrier();
                })
                .thenAccept(index -> {});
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
