package org.trestle.runtime.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.DurableFiles;

/**
 * Turns a stopped node into a new one without erasing anything. The data moves into a subdirectory, because the data
 * directory may be a mount point, which cannot be renamed.
 */
public final class DataDirectoryReset {
    private static final String PREFIX = "set-aside-";
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** Configuration files stay, and so does the state of a call bridge or connector that shares the directory. */
    private static final Pattern KEPT = Pattern.compile("lock|lost\\+found|.*\\.conf|nodes-.*|" + PREFIX + ".*");

    private DataDirectoryReset() {}

    /** Returns the directory that now has the data, or null if there was none. Fails if the node is running. */
    public static @Nullable Path setAside(Path data, Instant now) throws StartException, IOException {
        if (!Files.isDirectory(data)) {
            throw new StartException(
                    "there is no data directory " + data + "; name it with --node DIR or --config FILE");
        }
        try (DataDirectoryLock lock = DataDirectoryLock.acquire(data)) {
            List<Path> entries = movableEntries(lock.path());
            if (entries.isEmpty()) {
                return null;
            }
            Path aside = Files.createDirectory(data.resolve(PREFIX + TIME.format(now)));
            DurableFiles.force(data);
            for (Path entry : entries) {
                DurableFiles.rename(entry, aside.resolve(entry.getFileName()));
            }
            DurableFiles.force(data);
            return aside;
        }
    }

    /** Lists the node's identity last, so that an interruption leaves no new node with the files of the old one. */
    private static List<Path> movableEntries(Path data) throws StartException, IOException {
        List<Path> entries;
        try (Stream<Path> all = Files.list(data)) {
            entries = all.filter(entry ->
                            !KEPT.matcher(entry.getFileName().toString()).matches())
                    .sorted(Comparator.comparing(entry -> entry.endsWith("cluster")))
                    .toList();
        }
        for (Path entry : entries) {
            if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)
                    && !Files.getFileStore(entry).equals(Files.getFileStore(data))) {
                throw new StartException(entry
                        + " is a volume of its own, so it cannot be moved; unmount it first. Nothing was changed");
            }
        }
        return entries;
    }
}
