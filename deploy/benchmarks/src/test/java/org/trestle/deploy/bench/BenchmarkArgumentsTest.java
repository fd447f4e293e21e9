package org.trestle.deploy.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BenchmarkArgumentsTest {
    private static String parse(String line) {
        BenchmarkArguments arguments = new BenchmarkArguments(List.of(line.split(" ")));
        String parsed = arguments.number("--seconds", 30, 1) + " " + arguments.choices("--only", "chat", "storm");
        arguments.requireConsumed();
        return parsed;
    }

    @Test
    void absentOptionsHaveTheirDefaults() {
        assertEquals("5 [chat, storm]", parse("--seconds 5"));
        assertEquals("30 [storm]", parse("--only storm"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--seconds | --seconds needs a value",
                "--seconds 0 | --seconds needs a whole number of at least 1, not 0",
                "--seconds 5s | --seconds needs a whole number of at least 1, not 5s",
                "--only chat,strom | --only accepts chat, storm, not strom",
                "--seconds 1 --seconds 2 | the option --seconds is unknown or repeated"
            })
    void anInvalidOptionIsNamed(String line, String message) {
        assertEquals(
                message,
                assertThrows(IllegalArgumentException.class, () -> parse(line)).getMessage());
    }
}
