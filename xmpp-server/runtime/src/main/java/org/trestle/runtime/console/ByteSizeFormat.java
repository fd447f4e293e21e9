package org.trestle.runtime.console;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.runtime.shell.ConsoleException;

/** Formats and parses the sizes in the commands for the store and for uploads. All units are powers of 1024. */
public final class ByteSizeFormat {
    private static final List<String> UNITS = List.of("KiB", "MiB", "GiB", "TiB");
    private static final Pattern SIZE =
            Pattern.compile("(\\d{1,6}(?:\\.\\d{1,3})?) ?([kmgt])(?:i?b)?", Pattern.CASE_INSENSITIVE);

    private ByteSizeFormat() {}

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
        Matcher size = SIZE.matcher(text);
        long bytes = 0;
        if (size.matches()) {
            int shift = 10 * ("kmgt".indexOf(size.group(2).toLowerCase(Locale.ROOT)) + 1);
            bytes = new BigDecimal(size.group(1))
                    .multiply(BigDecimal.valueOf(1L << shift))
                    .longValue();
        }
        if (bytes <= 0) {
            throw new ConsoleException(option + " needs a size with a unit, such as 500M or 2G, not \"" + text + "\"");
        }
        return bytes;
    }

    /** Formats a size so that {@link #parse} returns it again, if it came from there. */
    public static String formatExactly(long bytes) {
        for (int unit = UNITS.size() - 1; unit >= 0; unit--) {
            BigDecimal factor = BigDecimal.valueOf(1L << (10 * (unit + 1)));
            BigDecimal value = BigDecimal.valueOf(bytes).divide(factor, 3, RoundingMode.UP);
            if (value.multiply(factor).longValue() == bytes
                    && (value.longValue() > 0 || bytes % (factor.longValue() >> 10) != 0 || unit == 0)) {
                return value.stripTrailingZeros().toPlainString() + " " + UNITS.get(unit);
            }
        }
        return format(bytes);
    }
}
