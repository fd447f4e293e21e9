package org.trestle.testing.crash;

import org.jspecify.annotations.Nullable;

/** The smallest change that a power failure keeps or loses as a whole. Files and directories are numbered like inodes. */
sealed interface DiskChange {
    int SECTOR_BYTES = 512;

    /** Returns the file or directory whose flush makes this change durable. */
    int inode();

    /** A directory entry. */
    record Name(int directory, String name) {
        @Override
        public String toString() {
            return name;
        }
    }

    record Sector(int inode, Name file, int offset, byte[] content) implements DiskChange {
        @Override
        public String toString() {
            return "write " + file + "@" + offset;
        }
    }

    record Resize(int inode, Name file, int bytes) implements DiskChange {
        @Override
        public String toString() {
            return "resize " + file + " to " + bytes;
        }
    }

    /** The creation of a file or directory, or its renaming if it has a former name. */
    record Link(@Nullable Name former, Name name, int target, boolean isDirectory) implements DiskChange {
        @Override
        public int inode() {
            return name.directory();
        }

        @Override
        public String toString() {
            return former == null ? "create " + name : "rename " + former + " to " + name;
        }
    }

    record Unlink(Name name) implements DiskChange {
        @Override
        public int inode() {
            return name.directory();
        }

        @Override
        public String toString() {
            return "delete " + name;
        }
    }
}
