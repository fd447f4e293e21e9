package org.trestle.operations.diagnostics.doctor;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;

/**
 * The host resources that a node depends on.
 *
 * @param free the usable bytes on the disk of the data directory, or -1 if unknown
 * @param open the file descriptors in use, or -1 if unknown
 * @param maxDescriptors the file descriptor limit
 */
public record HostResources(Path data, long free, long open, long maxDescriptors) {
    /** With less free space than this, a node stops to protect its log. */
    private static final long MIN_FREE_BYTES = 64L << 20;

    private static final long WARNING_FREE_BYTES = 512L << 20;
    private static final int WARNING_DESCRIPTOR_PERCENT = 90;
    private static final int PERCENT = 100;

    /** Reads the current values for this process and its disk. */
    public static HostResources now(Path data) {
        boolean known =
                ManagementFactory.getOperatingSystemMXBean() instanceof com.sun.management.UnixOperatingSystemMXBean;
        if (!known) {
            return new HostResources(data, free(data), -1, -1);
        }
        var unix = (com.sun.management.UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        long maxDescriptors = unix.getMaxFileDescriptorCount();
        long open;
        try {
            open = unix.getOpenFileDescriptorCount();
        } catch (InternalError noneLeft) {
            // Counting descriptors needs a descriptor itself, so this error means that all are in use.
            open = maxDescriptors;
        }
        return new HostResources(data, free(data), open, maxDescriptors);
    }

    /**
     * Measures only the free disk space. It is for callers outside the node's process, which cannot count the node's
     * file descriptors.
     */
    public static HostResources disk(Path data) {
        return new HostResources(data, free(data), -1, -1);
    }

    private static long free(Path data) {
        Path there = data;
        while (!Files.exists(there) && there.getParent() != null) {
            there = there.getParent();
        }
        try {
            return Files.getFileStore(there).getUsableSpace();
        } catch (IOException unknown) {
            return -1;
        }
    }

    public List<DiagnosticFinding> findings() {
        return Stream.of(disk(), descriptors()).filter(Objects::nonNull).toList();
    }

    /** Returns a finding if the data directory's disk is full or nearly full, and otherwise null. */
    public @Nullable DiagnosticFinding disk() {
        if (free < 0 || free >= WARNING_FREE_BYTES) {
            return null;
        }
        boolean full = free < MIN_FREE_BYTES;
        return new DiagnosticFinding(
                Layer.MACHINE,
                full ? EnumSet.allOf(HealthCheckCategory.class) : EnumSet.noneOf(HealthCheckCategory.class),
                "the disk of " + data + " is " + (full ? "full" : "nearly full") + ": " + (free >> 20)
                        + " MiB are free, and a node stops below " + (MIN_FREE_BYTES >> 20),
                "free some space on it: \"df -h " + data + "\" names the disk");
    }

    /** Returns a finding if the process is close to its file descriptor limit, and otherwise null. */
    public @Nullable DiagnosticFinding descriptors() {
        if (open < 0 || open * PERCENT <= maxDescriptors * WARNING_DESCRIPTOR_PERCENT) {
            return null;
        }
        return new DiagnosticFinding(
                Layer.MACHINE,
                EnumSet.allOf(HealthCheckCategory.class),
                "this node has " + open + " of " + maxDescriptors
                        + " file descriptors in use, and cannot accept connections when they run out",
                "raise the limit (\"ulimit -n 65536\" before the start, or LimitNOFILE=65536 in the "
                        + "systemd unit) and restart the node");
    }
}
