package org.trestle.runtime.console;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import java.util.Locale;
import org.trestle.runtime.config.LenientValueParser;
import org.trestle.runtime.shell.ConsoleException;

/** Formats and parses the sizes in the commands for the store and for uploads. All units are powers of 1024. */
public final class ByteSizeFormat {
    private static final List<String> UNITS = List.of("KiB", "MiB", "GiB", "TiB");

    /** Leaves room to add sizes without an overflow. */
    private static final long MAX_BYTES = 1L << 60;

    private ByteSizeFormat() {}

    /** Rounds a measured size. Use {@link #formatExactly} for a limit, which an operator may type again. */
    public static String format(long bytes) {
        int unit = 0;
        double value = bytes / 1024.0;
        while (value >= 1024 && unit < UNITS.size() - 1) {
            value /= 1024;
            unit++;
        }
        return String.format(Locale.ROOT, "%.1f", value).replace(".0", "") + " " + UNITS.get(unit);
    }

    /** Parses a size above zero. A unit is required, so that "500" is not taken for 500 bytes. */
    public static long parse(String option, String text) throws ConsoleException {
        String expected = option + " needs a size with a unit, such as 500M or 2G, not \"" + text + "\"";
        long bytes;
        try {
            bytes = LenientValueParser.bytes(text);
        } catch (IllegalArgumentException notASize) {
            throw new ConsoleException(expected, notASize);
        }
        if (bytes == 0 || bytes > MAX_BYTES || !text.matches(".*\\p{L}\\h*")) {
            throw new ConsoleException(expected);
        }
        return bytes;
    }

    /** Formats a size so that {@link #parse} returns it again. */
    public static String formatExactly(long bytes) {
        for (int unit = UNITS.size() - 1; unit >= 0; unit--) {
            BigDecimal factor = BigDecimal.valueOf(1L << (10 * (unit + 1)));
            BigDecimal value = BigDecimal.valueOf(bytes).divide(factor, 3, RoundingMode.UP);
            if (value.multiply(factor).longValue() == bytes
                    && (value.longValue() > 0 || bytes % (factor.longValue() >> 10) != 0 || unit == 0)) {
                return value.stripTrailingZeros().toPlainString() + " " + UNITS.get(unit);
            }
        }
        return bytes + " B";
    }
}
