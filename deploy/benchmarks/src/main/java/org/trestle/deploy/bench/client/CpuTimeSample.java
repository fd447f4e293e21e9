package org.trestle.deploy.bench.client;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.ResourceUsage;

/**
 * The clock and the CPU times of the server and the load generator, or the difference between two such readings.
 *
 * @param compilerMicros the part of the server's time that Java's JIT compilers used
 */
public record CpuTimeSample(long clockMicros, long serverMicros, long compilerMicros, long generatorMicros) {

    public static CpuTimeSample take(List<Long> serverProcesses) throws IOException {
        return new CpuTimeSample(
                System.nanoTime() / 1000,
                ResourceUsage.of(serverProcesses).cpuMicros(),
                ResourceUsage.threadMicros(serverProcesses, "CompilerThre"),
                ResourceUsage.of(List.of(ProcessHandle.current().pid())).cpuMicros());
    }

    public CpuTimeSample since(CpuTimeSample earlier) {
        return new CpuTimeSample(
                clockMicros - earlier.clockMicros,
                serverMicros - earlier.serverMicros,
                compilerMicros - earlier.compilerMicros,
                generatorMicros - earlier.generatorMicros);
    }

    public double seconds() {
        return clockMicros / 1e6;
    }

    /** Describes a difference, such as "server 1.10 cores (JIT 4 %), generator 0.30". */
    public String describe() {
        long compilerPercent = Math.round(100.0 * compilerMicros / Math.max(1, serverMicros));
        return String.format(
                Locale.ROOT,
                "server %.2f cores%s, generator %.2f",
                (double) serverMicros / clockMicros,
                compilerPercent > 0 ? " (JIT " + compilerPercent + " %)" : "",
                (double) generatorMicros / clockMicros);
    }
}
