package org.trestle.admin.capability;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.runtime.config.LenientValueParser;
import org.trestle.runtime.console.ByteSizeFormat;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.shell.ConsoleException;

/** A size or a duration has the same meaning in an option, in a command and in the settings file. */
final class QuantitiesTest {
    private static final Duration MAX = Duration.ofDays(1000);
    private static final SettingType DURATION = SettingType.duration(Duration.ZERO, MAX);

    @ParameterizedTest
    @CsvSource({
        "5 min, PT5M",
        "5\u00a0Minutes, PT5M",
        "1h30m, PT1H30M",
        "1 H 30 mins, PT1H30M",
        "1.5hr, PT1H30M",
        "2d, PT48H",
        "1d12h, PT36H",
        "500 ms, PT0.5S",
        ".25s, PT0.25S",
        "1e3 millis, PT1S",
        "0s, PT0S"
    })
    void readsADurationEverywhere(String text, Duration expected) throws ConsoleException {
        assertEquals(expected, LenientValueParser.duration(text));
        assertEquals(expected, TimeArgument.parseDuration(text, MAX));
        assertEquals(Instant.EPOCH.minus(expected), TimeArgument.parseInstant(text, Instant.EPOCH));
        assertEquals(SettingType.valueOf(expected).get(0), DURATION.parser().parse(text));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "5", "1h30", "h", "1,5h", "1.000.000 ms", "1 000 ms", "-1h", "1h-5m", "2 months", "1e99d"})
    void refusesAnAmbiguousDurationEverywhere(String text) {
        assertThrows(IllegalArgumentException.class, () -> LenientValueParser.duration(text));
        assertThrows(ConsoleException.class, () -> TimeArgument.parseDuration(text, MAX));
        assertThrows(ConsoleException.class, () -> DURATION.parser().parse(text));
    }

    @ParameterizedTest
    @CsvSource({
        "2GB, 2147483648, 2 GiB",
        "2 GiB, 2147483648, 2 GiB",
        "2g, 2147483648, 2 GiB",
        "2 gigabytes, 2147483648, 2 GiB",
        "1.25 Mi, 1310720, 1.25 MiB",
        "1.1 GiB, 1181116006, 1.1 GiB",
        "64 kB, 65536, 64 KiB",
        "1067 Bytes, 1067, 1.042 KiB",
        "1066 B, 1066, 1066 B"
    })
    void readsASizeEverywhere(String text, long bytes, String exported) throws ConsoleException {
        assertEquals(bytes, LenientValueParser.bytes(text));
        assertEquals(bytes, ByteSizeFormat.parse("--total", text));
        assertEquals(exported, SettingType.SIZE.parser().parse(text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "G", "1,5G", "1,000 MB", "1 000 MB", "-1G", "1G 1M", "2 Gbit", "9000P"})
    void refusesAnAmbiguousSizeEverywhere(String text) {
        assertThrows(IllegalArgumentException.class, () -> LenientValueParser.bytes(text));
        assertThrows(ConsoleException.class, () -> SettingType.SIZE.parser().parse(text));
    }

    @Test
    void anExportedValueIsReadBackUnchanged() throws ConsoleException {
        Random random = new Random(1024);
        for (int i = 0; i < 10_000; i++) {
            String typed =
                    random.nextInt(1 << random.nextInt(20)) + "." + (1 + random.nextInt(999)) + "kmgt".charAt(i % 4);
            for (long bytes :
                    new long[] {ByteSizeFormat.parse(typed, typed), 1 + (random.nextLong() >>> (14 + i % 50))}) {
                assertEquals(bytes, ByteSizeFormat.parse(typed, ByteSizeFormat.formatExactly(bytes)));
            }
            Duration time = Duration.ofNanos(random.nextLong() >>> (8 + i % 56));
            assertEquals(
                    time, TimeArgument.parseDuration(SettingType.valueOf(time).get(0), MAX));
        }
    }
}
