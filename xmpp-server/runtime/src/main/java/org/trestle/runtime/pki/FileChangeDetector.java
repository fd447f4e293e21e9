package org.trestle.runtime.pki;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects changes to files by their modification time and size. A change is reported only after the files have been
 * stable between two polls, so that a writer can finish updating all of them. The initial state counts as a change,
 * because the files may have changed before the first poll. Not thread-safe; calls may block.
 */
public final class FileChangeDetector {
    /** The usual interval between polls. A poll takes a few microseconds. */
    public static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    private final Supplier<Collection<Path>> files;
    private Map<Path, Stamp> known = Map.of();
    private Map<Path, Stamp> last = Map.of();

    /** The attributes that change when a file's content or readability changes. */
    private record Stamp(
            FileTime modified, long size, @Nullable Object key, boolean readable) {}

    /** @param files supplies the files that are currently watched */
    public FileChangeDetector(Supplier<Collection<Path>> files) {
        this.files = files;
    }

    /** Returns whether the files have changed since this method last returned true. */
    public boolean changed() {
        Map<Path, Stamp> before = last;
        last = stamps();
        if (last.equals(known) || !last.equals(before)) {
            return false;
        }
        known = last;
        return true;
    }

    private Map<Path, Stamp> stamps() {
        Map<Path, Stamp> stamps = new HashMap<>();
        for (Path file : files.get()) {
            try {
                BasicFileAttributes now = Files.readAttributes(file, BasicFileAttributes.class);
                stamps.put(file, new Stamp(now.lastModifiedTime(), now.size(), now.fileKey(), Files.isReadable(file)));
            } catch (IOException failure) {
                // A missing file is omitted from the result, which also counts as a change.
            }
        }
        return stamps;
    }
}
