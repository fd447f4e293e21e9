package org.trestle.testing.crash;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The files that a disk holds after a sequence of changes. Immutable. */
final class DiskImage {
    private final Map<DiskChange.Name, DiskChange.Link> links = new HashMap<>();
    private final Map<Integer, byte[]> contents = new HashMap<>();
    private final Map<Integer, Integer> sizes = new HashMap<>();

    DiskImage with(List<DiskChange> changes) {
        DiskImage next = new DiskImage();
        next.links.putAll(links);
        next.contents.putAll(contents);
        next.sizes.putAll(sizes);
        changes.forEach(next::apply);
        return next;
    }

    private void apply(DiskChange change) {
        byte[] before = contents.getOrDefault(change.inode(), new byte[0]);
        if (change instanceof DiskChange.Sector sector) {
            byte[] after = Arrays.copyOf(before, Math.max(before.length, sector.offset() + sector.content().length));
            System.arraycopy(sector.content(), 0, after, sector.offset(), sector.content().length);
            contents.put(change.inode(), after);
        } else if (change instanceof DiskChange.Resize resize) {
            contents.put(change.inode(), Arrays.copyOf(before, resize.bytes()));
            sizes.put(change.inode(), resize.bytes());
        } else if (change instanceof DiskChange.Link link) {
            links.remove(link.former());
            links.put(link.name(), link);
        } else if (change instanceof DiskChange.Unlink unlink) {
            links.remove(unlink.name());
        }
    }

    /** Returns the contents by relative path. The path of a directory ends with a slash. */
    SortedMap<String, byte[]> files() {
        SortedMap<String, byte[]> files = new TreeMap<>();
        inodes().forEach((path, inode) -> files.put(
                path, Arrays.copyOf(contents.getOrDefault(inode, new byte[0]), sizes.getOrDefault(inode, 0))));
        return files;
    }

    /** Returns the inodes by the same paths as {@link #files}. */
    Map<String, Integer> inodes() {
        Map<String, Integer> inodes = new HashMap<>();
        collect(DirectoryObserver.ROOT, "", inodes);
        return inodes;
    }

    private void collect(int directory, String prefix, Map<String, Integer> inodes) {
        for (DiskChange.Link link : links.values()) {
            if (link.inode() == directory) {
                String path = prefix + link.name() + (link.isDirectory() ? "/" : "");
                inodes.put(path, link.target());
                if (link.isDirectory()) {
                    collect(link.target(), path, inodes);
                }
            }
        }
    }
}
