package org.trestle.bridge.janus.process;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The release of an installed Janus. */
record JanusVersion(int major, int minor, int patch) {
    /** Releases 1.x print "Janus version: 1102 (1.1.2)", and releases 0.x print "janus 0.11.8". */
    private static final Pattern PRINTED =
            Pattern.compile("(?i)janus (?:version: \\d+ \\()?(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4})");

    /** The first release with the memory-safety fix for VP8 simulcast. */
    private static final JanusVersion FIRST_SAFE = new JanusVersion(1, 4, 1);

    private static final Comparator<JanusVersion> ORDER = Comparator.comparingInt(JanusVersion::major)
            .thenComparingInt(JanusVersion::minor)
            .thenComparingInt(JanusVersion::patch);

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** Asks the program for its version. Returns null if it prints none. Blocks until the program has exited. */
    static @Nullable JanusVersion of(Path program) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(program.toString(), "--version").redirectErrorStream(true);
        builder.environment().clear();
        Process janus = builder.start();
        try {
            // The exit status is ignored, because release 1.1 prints its version and then rejects the option.
            if (!janus.waitFor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                return null;
            }
            InputStream output = janus.getInputStream();
            return parse(new String(output.readNBytes(output.available()), StandardCharsets.UTF_8));
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return null;
        } finally {
            janus.destroyForcibly();
        }
    }

    private static @Nullable JanusVersion parse(String output) {
        Matcher printed = PRINTED.matcher(output);
        return printed.find()
                ? new JanusVersion(
                        Integer.parseInt(printed.group(1)),
                        Integer.parseInt(printed.group(2)),
                        Integer.parseInt(printed.group(3)))
                : null;
    }

    /** Returns whether one peer connection can carry the streams of several participants, as the bridge requires. */
    boolean isMultistream() {
        return major >= 1;
    }

    boolean hasSimulcastFix() {
        return ORDER.compare(this, FIRST_SAFE) >= 0;
    }

    @Override
    public String toString() {
        return major + "." + minor + "." + patch;
    }
}
