package org.trestle.deploy.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;

/** Describes the benchmark host for the results page. */
public final class HostDescription {

    private HostDescription() {}

    /** Returns a description such as "2 cores of AMD EPYC 7763, Linux 6.18". */
    public static String describe() throws IOException {
        List<String> lines = Files.readAllLines(Path.of("/proc/cpuinfo"));
        String model = lines.stream()
                .filter(line -> line.startsWith("model name"))
                .map(line -> line.substring(line.indexOf(':') + 1).strip())
                .findFirst()
                .orElse("an unnamed processor");
        // Count the cores in /proc/cpuinfo. Java's own count omits the core that is reserved for the server under test.
        long cores = lines.stream().filter(line -> line.startsWith("processor")).count();
        String kernel = System.getProperty("os.version").replaceAll("^(\\d+\\.\\d+).*", "$1");
        return cores + " cores of " + model + ", Linux " + kernel;
    }

    /** Returns the load average of the last minute. */
    public static String loadAverage() throws IOException {
        return Files.readString(Path.of("/proc/loadavg")).split(" ", -1)[0];
    }

    /** Returns the median time that it takes to append 4 KiB to a file in this directory and flush it to the disk. */
    public static double fsyncMillis(Path directory) throws IOException {
        long[] nanos = new long[101];
        try (FileChannel file = FileChannel.open(
                Files.createTempFile(directory, "fsync", ""),
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            for (int i = 0; i < nanos.length; i++) {
                long start = System.nanoTime();
                file.write(ByteBuffer.allocate(4096));
                file.force(false);
                nanos[i] = System.nanoTime() - start;
            }
        }
        Arrays.sort(nanos);
        return nanos[nanos.length / 2] / 1e6;
    }
}
