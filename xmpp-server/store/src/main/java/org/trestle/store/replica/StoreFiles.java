package org.trestle.store.replica;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.store.sqlite.SqliteEngine;

/**
 * The directory that holds the store's SQLite files. Each cluster has its own sequence of store operations, identified
 * by a {@linkplain LatestStoreWritePosition#history history ID}, and each file is named after that ID. A node that joins
 * another cluster therefore starts a new file, and finds its previous file again if the join is rolled back.
 */
final class StoreFiles {
    /** How long the SQLite file from a cluster to which this node no longer belongs is kept after its last change. */
    static final Duration FORMER_FILE_RETENTION = Duration.ofDays(7);

    private static final String DATABASE = ".db";
    private static final String ROLLBACK_JOURNAL = "-journal";
    private static final String DAMAGED = ".damaged";
    private static final String PREVIOUS = ".previous";
    private static final String FORK = ".fork";
    private static final String SUPERSEDED = ".superseded";

    /** While this file exists, the next SQLite file to be opened belongs to a history that the cluster may not share. */
    private static final String SUPERSEDE_MARKER = "supersede";

    /** The suffixes of a database's rollback journal, and of the write-ahead log that earlier releases used. */
    private static final List<String> JOURNALS = List.of(ROLLBACK_JOURNAL, "-wal");

    /**
     * The suffixes of the files of an SQLite database, in the order in which they are moved or deleted. The journals
     * come first, so that they never outlive their database.
     */
    private static final List<String> PARTS =
            Stream.concat(JOURNALS.stream(), Stream.of("")).toList();

    private final @Nullable Path directory;

    /** @param directory null for a store in memory */
    StoreFiles(@Nullable Path directory) {
        this.directory = directory;
    }

    SqliteEngine open(LatestStoreWritePosition head) throws IOException, SQLException {
        if (directory == null) {
            return SqliteEngine.open(null, head.seed());
        }
        create(directory);
        Path file = file(directory, head.history(), DATABASE);
        if (Files.exists(directory.resolve(SUPERSEDE_MARKER))) {
            supersede(directory, head.history());
        }
        Path fork = file(directory, head.history(), FORK);
        if (!Files.exists(fork)) {
            return openDurably(file, head);
        }
        String[] fields = Files.readString(fork).trim().split(" ", -1);
        if (!Files.exists(file)) {
            move(file(directory, Long.parseLong(fields[0]), DATABASE), file);
        }
        SqliteEngine engine = openDurably(file, head);
        try {
            engine.skipTo(Long.parseLong(fields[1]));
            engine.startAfter(Long.parseLong(fields[2]));
            engine.commit();
            DurableFiles.delete(fork);
            return engine;
        } catch (IOException | SQLException failure) {
            engine.close();
            throw failure;
        }
    }

    /**
     * SQLite ignores a failed flush of the directory, after which a power failure could lose a journal that is needed. It also commits by
     * emptying the journal. If the previous process has not flushed that, a power failure would roll back a commit that this one sees.
     */
    private static SqliteEngine openDurably(Path file, LatestStoreWritePosition head) throws IOException, SQLException {
        SqliteEngine engine = SqliteEngine.open(ownerOnly(file), head.seed());
        try {
            DurableFiles.force(ownerOnly(Path.of(file + ROLLBACK_JOURNAL)));
            DurableFiles.force(file.toAbsolutePath().resolveSibling(""));
            return engine;
        } catch (IOException failure) {
            engine.close();
            throw failure;
        }
    }

    /**
     * Writes a marker file that lets this node keep its stored data when it leaves its cluster. When the store is first
     * opened after the departure, the marker causes the existing SQLite file to be renamed and reused.
     *
     * @param current the position in the old cluster's sequence of operations
     * @param next the position in the new sequence that this node starts
     */
    void noteFork(LatestStoreWritePosition current, LatestStoreWritePosition next) throws IOException {
        if (directory != null) {
            create(directory);
            String fields = current.history() + " " + current.sequence() + " " + next.sequence() + "\n";
            DurableFiles.write(file(directory, next.history(), FORK), fields.getBytes(StandardCharsets.US_ASCII));
        }
    }

    /** Makes the next {@link #open} begin with an empty file. The old one is kept like that of a former cluster. */
    void noteSuperseded() throws IOException {
        if (directory != null && Files.isDirectory(directory)) {
            DurableFiles.write(directory.resolve(SUPERSEDE_MARKER), new byte[0]);
        }
    }

    /** Also renames the files that were set aside, because the node could otherwise return to them or salvage them. */
    private void supersede(Path directory, long history) throws IOException {
        List<Path> files = new ArrayList<>(List.of(file(directory, history, DATABASE)));
        files.addAll(setAsideFiles(history));
        for (Path file : files) {
            String suffix = SUPERSEDED;
            for (int number = 2; existing(history, suffix) != null; number++) {
                suffix = SUPERSEDED + "-" + number;
            }
            if (Files.exists(file)) {
                // The retention starts now, with the time of the marker.
                Files.setLastModifiedTime(file, Files.getLastModifiedTime(directory.resolve(SUPERSEDE_MARKER)));
                move(file, file(directory, history, suffix));
            }
        }
        DurableFiles.delete(directory.resolve(SUPERSEDE_MARKER));
    }

    /** Deletes the SQLite file with this history ID, including its journal. The file must be closed. */
    void delete(long history) throws IOException {
        if (directory != null) {
            for (String part : PARTS) {
                DurableFiles.delete(file(directory, history, DATABASE + part));
            }
        }
    }

    /**
     * Renames the SQLite file, which must be closed, so that it is kept until its replacement has been verified. It never
     * overwrites a file that was set aside earlier.
     *
     * @param intact whether the node may return to the file
     */
    void setAside(long history, boolean intact) throws IOException {
        if (directory != null) {
            String suffix = intact ? PREVIOUS : DAMAGED;
            for (int number = 2; existing(history, suffix) != null; number++) {
                suffix = DAMAGED + "-" + number;
            }
            move(file(directory, history, DATABASE), file(directory, history, suffix));
        }
    }

    /** Returns the files that are kept until their replacement has been verified. */
    List<Path> setAsideFiles(long history) throws IOException {
        if (directory == null || !Files.isDirectory(directory)) {
            return List.of();
        }
        String names = HexFormat.of().toHexDigits(history) + "\\.(previous|damaged(-\\d+)?)";
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().matches(names))
                    .sorted()
                    .toList();
        }
    }

    /** Returns the SQLite file with this history ID, or null if there is none. */
    @Nullable
    Path currentFile(long history) {
        return existing(history, DATABASE);
    }

    /** Returns the file that was set aside while it was intact, or null if there is none. */
    @Nullable
    Path previousFile(long history) {
        return existing(history, PREVIOUS);
    }

    private @Nullable Path existing(long history, String suffix) {
        Path file = directory == null ? null : file(directory, history, suffix);
        return file != null && Files.exists(file) ? file : null;
    }

    /** Replaces the SQLite file with the {@linkplain #previousFile previous one}. Both must be closed. */
    void reinstatePrevious(long history) throws IOException {
        if (directory != null) {
            for (String journal : JOURNALS) {
                DurableFiles.delete(file(directory, history, DATABASE + journal));
            }
            move(file(directory, history, PREVIOUS), file(directory, history, DATABASE));
        }
    }

    /** Deletes all files that were set aside. */
    void deleteSetAside(long history) throws IOException {
        deleteObsolete(history, Instant.EPOCH);
    }

    /**
     * Deletes the files that were set aside. Also deletes the files from former clusters once they have been
     * unchanged for {@link #FORMER_FILE_RETENTION}.
     */
    void deleteObsolete(long history, Instant now) throws IOException {
        if (directory == null) {
            return;
        }
        String current = file(directory, history, "").toString();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                boolean inUse =
                        file.toString().startsWith(current) && !file.toString().startsWith(current + SUPERSEDED);
                boolean obsolete = inUse
                        ? file.toString().startsWith(current + DAMAGED)
                                || file.toString().startsWith(current + PREVIOUS)
                        : file.getFileName()
                                        .toString()
                                        .matches(
                                                "[0-9a-f]{16}\\.(db|(damaged|superseded)(-\\d+)?|previous|fork)(-journal|-wal)?")
                                && Files.getLastModifiedTime(file)
                                        .toInstant()
                                        .isBefore(now.minus(FORMER_FILE_RETENTION));
                if (obsolete) {
                    Files.delete(file);
                }
            }
        }
    }

    boolean isOnDisk() {
        return directory != null;
    }

    /** Returns the free space of the store's file system in bytes. */
    long freeBytes() {
        if (directory == null) {
            return Long.MAX_VALUE;
        }
        Path existing = Files.isDirectory(directory)
                ? directory
                : directory.toAbsolutePath().resolveSibling("");
        return existing.toFile().getUsableSpace();
    }

    private static void create(Path directory) throws IOException {
        DurableFiles.createDirectories(
                directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    /**
     * Creates the file, readable only by its owner, if it does not exist. SQLite gives its journal the same
     * permissions.
     */
    private static Path ownerOnly(Path file) throws IOException {
        if (!Files.exists(file)) {
            Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            DurableFiles.force(file.toAbsolutePath().resolveSibling(""));
        }
        return file;
    }

    private static void move(Path from, Path to) throws IOException {
        for (String part : PARTS) {
            if (Files.exists(Path.of(from + part))) {
                DurableFiles.rename(Path.of(from + part), Path.of(to + part));
            }
        }
    }

    private static Path file(Path directory, long history, String suffix) {
        return directory.resolve(HexFormat.of().toHexDigits(history) + suffix);
    }
}
