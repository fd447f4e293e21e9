package org.trestle.store.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.trestle.store.StoreConformance.bytes;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.store.ArchiveEntry;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.store.ArchiveQuery;
import org.trestle.store.StoreException;
import org.trestle.store.StoreOperation;
import org.trestle.store.codec.OperationCodec;
import org.trestle.store.codec.SequencedOperation;
import org.trestle.store.sqlite.ContentInspector.Depth;
import org.trestle.store.sqlite.DigestRange;
import org.trestle.store.sqlite.RangeDigest;
import org.trestle.store.sqlite.SqliteEngine;
import org.trestle.store.sqlite.StructureInspector;
import org.trestle.testing.crash.FileRecording;

/**
 * Runs a seeded workload once for each of its reads, writes and flushes, and makes that system call fail with strace.
 * The file must end up with the same content as without an error, also if the power fails at a later flush.
 * The replica recovers as a restarted node does: it opens the file again, and repeats the operations since its last commit.
 * {@code -Dtrestle.seed} selects another workload.
 */
@Tag("system")
final class StoreIoErrorTest {

    private static final Path STRACE = Path.of("/usr/bin/strace");
    private static final int OLD_OPERATIONS = 40;
    private static final int NEW_OPERATIONS = 16;
    private static final long SEED = Long.getLong("trestle.seed", 1);

    @TempDir
    private Path directory;

    private final List<SequencedOperation> operations = operations();

    private static ArchiveIdentifier archive(int number) {
        return ArchiveIdentifier.messagesOf("user" + number % 4 + "@example.org");
    }

    private static List<SequencedOperation> operations() {
        Random random = new Random(SEED);
        List<SequencedOperation> all = new ArrayList<>();
        for (int sequence = 1; sequence <= OLD_OPERATIONS + NEW_OPERATIONS; sequence++) {
            int user = random.nextInt(4);
            byte[] value = bytes(sequence + "x".repeat(random.nextInt(2_000)));
            StoreOperation operation = switch (sequence % 8) {
                case 0 -> new StoreOperation.Put(archive(user).owner(), "k" + random.nextInt(2), value);
                case 5 -> new StoreOperation.Trim(archive(user), sequence / 4, Long.MAX_VALUE);
                default ->
                    new StoreOperation.Append(
                            List.of(new ArchiveEntry(archive(user), "a@b"), new ArchiveEntry(archive(user + 1), "c@d")),
                            value);
            };
            all.add(new SequencedOperation(sequence, sequence, OperationCodec.encode(operation)));
        }
        return all;
    }

    private static LatestStoreWritePosition at(long sequence) {
        return new LatestStoreWritePosition(new byte[LatestStoreWritePosition.SEED_BYTES], sequence, sequence);
    }

    /** @param stride 1 to fail every call in turn, or a higher number to sample a second error for the same calls */
    @ParameterizedTest
    @CsvSource({
        "pread64,ETIMEDOUT,1",
        "pread64,EIO,3",
        "pwrite64,EIO,1",
        "pwrite64,ENOSPC,7",
        "fsync,EIO,1",
        "ftruncate,EIO,1"
    })
    void noFailedSystemCallLosesAnOperation(String call, String error, int stride) throws Exception {
        assumeTrue(Files.isExecutable(STRACE), "strace is not on this machine (.ci/run installs it)");
        LocalStoreReplica old = new LocalStoreReplica(new StoreFiles(directory.resolve("old")));
        old.follow(at(OLD_OPERATIONS));
        operations.subList(0, OLD_OPERATIONS).forEach(old::apply);
        old.close();
        Path reference = copyOfOld("reference");
        work(reference);
        RangeDigest expected = inspect(reference);

        int failures = 0;
        for (boolean injected = true; injected; ) {
            Path store = copyOfOld("run" + failures);
            SystemCallTrace trace = workWithError(store, call + ":error=" + error + ":when=" + (failures * stride + 1));
            injected = trace.hasInjectedError();
            assertEquals(expected, inspect(store), "seed " + SEED + ", call " + (failures * stride + 1));
            if (!call.equals("pread64")) {
                FileRecording<Long> recording = trace.replay(copyOfOld("replay" + failures), OLD_OPERATIONS)
                        .including(".*-journal.*")
                        .sampling(4);
                if (call.equals("pwrite64")) {
                    recording.atTheEnd(); // The many failed writes all end in the same rollback.
                }
                Path crashed = directory.resolve("crashed");
                recording.forEachCrash(crashed, acknowledged -> assertEquals(expected, recover(crashed, acknowledged)));
            }
            failures += injected ? 1 : 0;
        }
        assertTrue(failures > 0, "no call of " + call + " failed");
        System.out.println("measured: " + failures + " failed calls of " + call);
    }

    /** Repeats the operations that the Raft log would still have. */
    private RangeDigest recover(Path store, long acknowledged) throws Exception {
        try (var engine = new StoreFiles(store).open(at(operations.size()))) {
            assertTrue(engine.head() >= acknowledged, "the file ends with operation " + engine.head());
            for (SequencedOperation operation : operations.subList((int) acknowledged, operations.size())) {
                engine.apply(operation);
            }
            engine.commit();
            return inspect(engine);
        }
    }

    private Path copyOfOld(String name) throws IOException {
        Path copy = Files.createDirectory(directory.resolve(name));
        try (Stream<Path> files = Files.list(directory.resolve("old"))) {
            // Without the empty journal, SQLite must also make a new directory entry durable.
            for (Path file :
                    files.filter(each -> each.toString().endsWith(".db")).toList()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
        }
        return copy;
    }

    /** Runs the workload while strace is attached to this thread. */
    private SystemCallTrace workWithError(Path store, String injection) throws Exception {
        String thread = Files.readSymbolicLink(Path.of("/proc/thread-self"))
                .getFileName()
                .toString();
        Path trace = store.resolveSibling("trace");
        List<String> command = new ArrayList<>(
                List.of(STRACE.toString(), "-p", thread, "-o", trace.toString(), "-e", "inject=" + injection));
        command.addAll(SystemCallTrace.OPTIONS);
        Process strace = new ProcessBuilder(command).start();
        try (BufferedReader messages = strace.errorReader(UTF_8)) {
            String first = String.valueOf(messages.readLine());
            assumeTrue(first.contains("attached"), "strace may not attach to this process: " + first);
            work(store);
            strace.toHandle().destroy();
            strace.waitFor();
        } finally {
            strace.destroy();
        }
        return new SystemCallTrace(store, Files.readAllLines(trace));
    }

    /** Opens the file, applies the new operations between reads of old pages and commits, and closes the file. */
    private void work(Path store) {
        LocalStoreReplica replica = new LocalStoreReplica(new StoreFiles(store));
        for (SequencedOperation operation : operations.subList(OLD_OPERATIONS, operations.size())) {
            replica.follow(at(operation.sequence()));
            retry(replica);
            replica.apply(operation);
            retry(replica);
            try {
                replica.run(copy -> copy.engine()
                        .query(ArchiveQuery.of(archive((int) operation.sequence()))
                                .build()));
            } catch (IOException | SQLException | StoreException injected) {
                // A read may fail, as long as it takes no write with it.
            }
            if (operation.sequence() % 8 == 0) {
                commit(replica);
                SystemCallTrace.acknowledge(store, operation.sequence());
            }
        }
        replica.close();
    }

    /** Commits as the node does before it compacts the Raft log, after which nothing is applied again. */
    private static void commit(LocalStoreReplica replica) {
        try {
            replica.commit();
        } catch (StoreException injected) {
            retry(replica);
            replica.commit();
        }
    }

    /** Does at once what the store's thread does a second after a failure. */
    private static void retry(LocalStoreReplica replica) {
        if (replica.hasFailed()) {
            replica.reopen();
        }
    }

    private RangeDigest inspect(Path store) throws Exception {
        try (var engine = new StoreFiles(store).open(at(operations.size()))) {
            return inspect(engine);
        }
    }

    private RangeDigest inspect(SqliteEngine engine) throws SQLException {
        assertTrue(engine.isComplete());
        assertEquals(operations.size(), engine.head());
        for (var cursor = StructureInspector.Cursor.START; cursor != null; ) {
            cursor = engine.structure().step(cursor).orElse(null);
        }
        return engine.content().digest(new DigestRange.Records(0, operations.size()), Depth.RECORDS_AND_INDEXES);
    }
}
