package org.trestle.deploy.storage;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.trestle.deploy.support.AdminSocket;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;

/** The faults of a history that endanger the copies of the store: damaged pages and rebuilds. */
public final class StoreFaults {

    private static final int PAGE_BYTES = 4_096;
    private static final List<String> TABLES = List.of("records", "entries", "keyed");
    private static final String DAMAGE_FOUND = "the store's file is damaged";

    private StoreFaults() {}

    /** Stops a node, hides rows of a table by clearing one bit, and waits until the restarted node has noticed. */
    public static void damagePage(NodeProcess node, Random random) throws IOException, InterruptedException {
        node.stop();
        clearBitInCellCount(storeFile(node), TABLES.get(random.nextInt(TABLES.size())));
        int reports = node.logged(DAMAGE_FOUND).size();
        node.start();
        Await.untilTrue(
                Await.TIMEOUT,
                () -> node + " finds the damage:\n" + node.tail(),
                () -> node.logged(DAMAGE_FOUND).size() > reports);
    }

    /** Overwrites a text in the store of a stopped node. */
    public static void overwrite(NodeProcess node, String text) throws IOException {
        Path file = storeFile(node);
        String content = Files.readString(file, StandardCharsets.ISO_8859_1);
        assertTrue(content.contains(text), text);
        Files.writeString(file, content.replace(text, "#".repeat(text.length())), StandardCharsets.ISO_8859_1);
    }

    private static Path storeFile(NodeProcess node) throws IOException {
        try (Stream<Path> files = Files.list(node.directory().resolve("store"))) {
            return files.filter(file -> file.toString().endsWith(".db"))
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static void clearBitInCellCount(Path database, String table) throws IOException {
        long start = (rootPage(database, table) - 1L) * PAGE_BYTES;
        try (RandomAccessFile file = new RandomAccessFile(database.toFile(), "rw")) {
            // Bit 3 of a page's type marks a leaf. The first cell of an interior page begins with its left child.
            for (file.seek(start); (file.read() & 8) == 0; file.seek(start)) {
                file.seek(start + 12);
                file.seek(start + file.readUnsignedShort());
                start = (file.readInt() - 1L) * PAGE_BYTES;
            }
            file.seek(start + 3);
            int cells = file.readUnsignedShort();
            file.seek(start + 3);
            file.writeShort(cells - Integer.highestOneBit(cells));
        }
    }

    private static int rootPage(Path database, String table) throws IOException {
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + database);
                Statement statement = connection.createStatement();
                ResultSet row =
                        statement.executeQuery("SELECT rootpage FROM sqlite_master WHERE name = '" + table + "'")) {
            return row.getInt(1);
        } catch (SQLException failure) {
            throw new IOException(failure);
        }
    }

    /** Runs {@code xmpp store rebuild} on all nodes at once. At least one must begin, and the others change nothing. */
    public static void rebuildEverywhere(ProcessCluster cluster) throws InterruptedException {
        awaitCompleteCopies(cluster);
        List<Callable<String>> commands = new ArrayList<>();
        for (NodeProcess node : cluster.nodes()) {
            commands.add(() -> String.valueOf(node.tryCommand("xmpp", "store", "rebuild")));
        }
        ExecutorService operators = Executors.newFixedThreadPool(commands.size());
        List<String> answers = new ArrayList<>();
        try {
            for (Future<String> answer : operators.invokeAll(commands)) {
                answers.add(answer.get());
            }
        } catch (ExecutionException failure) {
            throw new IllegalStateException(failure);
        } finally {
            operators.shutdown();
        }
        assertTrue(
                answers.stream().anyMatch(answer -> answer.contains("SUCCESS"))
                        && answers.stream()
                                .allMatch(
                                        answer -> answer.contains("SUCCESS") || answer.contains("Nothing was changed")),
                answers::toString);
    }

    public static void awaitCompleteCopies(ProcessCluster cluster) {
        cluster.awaitHealthy();
        NodeProcess node = cluster.node(1);
        Await.untilTrue(
                Await.TIMEOUT,
                () -> "all copies are complete: " + node.tryCommand("xmpp", "store", "status"),
                () -> node.command("xmpp", "store", "status").contains("3 of 3 copies complete"));
    }

    /** Waits for the repairs, and verifies under the running traffic that a node's digests match both other copies. */
    public static void verifyCopies(ProcessCluster cluster, int number) {
        awaitCompleteCopies(cluster);
        NodeProcess node = cluster.node(number);
        // A member that lags or answers late is not compared, so the command is repeated. A difference makes it fail.
        Await.untilTrue(Await.TIMEOUT, () -> node + " compares its store with both other nodes", () -> {
            AdminSocket.Answer answer = Objects.requireNonNull(node.tryCommand("xmpp", "store", "verify"));
            if (!answer.succeeded() && !answer.text().contains("(no answer)")) {
                throw new AssertionError(node + ": " + answer.text());
            }
            return !answer.text().contains("was not compared");
        });
    }
}
