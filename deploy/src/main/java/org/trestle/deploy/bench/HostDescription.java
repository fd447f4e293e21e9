package org.trestle.deploy.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
        // Count all cores. The cores available to this process exclude the one reserved for the server.
        long cores = lines.stream().filter(line -> line.startsWith("processor")).count();
        String kernel = System.getProperty("os.version").replaceAll("^(\\d+\\.\\d+).*", "$1");
        return cores + " cores of " + model + ", Linux " + kernel;
    }
}
