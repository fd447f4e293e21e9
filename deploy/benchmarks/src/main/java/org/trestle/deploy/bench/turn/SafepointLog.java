package org.trestle.deploy.bench.turn;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the pauses of a Java server from its {@code -Xlog:safepoint} output.
 *
 * @param log the safepoint log file
 */
record SafepointLog(Path log) {
    private static final Pattern LINE = Pattern.compile("Safepoint \"(\\w+)\".* Total: +(\\d+) ns");

    /** Matches the names of the garbage collection safepoints in OpenJDK 17 and later. */
    private static final Pattern COLLECTOR = Pattern.compile(
            "(Gen|G1|Parallel|Serial|Z|XMark|XReloc|XVerify|Shenandoah|CleanClassLoader|PSSystem).*|.*(Collect|GC).*");

    /** One safepoint pause. */
    record Pause(String cause, double millis) {

        boolean isGcPause() {
            return COLLECTOR.matcher(cause).matches();
        }
    }

    /** Returns the JVM option that enables the log. */
    String option() {
        return "-Xlog:safepoint=info:file=" + log + ":uptime";
    }

    List<Pause> read() throws IOException {
        List<Pause> all = new ArrayList<>();
        for (String line : Files.readAllLines(log)) {
            Matcher matcher = LINE.matcher(line);
            if (matcher.find()) {
                all.add(new Pause(matcher.group(1), Long.parseLong(matcher.group(2)) / 1e6));
            }
        }
        return all;
    }
}
