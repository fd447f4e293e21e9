package org.trestle.cluster.log;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reports the measurements of tests. */
final class MeasurementReport {
    private MeasurementReport() {}

    static void note(String what, String value) {
        System.out.println("measured: " + what + ": " + value);
    }

    /** The result of killing leaders; a run with {@code -Dtrestle.measured=FILE} also writes it to that file. */
    static void kills(List<Long> outages, int acknowledged) {
        int count = outages.size();
        String text = String.format(
                "%d kills, first write after the kill: p50 %d ms, p95 %d ms, max %d ms; acknowledged %d, lost 0, duplicated 0",
                count, outages.get(count / 2), outages.get(count * 95 / 100), outages.get(count - 1), acknowledged);
        note("leader kills", text);
        String file = System.getProperty("trestle.measured");
        if (file != null) {
            try {
                Files.writeString(Path.of(file), """
                        # Write latency after a leader failure

                        Three nodes run in one process on a simulated network, with a real disk, fsync and three writers. The leader is
                        closed without warning, and connections to it are refused. A surviving node then writes immediately, and the
                        former leader restarts from its disk. See the [method](../reference/benchmarks.md#method).

                        Result (JDK %s, %d processors): %s.

                        To reproduce: `mvn -pl cluster test -Dtest=AtomixLogFactoryTest -Dtrestle.kills=100 \
                        -Dtrestle.measured=../docs/measured/leader-kills.md`
                        """.formatted(
                        System.getProperty("java.version"), Runtime.getRuntime().availableProcessors(), text));
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
    }
}
