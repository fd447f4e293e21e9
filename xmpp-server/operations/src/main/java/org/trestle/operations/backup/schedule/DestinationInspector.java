package org.trestle.operations.backup.schedule;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.store.blob.S3Location;

/** Finds out what the nodes really see at the destination of the backups. Thread-safe. */
final class DestinationInspector {
    static final String SHARE_REMEDY = "mount one shared volume there on all nodes, or use a bucket";

    private static final RpcMethod<String, List<List<String>>> CHECK_DIRECTORY =
            new RpcMethod<>("backup-directory", RpcCodec.TEXT, StringRowJsonCodec.ROWS);
    private static final RpcMethod<String, List<String>> FIND_FILE =
            new RpcMethod<>("backup-file", RpcCodec.TEXT, StringRowJsonCodec.ROWS.map(List::of, List::getFirst));

    /** A network file system can block a call for ever. */
    private static final Duration FILE_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration BUCKET_TIMEOUT = Duration.ofSeconds(8);

    private static final String PRESENT = "present";
    private static final String ABSENT = "absent";
    private static final String UNREADABLE = "unreadable";
    private static final String UNKNOWN = "unknown";

    /**
     * Which nodes have found a file. Only this node looks into a bucket.
     *
     * @param lacking each node that has answered and cannot read the file, with the cause unless it is absent
     * @param unknown each node whose storage has not answered, with the cause
     * @param silent the nodes that have not answered
     */
    record Presence(List<String> holders, List<String> lacking, List<String> unknown, List<String> silent) {
        /** A slow storage proves nothing, but a backup that only a lost node may have is of no use. */
        boolean isGone() {
            return holders.isEmpty() && unknown.isEmpty() && !lacking.isEmpty();
        }

        boolean isUnshared() {
            return !holders.isEmpty() && !lacking.isEmpty();
        }
    }

    private final BackupScheduler scheduler;
    private final Cluster cluster;
    private final RpcEndpoint<String, List<List<String>>> directoryQuery;
    private final RpcEndpoint<String, List<String>> fileQuery;
    private final Executor executor;

    DestinationInspector(BackupScheduler scheduler, Executor executor) {
        this.scheduler = scheduler;
        this.cluster = scheduler.node.cluster();
        this.directoryQuery = new RpcEndpoint<>(cluster, CHECK_DIRECTORY);
        this.fileQuery = new RpcEndpoint<>(cluster, FIND_FILE);
        this.executor = executor;
        directoryQuery.serve(directory -> BoundedExecutors.supply(executor, () -> whyUnwritable(directory)));
        fileQuery.serve(file -> lookUp(FILE_TIMEOUT, () -> findHere(file)));
    }

    private static List<List<String>> whyUnwritable(String directory) {
        DirectoryProblem problem = DirectoryProblem.of(directory);
        return problem == null ? List.of() : List.of(List.of(problem.describe()));
    }

    /** Requires that every node can write to a directory, because any of them may be the leader. Returns warnings. Blocks. */
    List<String> checkDirectory(String directory) throws ConsoleException {
        Map<String, List<List<String>>> problems = Await.done(
                        directoryQuery.askServers(directory), Await.CHANGE_TIMEOUT)
                .byName(askedAgainForWarnings -> {});
        Map<String, List<String>> nodesByProblem = new LinkedHashMap<>();
        problems.forEach((node, rows) -> rows.forEach(row -> nodesByProblem
                .computeIfAbsent(row.get(0), first -> new ArrayList<>())
                .add(node)));
        if (!nodesByProblem.isEmpty()) {
            throw new ConsoleException(nodesByProblem.entrySet().stream()
                    .map(each ->
                            String.join(", ", each.getValue()) + " cannot write to " + directory + ": " + each.getKey())
                    .collect(Collectors.joining(". ", "", ". Nothing was changed")));
        }
        try {
            return warnings(Path.of(directory));
        } catch (IOException unusable) {
            throw new ConsoleException(
                    "cannot write to " + directory + ": "
                            + DirectoryProblem.of(directory, unusable).describe() + ". Nothing was changed",
                    unusable);
        }
    }

    private List<String> warnings(Path directory) throws IOException, ConsoleException {
        Path probe = DirectoryProblem.writeProbe(directory);
        Presence presence;
        try {
            presence = Await.done(findOnNodes(probe.toString()), Await.CHANGE_TIMEOUT);
        } finally {
            Files.deleteIfExists(probe);
        }
        List<String> warnings = new ArrayList<>();
        if (presence.isUnshared()) {
            warnings.add(directory + " is not shared: a file that this node has written there is missing on "
                    + String.join(", ", presence.lacking())
                    + ", so each backup is lost with the machine that takes it; " + SHARE_REMEDY);
        } else if (cluster.status().servers().size() == 1
                && Files.getFileStore(directory).equals(Files.getFileStore(scheduler.node.data()))) {
            warnings.add(
                    directory + " is on the same disk as the node's data, so the backups are lost with it; copy them"
                            + " to another machine, or use a network file system or a bucket");
        }
        Stream.concat(presence.silent().stream(), presence.unknown().stream())
                .forEach(
                        node -> warnings.add(
                                node
                                        + " did not respond, so check that it can write to the directory, and shares it with this node"));
        return warnings;
    }

    /** Looks for a backup. The result never fails. */
    CompletionStage<Presence> find(BackupSchedule schedule, String name) {
        S3Location bucket = schedule.bucket();
        if (bucket == null) {
            return findOnNodes(new BackupDestination.Directory(Path.of(schedule.destination())).locate(name));
        }
        return lookUp(BUCKET_TIMEOUT, () -> findInBucket(bucket, name))
                .thenApply(row -> presence(Map.of(scheduler.node.nodeName(), row), List.of()));
    }

    private CompletionStage<Presence> findOnNodes(String file) {
        return fileQuery.askServers(file).thenApply(replies -> {
            List<String> silent = new ArrayList<>();
            return presence(replies.byName(silent::add), silent);
        });
    }

    private static Presence presence(Map<String, List<String>> answers, List<String> silent) {
        Presence presence = new Presence(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), silent);
        answers.forEach((node, row) -> {
            switch (row.get(0)) {
                case PRESENT -> presence.holders().add(node);
                case ABSENT -> presence.lacking().add(node);
                case UNREADABLE -> presence.lacking().add(node + " (" + row.get(1) + ")");
                default -> presence.unknown().add(node + " (" + row.get(1) + ")");
            }
        });
        return presence;
    }

    private CompletionStage<List<String>> lookUp(Duration timeout, Supplier<List<String>> lookup) {
        CompletableFuture<List<String>> row = BoundedExecutors.supply(executor, lookup);
        return row.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(slow -> List.of(UNKNOWN, "the storage does not answer"));
    }

    /** It reads the attributes, which need no permission for the file, because the nodes' users may have different IDs. */
    private static List<String> findHere(String file) {
        try {
            return Files.size(Path.of(file)) > 0 ? List.of(PRESENT) : List.of(UNREADABLE, "the file is empty");
        } catch (NoSuchFileException absent) {
            return List.of(ABSENT);
        } catch (IOException unreadable) {
            return List.of(UNREADABLE, DirectoryProblem.reasonOf(unreadable));
        }
    }

    private List<String> findInBucket(S3Location bucket, String name) {
        try {
            return List.of(scheduler.node.buckets().connect(bucket).size(name) > 0 ? PRESENT : ABSENT);
        } catch (IOException unavailable) {
            return List.of(UNKNOWN, FailureCauses.describe(unavailable));
        }
    }
}
