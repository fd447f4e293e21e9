package org.trestle.deploy.bench;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The resource usage of processes, as reported in {@code /proc}.
 *
 * @param cpuMicros the user and system CPU time so far, with a resolution of 10 ms
 * @param memoryBytes the current resident memory
 */
public record ResourceUsage(long cpuMicros, long memoryBytes) {
    private static final long TICK_MICROS = 10_000;
    private static final long PAGE = 4096;
    private static final int USER_TIME = 11;
    private static final int SYSTEM_TIME = 12;
    private static final int RESIDENT = 21;
    private static final Pattern VOLUNTARY_SWITCHES = Pattern.compile("\nvoluntary_ctxt_switches:\\s*(\\d+)");

    /** Returns the total usage of the given processes. */
    public static ResourceUsage of(List<Long> processes) throws IOException {
        long cpu = 0;
        long memory = 0;
        for (long process : processes) {
            String[] fields = fields(Files.readString(Path.of("/proc/" + process + "/stat")));
            cpu += micros(fields);
            memory += Long.parseLong(fields[RESIDENT]) * PAGE;
        }
        return new ResourceUsage(cpu, memory);
    }

    /**
     * Returns the CPU time of the live threads that have {@code name} within the first 15 characters of their names.
     */
    public static long threadMicros(List<Long> processes, String name) throws IOException {
        long cpu = 0;
        for (long process : processes) {
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + process + "/task"))) {
                for (Path thread : threads) {
                    cpu += threadMicros(thread, name);
                }
            }
        }
        return cpu;
    }

    /** Returns how often the live threads have waited, and so have had to be woken. */
    public static long wakeUps(List<Long> processes) throws IOException {
        long count = 0;
        for (long process : processes) {
            try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/" + process + "/task"))) {
                for (Path thread : threads) {
                    count += wakeUps(thread);
                }
            }
        }
        return count;
    }

    private static long wakeUps(Path thread) {
        try {
            Matcher switches = VOLUNTARY_SWITCHES.matcher(Files.readString(thread.resolve("status")));
            return switches.find() ? Long.parseLong(switches.group(1)) : 0;
        } catch (IOException ended) {
            return 0;
        }
    }

    private static long threadMicros(Path thread, String name) {
        try {
            String stat = Files.readString(thread.resolve("stat"));
            return stat.contains(name) ? micros(fields(stat)) : 0;
        } catch (IOException ended) {
            return 0;
        }
    }

    /**
     * Splits a {@code /proc} stat line into fields, starting with the third. The second field is the program name in
     * parentheses, which may contain spaces or any other character.
     */
    private static String[] fields(String stat) {
        return stat.substring(stat.lastIndexOf(')') + 2).split(" ");
    }

    private static long micros(String[] fields) {
        return (Long.parseLong(fields[USER_TIME]) + Long.parseLong(fields[SYSTEM_TIME])) * TICK_MICROS;
    }
}
