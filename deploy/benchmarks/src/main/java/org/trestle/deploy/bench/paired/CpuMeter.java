package org.trestle.deploy.bench.paired;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Reads the scheduler's exact CPU time of the threads of some processes. */
final class CpuMeter {
    private final List<Long> processes;
    private final boolean omitsCompilers;
    private final Map<Path, Long> lastNanos = new HashMap<>();
    private final Set<Path> compilers = new HashSet<>();

    private CpuMeter(List<Long> processes, boolean omitsCompilers) {
        this.processes = processes;
        this.omitsCompilers = omitsCompilers;
    }

    static CpuMeter ofAllThreads(List<Long> processes) {
        return new CpuMeter(processes, false);
    }

    static CpuMeter withoutCompilers(List<Long> processes) {
        return new CpuMeter(processes, true);
    }

    /** Returns the nanoseconds since the previous call. They omit threads that have ended meanwhile. */
    long lap() throws IOException {
        long nanos = 0;
        for (long process : processes) {
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + process + "/task"))) {
                for (Path thread : threads) {
                    nanos += lap(thread);
                }
            }
        }
        return nanos;
    }

    private long lap(Path thread) throws IOException {
        try {
            if (omitsCompilers
                    && !lastNanos.containsKey(thread)
                    && Files.readString(thread.resolve("comm")).contains("CompilerThre")) {
                compilers.add(thread);
            }
            long now =
                    Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", 2)[0]);
            long before = Objects.requireNonNullElse(lastNanos.put(thread, now), 0L);
            return compilers.contains(thread) ? 0 : now - before;
        } catch (IOException failed) {
            if (Files.exists(thread)) {
                throw failed;
            }
            return 0;
        }
    }
}
