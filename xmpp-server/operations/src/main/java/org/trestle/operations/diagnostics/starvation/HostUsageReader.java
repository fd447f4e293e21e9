package org.trestle.operations.diagnostics.starvation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the counters of Linux in {@code /proc}, and in either version of the cgroup file system. It blocks, and is not thread-safe. */
final class HostUsageReader {
    private static final Pattern UNIFIED_GROUP = Pattern.compile("(?m)^0::/(.*)");
    private static final Pattern LEGACY_CPU_GROUP = Pattern.compile("(?m)^\\d+:(?:cpuacct,)?cpu(?:,cpuacct)?:/(.*)");
    private static final double NANOS_PER_SECOND = 1e9;
    private static final double MICROS_PER_SECOND = 1e6;
    private static final double TICKS_PER_SECOND = 100;
    private static final double BYTES_PER_KIB = 1024;

    /** The columns user, nice, system, irq and softirq of {@code /proc/stat}. */
    private static final int[] BUSY_COLUMNS = {0, 1, 2, 5, 6};

    private static final int STEAL_COLUMN = 7;

    private final Path proc;
    private final Path cgroups;
    private Map<Counter, Double> previous = Map.of();
    private Map<Counter, Double> current = Map.of();
    private long previousNanos;

    private record Counter(Path file, String label, int column) {}

    /** @param root the root of the file system */
    HostUsageReader(Path root) {
        proc = root.resolve("proc");
        cgroups = root.resolve("sys/fs/cgroup");
    }

    /** Returns the usage since the previous call. The first call knows nothing yet. */
    HostUsage read(long nanos, int processors) {
        double seconds = (nanos - previousNanos) / NANOS_PER_SECOND;
        previousNanos = nanos;
        previous = current;
        current = new HashMap<>();

        double runningNanos = 0;
        double waitingNanos = 0;
        Path threads = proc.resolve("self/task");
        for (String thread : Objects.requireNonNullElse(threads.toFile().list(), new String[0])) {
            CounterFile times = new CounterFile(threads.resolve(thread + "/schedstat"));
            runningNanos += zeroIfUnknown(times.increase("", 0));
            waitingNanos += zeroIfUnknown(times.increase("", 1));
        }
        CounterFile host = new CounterFile(proc.resolve("stat"));
        double busyTicks = 0;
        for (int column : BUSY_COLUMNS) {
            busyTicks += host.increase("cpu ", column);
        }
        String membership = textOrEmpty(proc.resolve("self/cgroup"));
        Path hybrid = cgroups.resolve("unified");
        List<Path> unified = ancestry(Files.exists(hybrid) ? hybrid : cgroups, UNIFIED_GROUP.matcher(membership));
        List<Path> legacy = ancestry(cgroups.resolve("cpu"), LEGACY_CPU_GROUP.matcher(membership));
        return new HostUsage(
                processors,
                runningNanos / NANOS_PER_SECOND / seconds,
                waitingNanos / NANOS_PER_SECOND / seconds,
                busyTicks / TICKS_PER_SECOND / seconds,
                host.increase("cpu ", STEAL_COLUMN) / TICKS_PER_SECOND / seconds,
                throttledShare(legacy.isEmpty() ? unified : legacy),
                stalledSeconds(unified, "memory") / seconds,
                stalledSeconds(unified, "io") / seconds,
                ownDiskShare());
    }

    /** Returns the directories of this process's cgroup and its ancestors. In a container, only the last one may exist. */
    private static List<Path> ancestry(Path mount, Matcher membership) {
        List<Path> groups = new ArrayList<>();
        Path group = membership.find() ? mount.resolve(membership.group(1)).normalize() : null;
        for (; group != null && group.startsWith(mount); group = group.getParent()) {
            groups.add(group);
        }
        return groups;
    }

    /** The limit may be that of an ancestor, such as a slice or a pod. */
    private double throttledShare(List<Path> groups) {
        double highest = 0;
        for (Path group : groups) {
            CounterFile periods = new CounterFile(group.resolve("cpu.stat"));
            highest = Math.max(
                    highest, zeroIfUnknown(periods.increase("nr_throttled ", 0) / periods.increase("nr_periods ", 0)));
        }
        return highest;
    }

    /** Prefers the cgroup's pressure, because that of the machine also rises while only other programs wait. */
    private double stalledSeconds(List<Path> groups, String resource) {
        Path file = groups.stream()
                .map(group -> group.resolve(resource + ".pressure"))
                .filter(Files::exists)
                .findFirst()
                .orElse(proc.resolve("pressure/" + resource));
        return new CounterFile(file).increase("total=", 0) / MICROS_PER_SECOND;
    }

    private double ownDiskShare() {
        CounterFile own = new CounterFile(proc.resolve("self/io"));
        CounterFile host = new CounterFile(proc.resolve("vmstat"));
        return (own.increase("read_bytes:", 0) + own.increase("write_bytes:", 0))
                / (BYTES_PER_KIB * (host.increase("pgpgin ", 0) + host.increase("pgpgout ", 0)));
    }

    private static double zeroIfUnknown(double value) {
        return Double.isFinite(value) ? value : 0;
    }

    /** A file is missing if its thread has ended, or if the kernel or a sandbox does not offer it. */
    private static String textOrEmpty(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException unavailable) {
            return "";
        }
    }

    private final class CounterFile {
        private final Path file;
        private final String text;

        CounterFile(Path file) {
            this.file = file;
            text = textOrEmpty(file);
        }

        /** Returns how much a number after the label's first occurrence has grown since the previous sample, or NaN. */
        double increase(String label, int column) {
            Counter counter = new Counter(file, label, column);
            double value = value(label, column);
            current.put(counter, value);
            return Math.max(0, value - previous.getOrDefault(counter, Double.NaN));
        }

        private double value(String label, int column) {
            int start = text.indexOf(label);
            int end = text.indexOf('\n', start);
            if (start < 0 || end < 0) {
                return Double.NaN;
            }
            String[] columns =
                    text.substring(start + label.length(), end).strip().split(" ", -1);
            try {
                return column < columns.length ? (double) Long.parseLong(columns[column]) : Double.NaN;
            } catch (NumberFormatException unknownFormat) {
                return Double.NaN;
            }
        }
    }
}
