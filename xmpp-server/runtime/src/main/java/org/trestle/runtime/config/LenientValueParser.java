package org.trestle.runtime.config;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the flags, durations and sizes of options, commands and the settings file, in any letter case. An invalid text causes
 * an {@link IllegalArgumentException}. The caller checks the range.
 */
public final class LenientValueParser {
    /** A number and its unit. It has no comma, because that may separate either thousands or decimals. */
    private static final Pattern QUANTITY = Pattern.compile(
            "\\h*+\\+?((?:\\d{1,20}+(?:\\.\\d{0,20}+)?+|\\.\\d{1,20}+)(?:e[-+]?\\d\\d?)?+)\\h*+([a-z]*+)\\h*+");

    /** The spellings of each unit of size. The index is its power of 1024. */
    private static final List<String> SIZE_UNITS = List.of(
            "b?|bytes?",
            "ki?b?|(kilo|kibi)bytes?",
            "mi?b?|(mega|mebi)bytes?",
            "gi?b?|(giga|gibi)bytes?",
            "ti?b?|(tera|tebi)bytes?",
            "pi?b?|(peta|pebi)bytes?");

    private LenientValueParser() {}

    public static boolean flag(String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on", "1" -> true;
            case "false", "no", "off", "0" -> false;
            default -> throw new IllegalArgumentException("not a flag");
        };
    }

    /** Parses one or more numbers with their units, such as {@code 5 min}, {@code 1.5h} or {@code 1h30m}. */
    public static Duration duration(String text) {
        Matcher quantity = quantity(text);
        BigDecimal nanos = BigDecimal.ZERO;
        do {
            if (!quantity.lookingAt()) {
                throw new IllegalArgumentException("not a duration");
            }
            BigDecimal unit = BigDecimal.valueOf(timeUnit(quantity.group(2)).toNanos(1));
            nanos = nanos.add(new BigDecimal(quantity.group(1)).multiply(unit));
            quantity.region(quantity.end(), quantity.regionEnd());
        } while (quantity.regionStart() < quantity.regionEnd());
        return Duration.ofNanos(truncated(nanos));
    }

    /** Parses a size. Every unit is a power of 1024, and a number without one counts bytes. */
    public static long bytes(String text) {
        Matcher quantity = quantity(text);
        for (int power = 0; quantity.matches() && power < SIZE_UNITS.size(); power++) {
            if (quantity.group(2).matches(SIZE_UNITS.get(power))) {
                return truncated(new BigDecimal(quantity.group(1)).multiply(BigDecimal.valueOf(1L << (10 * power))));
            }
        }
        throw new IllegalArgumentException("not a size");
    }

    private static Matcher quantity(String text) {
        return QUANTITY.matcher(text.strip().toLowerCase(Locale.ROOT));
    }

    private static TimeUnit timeUnit(String name) {
        return switch (name) {
            case "ns", "nano", "nanos", "nanosecond", "nanoseconds" -> TimeUnit.NANOSECONDS;
            case "us", "micro", "micros", "microsecond", "microseconds" -> TimeUnit.MICROSECONDS;
            case "ms", "msec", "msecs", "milli", "millis", "millisecond", "milliseconds" -> TimeUnit.MILLISECONDS;
            case "s", "sec", "secs", "second", "seconds" -> TimeUnit.SECONDS;
            case "m", "min", "mins", "minute", "minutes" -> TimeUnit.MINUTES;
            case "h", "hr", "hrs", "hour", "hours" -> TimeUnit.HOURS;
            case "d", "day", "days" -> TimeUnit.DAYS;
            default -> throw new IllegalArgumentException("not a unit of time");
        };
    }

    private static long truncated(BigDecimal value) {
        BigInteger whole = value.toBigInteger();
        if (whole.bitLength() >= Long.SIZE) {
            throw new IllegalArgumentException("too large");
        }
        return whole.longValue();
    }
}
