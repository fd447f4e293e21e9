package org.trestle.testing.crash;

import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.trestle.testing.crash.DiskChange.Name;

/** Finds the changes of a directory tree by comparing it with its previous state, so that no way of writing escapes it. */
final class DirectoryObserver implements AutoCloseable {
    static final int ROOT = 0;

    /** A file or directory. It is kept open, so that the kernel does not reuse its key. */
    private static final class Inode {
        final int number;
        final FileChannel channel;
        final boolean isDirectory;
        byte[] content = {};

        Inode(int number, FileChannel channel, boolean isDirectory) {
            this.number = number;
            this.channel = channel;
            this.isDirectory = isDirectory;
        }
    }

    private final Path root;
    private final Map<Object, Inode> inodes = new HashMap<>();
    private Map<Inode, Name> names = Map.of();

    DirectoryObserver(Path root) {
        this.root = root;
    }

    static Object fileKey(Path path) throws IOException {
        return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    }

    /** Returns the number of a file that has been seen, or -1. */
    int inode(Object fileKey) {
        Inode known = inodes.get(fileKey);
        return known == null ? -1 : known.number;
    }

    /** Returns the changes since the last call. */
    List<DiskChange> changes() throws IOException {
        Map<Inode, Name> now = stableListing();
        List<DiskChange> changes = new ArrayList<>();
        names.forEach((inode, name) -> {
            boolean replacedByRename = now.entrySet().stream()
                    .anyMatch(other -> other.getValue().equals(name) && names.containsKey(other.getKey()));
            if (!now.containsKey(inode) && !replacedByRename) {
                changes.add(0, new DiskChange.Unlink(name));
            }
        });
        for (Inode inode : now.keySet()) {
            Name name = now.get(inode);
            if (!name.equals(names.get(inode))) {
                changes.add(new DiskChange.Link(names.get(inode), name, inode.number, inode.isDirectory));
            }
            if (!inode.isDirectory) {
                compareContent(inode, name, changes);
            }
        }
        names = now;
        return changes;
    }

    private static void compareContent(Inode inode, Name name, List<DiskChange> changes) throws IOException {
        byte[] now = Channels.newInputStream(inode.channel.position(0)).readAllBytes();
        byte[] before = Arrays.copyOf(inode.content, now.length);
        for (int from = 0; from < now.length; from += DiskChange.SECTOR_BYTES) {
            int to = Math.min(from + DiskChange.SECTOR_BYTES, now.length);
            if (!Arrays.equals(now, from, to, before, from, to)) {
                changes.add(new DiskChange.Sector(inode.number, name, from, Arrays.copyOfRange(now, from, to)));
            }
        }
        if (now.length != inode.content.length) {
            changes.add(new DiskChange.Resize(inode.number, name, now.length));
        }
        inode.content = now;
    }

    /** Lists the tree until two listings agree, because another thread may be renaming or deleting files. */
    private Map<Inode, Name> stableListing() throws IOException {
        Inode top = open(root);
        Map<Inode, Name> previous = names;
        while (true) {
            Map<Inode, Name> listing = new LinkedHashMap<>();
            try {
                list(root, top, listing);
            } catch (NoSuchFileException moved) {
                continue;
            }
            if (listing.equals(previous)) {
                return listing;
            }
            previous = listing;
        }
    }

    private void list(Path path, Inode directory, Map<Inode, Name> listing) throws IOException {
        try (Stream<Path> children = Files.list(path)) {
            for (Path child : children.sorted().toList()) {
                Inode inode = open(child);
                listing.put(
                        inode, new Name(directory.number, child.getFileName().toString()));
                if (inode.isDirectory) {
                    list(child, inode, listing);
                }
            }
        }
    }

    private Inode open(Path path) throws IOException {
        BasicFileAttributes file = Files.readAttributes(path, BasicFileAttributes.class);
        if (!inodes.containsKey(file.fileKey())) {
            inodes.put(file.fileKey(), new Inode(inodes.size(), FileChannel.open(path), file.isDirectory()));
        }
        return inodes.get(file.fileKey());
    }

    @Override
    public void close() throws IOException {
        for (Inode inode : inodes.values()) {
            inode.channel.close();
        }
    }
}
