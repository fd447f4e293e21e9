package org.trestle.testing.crash;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;

/**
 * Records the writes, flushes, renames and deletions in a directory, and then recreates the states that a crash after
 * each of them can leave. The test needs {@link RecordFileOperations}.
 *
 * <p>The disk writes a sector of 512 bytes completely or not at all, and a rename is atomic. Nothing else is assumed:
 * sectors, file sizes and directory entries reach the disk in any order until their own file or directory is flushed.
 *
 * <p>A {@link DiskFault} makes one operation fail. A failed write stores half of its sectors. After a failed flush, as on Linux, the
 * file's unflushed sectors remain readable, but no later flush stores them unless they change again.
 *
 * @param <A> describes what the code under test has acknowledged; compared with {@code equals}
 */
public final class FileRecording<A> {
    /** Up to this many unflushed changes, every combination of them is tried. */
    private static final int MAX_EXHAUSTIVE_CHANGES = 5;

    private static final List<FileRecording<?>> ACTIVE = new CopyOnWriteArrayList<>();

    /** A part of a test. */
    public interface Step<T> {
        void run(T argument) throws Exception;
    }

    private record Moment<A>(DiskImage flushed, List<DiskChange> unflushed, A acknowledged) {}

    private final Path root;
    private final DirectoryObserver observer;
    private final List<Moment<A>> moments = new ArrayList<>();
    private final List<DiskChange> unflushed = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private DiskImage flushed = new DiskImage();
    private A acknowledged;
    private DiskFault fault = DiskFault.none();
    private boolean halted;
    private int maxPartialStates = Integer.MAX_VALUE;
    private Predicate<String> isIrrelevant = path -> false;

    private FileRecording(Path root, DirectoryObserver observer, A acknowledged) {
        this.root = root;
        this.observer = observer;
        this.acknowledged = acknowledged;
    }

    /** Other threads wait while the files are first read. Their writes would otherwise be recorded without their flushes. */
    private synchronized void start() throws IOException {
        ACTIVE.add(this);
        flushed = flushed.with(observer.changes());
        addMoment();
    }

    /** Records an operation. The files that exist before it count as flushed. */
    public static <A> FileRecording<A> of(Path root, A acknowledged, Step<FileRecording<A>> operation)
            throws Exception {
        try (DirectoryObserver observer = new DirectoryObserver(Files.createDirectories(root))) {
            FileRecording<A> recording = new FileRecording<>(root, observer, acknowledged);
            try {
                recording.start();
                operation.run(recording);
                recording.observe(null);
            } finally {
                synchronized (recording) {
                    ACTIVE.remove(recording);
                }
            }
            return recording;
        }
    }

    /** @param flushedKey identifies the file that is being flushed, if any */
    static void observe(Path path, @Nullable Object flushedKey) throws IOException {
        for (FileRecording<?> recording : ACTIVE) {
            if (path.startsWith(recording.root)) {
                if (flushedKey == null) {
                    recording.observe(null);
                } else {
                    recording.flush(path, flushedKey);
                }
            }
        }
    }

    /** Returns whether a write is to fail. */
    static boolean failsWrite(Path path) throws IOException {
        for (FileRecording<?> recording : ACTIVE) {
            if (path.startsWith(recording.root) && recording.isWriteFailing(path)) {
                return true;
            }
        }
        return false;
    }

    private synchronized boolean isWriteFailing(Path path) throws IOException {
        if (halted) {
            throw new IOException("the process has halted");
        }
        return fault.strikes("write", path);
    }

    private synchronized void flush(Path path, Object fileKey) throws IOException {
        if (halted) {
            return;
        }
        if (fault.strikes("flush", path)) {
            observe(null);
            unflushed.removeIf(
                    change -> change instanceof DiskChange.Sector && change.inode() == observer.inode(fileKey));
            addMoment();
            throw new IOException("Input/output error");
        }
        observe(fileKey);
    }

    /** Applies the fault to the writes and flushes from now on. */
    public synchronized void inject(DiskFault next) {
        fault = next;
    }

    /** While the code under test counts as halted, it can neither write nor flush, even when the test closes its files. */
    public synchronized void setHalted(boolean now) {
        halted = now;
    }

    /** Restricts the crashes to those after the last recorded change. */
    public FileRecording<A> atTheEnd() {
        moments.subList(0, moments.size() - 1).clear();
        return this;
    }

    private synchronized void observe(@Nullable Object flushedKey) throws IOException {
        if (!ACTIVE.contains(this)) {
            return;
        }
        List<DiskChange> changes = observer.changes();
        if (unflushed.addAll(changes)) {
            changes.forEach(change -> trace.add(change.toString()));
            addMoment();
        }
        if (flushedKey != null) {
            Predicate<DiskChange> isFlushed = change -> change.inode() == observer.inode(flushedKey);
            flushed = flushed.with(unflushed.stream().filter(isFlushed).toList());
            if (unflushed.removeIf(isFlushed)) {
                addMoment();
            }
        }
    }

    private void addMoment() {
        moments.add(new Moment<>(flushed, List.copyOf(unflushed), acknowledged));
    }

    /** Declares what must survive every crash from now on. */
    public synchronized void acknowledge(A promise) {
        try {
            observe(null);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        if (!promise.equals(acknowledged)) {
            acknowledged = promise;
            addMoment();
        }
    }

    /** Fails unless a change such as {@code delete raft-1.log} was recorded, so that a test cannot miss its subject. */
    public FileRecording<A> including(String regex) {
        assertTrue(trace.stream().anyMatch(change -> change.matches(regex)), () -> regex + " is not in " + trace);
        return this;
    }

    /** Checks only one of the states that differ in nothing but the files with these relative paths. */
    public FileRecording<A> disregarding(String regex) {
        isIrrelevant = Pattern.compile(regex).asMatchPredicate();
        return this;
    }

    /** Checks at most this many states of each moment, besides the two that have none and all of its unflushed changes. */
    public FileRecording<A> sampling(int partialStates) {
        maxPartialStates = partialStates;
        return this;
    }

    /** Writes each distinct state to {@code directory}, and runs the check. Returns the number of states. */
    public int forEachCrash(Path directory, Step<A> check) throws IOException {
        Set<List<?>> seen = new HashSet<>();
        for (Moment<A> moment : moments) {
            for (List<DiskChange> kept : combinations(relevantChanges(moment))) {
                Map<String, byte[]> files = moment.flushed().with(kept).files();
                if (seen.add(List.of(fingerprint(files), moment.acknowledged()))) {
                    write(files, directory);
                    try {
                        check.run(moment.acknowledged());
                    } catch (Exception | AssertionError failure) {
                        throw new AssertionError(
                                failure + "\n  acknowledged: " + moment.acknowledged() + "\n  files: " + files.keySet()
                                        + "\n  unflushed: " + moment.unflushed() + "\n  kept: " + kept,
                                failure);
                    }
                }
            }
        }
        return seen.size();
    }

    /** Omits the sectors of disregarded temporary files, whose combinations would all count as one state. */
    private List<DiskChange> relevantChanges(Moment<A> moment) {
        Set<Integer> temporary = new HashSet<>();
        moment.flushed().with(moment.unflushed()).inodes().forEach((path, inode) -> {
            if (path.endsWith(".new") && isIrrelevant.test(path)) {
                temporary.add(inode);
            }
        });
        return moment.unflushed().stream()
                .filter(change -> !temporary.contains(change.inode()))
                .toList();
    }

    /** Of many changes, these are kept: each prefix, each suffix, each one alone, and all but each one. */
    private List<List<DiskChange>> combinations(List<DiskChange> changes) {
        int count = changes.size();
        List<IntPredicate> choices = new ArrayList<>();
        if (count <= MAX_EXHAUSTIVE_CHANGES) {
            IntStream.range(0, 1 << count).forEach(bits -> choices.add(i -> (bits >> i & 1) == 1));
        } else {
            IntStream.range(0, count)
                    .forEach(at -> choices.addAll(List.of(i -> i < at, i -> i >= at, i -> i == at, i -> i != at)));
        }
        if (choices.size() - 2 > maxPartialStates) {
            Collections.shuffle(choices, new Random(count));
            choices.subList(maxPartialStates, choices.size()).clear();
            choices.addAll(List.of(i -> false, i -> true));
        }
        return choices.stream()
                .map(keeps -> IntStream.range(0, count)
                        .filter(keeps)
                        .mapToObj(changes::get)
                        .toList())
                .toList();
    }

    private ByteBuffer fingerprint(Map<String, byte[]> files) {
        MessageDigest digest = Digests.sha256();
        files.forEach((path, content) -> {
            if (!isIrrelevant.test(path)) {
                digest.update((path + " " + content.length).getBytes(StandardCharsets.UTF_8));
                digest.update(content);
            }
        });
        return ByteBuffer.wrap(digest.digest());
    }

    private static void write(Map<String, byte[]> files, Path directory) throws IOException {
        try (Stream<Path> old = Files.walk(Files.createDirectories(directory))) {
            for (Path path : old.skip(1).sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            if (file.getKey().endsWith("/")) {
                Files.createDirectory(directory.resolve(file.getKey()));
            } else {
                Files.write(directory.resolve(file.getKey()), file.getValue());
            }
        }
    }
}
