package org.trestle.runtime.console;

import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import org.trestle.runtime.config.LenientValueParser;
import org.trestle.runtime.shell.ConsoleException;

/** Parses durations and points in time in command arguments. */
public final class TimeArgument {
    private TimeArgument() {}

    /** Parses a duration such as {@code 90s}, {@code 10m}, {@code 2h} or {@code 7d}. */
    public static Duration parseDuration(String text, Duration max) throws ConsoleException {
        if (text.startsWith("-")) {
            throw new ConsoleException("\"" + text + "\" is negative; use a duration such as 90s, 10m or 2h");
        }
        Duration time;
        try {
            time = LenientValueParser.duration(text);
        } catch (IllegalArgumentException notATime) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a duration; use a form such as 90s, 10m or 2h", notATime);
        }
        if (time.compareTo(max) > 0) {
            throw new ConsoleException("\"" + text + "\" is too long; the maximum is " + max.toHours() + "h");
        }
        return time;
    }

    /** Parses a duration of an argument for which a bare number has the given unit. */
    public static Duration parseDuration(String text, String unit, Duration max) throws ConsoleException {
        return parseDuration(text.matches("\\d+") ? text + unit : text, max);
    }

    /**
     * Parses a past time in UTC: an age ({@code 2h}), a time of day ({@code 03:12}), or a date with an optional time.
     */
    public static Instant parseInstant(String text, Instant now) throws ConsoleException {
        LocalDateTime today = LocalDateTime.ofInstant(now, ZoneOffset.UTC);
        try {
            if (text.matches("\\d\\d?:\\d\\d(:\\d\\d)?")) {
                LocalDateTime then =
                        today.toLocalDate().atTime(LocalTime.parse(text.length() % 3 == 1 ? "0" + text : text));
                return (then.isAfter(today) ? then.minusDays(1) : then).toInstant(ZoneOffset.UTC);
            }
            if (text.matches("\\d{4}-\\d\\d-\\d\\d")) {
                return LocalDate.parse(text).atStartOfDay().toInstant(ZoneOffset.UTC);
            }
            if (text.matches("\\d{4}-.*")) {
                return LocalDateTime.parse(text.replace(' ', 'T').replaceFirst("Z$", ""))
                        .toInstant(ZoneOffset.UTC);
            }
            return now.minus(LenientValueParser.duration(text.replaceFirst("^-", "")));
        } catch (DateTimeException | IllegalArgumentException notATime) {
            throw new ConsoleException(
                    "\"" + text
                            + "\" is not a valid time; use 2h for two hours ago, 03:12, or 2026-12-20T03:12 (in UTC)",
                    notATime);
        }
    }
}
