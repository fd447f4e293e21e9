package org.trestle.runtime.config;

import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigValue;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Reduces the spellings of an option's value to one, so that {@code 1 min} and {@code 60 s} compare as equal. */
final class CanonicalValue {
    private static final Pattern DURATION = Pattern.compile("\\d+ (ms|s|min|h|d)");
    private static final Pattern AMOUNT = Pattern.compile("\\d+( [KMG]iB)?");
    private static final Pattern CHOICE = Pattern.compile("[a-z-]+");

    private CanonicalValue() {}

    /**
     * Returns the items of a list, or the only item of another value. Null has no item.
     *
     * @param standard the option's default, which shows its type
     */
    static List<String> of(ConfigValue value, ConfigValue standard) {
        if (value instanceof ConfigList list) {
            return list.stream().map(item -> String.valueOf(item.unwrapped())).toList();
        }
        String text = String.valueOf(value.unwrapped());
        return text.equalsIgnoreCase("null") ? List.of() : List.of(of(text, String.valueOf(standard.unwrapped())));
    }

    private static String of(String text, String standard) {
        try {
            if (standard.equals("true") || standard.equals("false")) {
                return String.valueOf(LenientValueParser.flag(text));
            }
            if (DURATION.matcher(standard).matches()) {
                return LenientValueParser.duration(text).toString();
            }
            if (AMOUNT.matcher(standard).matches()) {
                return String.valueOf(LenientValueParser.bytes(text));
            }
        } catch (IllegalArgumentException invalid) {
            return text; // The option's reader reports the mistake.
        }
        return !standard.equals("null") && CHOICE.matcher(standard).matches() ? text.toLowerCase(Locale.ROOT) : text;
    }
}
