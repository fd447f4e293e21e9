package org.trestle.cluster.node;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.api.Tables;

/**
 * Runs a node in its own process with a small heap. The arguments are the data directory, the node number, and one of:
 * {@code fill}, which grows the replicated state to its limit; {@code serve}, which lets another node join; or
 * {@code join}, followed by tokens from node 1. Prints the digest of the state and exits at the end of its input.
 */
final class FullStateProcess {
    /** Ten times as many as a large company has on its conferencing servers. */
    static final int ACCOUNTS = 100_000;

    /** The number of join attempts, because the machine may be too busy for a handshake. */
    static final int ATTEMPTS = 3;

    private static final int ACCOUNT_BYTES = 300;
    private static final int MESSAGE_BYTES = 190_000;
    private static final int REWRITES = 220;

    private FullStateProcess() {}

    public static void main(String[] args) {
        try {
            run(args);
            Runtime.getRuntime().halt(0);
        } catch (Exception | AssertionError failure) {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1); // the node's threads would keep the JVM alive
        }
    }

    private static void run(String[] args) throws Exception {
        LoopbackCluster nodes = new LoopbackCluster();
        Path data = Path.of(args[0]);
        ClusterNode node = nodes.open(nodes.settings(data, Integer.parseInt(args[1])));
        nodes.until(() -> node.serving() ? "" : node.status().toString());
        switch (args[2]) {
            case "fill" -> fill(nodes, node, data);
            case "serve" -> {
                for (int i = 0; i < ATTEMPTS; i++) {
                    System.out.println("token " + LoopbackCluster.invitation(node));
                }
            }
            case "join" -> join(node, Arrays.asList(args).subList(3, args.length));
            default -> throw new IllegalArgumentException(args[2]);
        }
        if (!args[2].equals("serve")) {
            nodes.until(
                    () -> node.tables().rows("users").size() >= ACCOUNTS ? "" : "the state has not been loaded yet");
        }
        LoopbackCluster.await(node.tables().barrier());
        System.out.println("rows " + content(node.tables()));
        while (System.in.read() >= 0) {
            // until the test closes the input
        }
        LoopbackCluster.await(node.close());
    }

    /** Retries if a handshake times out on a busy machine. */
    private static void join(ClusterNode node, List<String> tokens) {
        Exception failure = null;
        for (String token : tokens) {
            failure = LoopbackCluster.failure(node.join(LoopbackCluster.address(1), token, true, progress -> {}));
            if (failure == null) {
                return;
            }
            failure.printStackTrace();
        }
        throw new AssertionError("the node cannot join", failure);
    }

    /** Returns a checksum of the data that users and operators have stored. */
    private static long content(Tables tables) {
        long content = 0;
        for (String table : new String[] {"users", "of-account.offline", "settings"}) {
            content = tables.rows(table).stream()
                    .mapToLong(row -> row.key().hashCode() * 31L + Arrays.hashCode(row.value()))
                    .reduce(content, (sum, row) -> sum * 31 + row);
        }
        return content;
    }

    private static void fill(LoopbackCluster nodes, ClusterNode node, Path data) throws Exception {
        LoopbackCluster.await(node.initialize(progress -> {}));
        Tables tables = node.tables();
        for (int i = 0; i < ACCOUNTS; i += 1_000) {
            Change.Builder change = Change.of();
            for (int k = i; k < i + 1_000; k++) {
                change.put("users", "user" + k + "@trestle.test", new byte[ACCOUNT_BYTES]);
            }
            LoopbackCluster.await(tables.commit(change.build()));
        }
        int kept = 0;
        while (kept(message(tables, kept))) {
            kept++;
        }
        require(kept > 50, "only " + kept + " messages were kept");
        require(node.status().state() != null && node.status().state().alarm(), "no alarm: " + node.status());
        // Operator writes and deletions must always succeed.
        LoopbackCluster.await(tables.commit(
                Change.of().put("settings", "secret", new byte[1_000]).build()));
        LoopbackCluster.await(tables.commit(Change.of()
                .put("users", "user1@trestle.test", new byte[ACCOUNT_BYTES + 50])
                .build()));
        // An earlier snapshot may hold only a part of the state. Filling further log segments makes the node write a
        // complete one.
        for (int i = 0; i < REWRITES; i++) {
            LoopbackCluster.await(tables.commit(Change.of()
                    .delete("of-account.offline", "user0@trestle.test/0")
                    .build()));
            require(kept(message(tables, 0)), "there was no room after a message was deleted");
        }
        long completeBytes = (long) (kept - 1) * MESSAGE_BYTES + (long) ACCOUNTS * ACCOUNT_BYTES;
        nodes.until(() -> hasSnapshot(data, completeBytes) ? "" : "no snapshot of the full state yet");
    }

    private static CompletionStage<Tables.Outcome> message(Tables tables, int number) {
        byte[] body = new byte[MESSAGE_BYTES];
        Arrays.fill(body, (byte) number);
        String key = "user" + number % 1_000 + "@trestle.test/" + number;
        return tables.commit(Change.of().put("of-account.offline", key, body).build());
    }

    private static boolean kept(CompletionStage<Tables.Outcome> message) throws Exception {
        try {
            return LoopbackCluster.await(message).applied();
        } catch (StateFullException full) {
            return false;
        }
    }

    /** Returns whether a snapshot exists and the log before it has been deleted. */
    private static boolean hasSnapshot(Path data, long minBytes) {
        try (Stream<Path> files = Files.walk(data)) {
            List<Path> all = files.toList();
            return all.stream().noneMatch(file -> file.endsWith("raft-1.log"))
                    && all.stream()
                            .anyMatch(file -> file.toString().endsWith(".snapshot")
                                    && file.toFile().length() >= minBytes);
        } catch (IOException | java.io.UncheckedIOException changing) {
            return false;
        }
    }

    private static void require(boolean right, String otherwise) {
        if (!right) {
            throw new AssertionError(otherwise);
        }
    }
}
