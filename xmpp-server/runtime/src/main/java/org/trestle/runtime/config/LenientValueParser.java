package org.trestle.runtime.config;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import java.time.Duration;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads flags, times and sizes in any letter case and with the usual abbreviations, which the HOCON library refuses. An
 * invalid text causes an {@link IllegalArgumentException} or a {@code ConfigException}.
 */
public final class LenientValueParser {
    private static final Pattern QUANTITY = Pattern.compile("(.*?)[\\s\\h]*(\\p{L}*)[\\s\\h]*");

    private LenientValueParser() {}

    public static boolean flag(String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on", "1" -> true;
            case "false", "no", "off", "0" -> false;
            default -> throw new IllegalArgumentException("not a flag");
        };
    }

    public static Duration duration(String text) {
        Matcher quantity = quantity(text);
        String unit = quantity.group(2).toLowerCase(Locale.ROOT);
        String standard = switch (unit) {
            case "msec", "msecs" -> "ms";
            case "sec", "secs" -> "s";
            case "min", "mins" -> "m";
            case "hr", "hrs" -> "h";
            default -> unit;
        };
        return parsed(quantity.group(1) + standard).getDuration("value");
    }

    /** Parses a size in bytes. A kilobyte has 1000 bytes and a kibibyte 1024, as in HOCON. */
    static long bytes(String text) {
        Matcher quantity = quantity(text);
        String unit = quantity.group(2).toLowerCase(Locale.ROOT);
        String standard = unit.equals("kb")
                ? "kB"
                : unit.matches("[kmgt]i?b?") ? unit.toUpperCase(Locale.ROOT).replace('I', 'i') : unit;
        return parsed(quantity.group(1) + standard).getBytes("value");
    }

    private static Matcher quantity(String text) {
        Matcher quantity = QUANTITY.matcher(text);
        if (!quantity.matches()) {
            throw new IllegalArgumentException("not a number with a unit");
        }
        return quantity;
    }

    private static Config parsed(String text) {
        return ConfigValueFactory.fromAnyRef(text).atKey("value");
    }
}
