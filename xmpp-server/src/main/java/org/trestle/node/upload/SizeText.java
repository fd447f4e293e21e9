package org.trestle.node.upload;

import java.util.List;
import java.util.Locale;
import org.trestle.node.config.ValueSpelling;
import org.trestle.node.console.Request;
import org.trestle.node.shell.ConsoleException;

/** Reads and formats sizes in commands. */
final class SizeText {
    private static final List<String> UNITS = List.of("KiB", "MiB", "GiB", "TiB");

    private SizeText() {}

    static String format(long bytes) {
        double value = bytes;
        int unit = -1;
        for (; value >= 1024 && unit < UNITS.size() - 1; unit++) {
            value /= 1024;
        }
        return unit < 0
                ? bytes + " bytes"
                : String.format(Locale.ROOT, "%.1f", value).replace(".0", "") + " " + UNITS.get(unit);
    }

    /** Returns the value of an option, or {@code fallback} if it is absent. */
    static long option(Request request, String option, long fallback, long max) throws ConsoleException {
        String text = request.option(option);
        if (text == null) {
            return fallback;
        }
        long bytes;
        try {
            bytes = ValueSpelling.bytes(text);
        } catch (IllegalArgumentException | com.typesafe.config.ConfigException invalid) {
            bytes = 0;
        }
        if (bytes < 1024 || bytes > max) {
            throw new ConsoleException(
                    option + " must be a size from 1 KiB to " + format(max) + ", such as 100MiB, not \"" + text + "\"");
        }
        return bytes;
    }
}
