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
    private final NodeComponents parts;
    private final NodeId self;
    private volatile @Nullable ReplicatedLog log;

    LogSalvager(NodeComponents parts, NodeId self) {
        this.parts = parts;
        this.self = self;
    }

    /** Must run on the file executor. */
    CompletionStage<Void> read() {
        MembershipDirectories places = parts.places();
        try {
            Files.createDirectories(places.copy);
            copy(places.current.resolve("log"), places.copy);
        } catch (IOException failure) {
            return CompletableFuture.failedFuture(failure);
        }
        return parts.engine()
                .open(
                        self,
                        places.copy,
                        LogEngine.Start.ALONE,
                        new IsolatedTransport(self, parts.loop()),
                        parts.state(),
                        parts.settings().tuning(),
                        parts.timers())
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

    /** Empties the state. The copy is deleted at the next start at the latest. */
    CompletionStage<Void> close() {
        ReplicatedLog reading = log;
        CompletionStage<Void> closed = reading == null ? CompletableFuture.completedFuture(null) : reading.close();
        return closed.thenRun(() -> parts.state().reset());
    }
}
