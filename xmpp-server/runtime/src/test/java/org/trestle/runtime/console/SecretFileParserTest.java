package org.trestle.runtime.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.runtime.shell.ConsoleException;

final class SecretFileParserTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Grüße-1",
                "Grüße-1\n",
                "Grüße-1\r\n",
                "\uFEFFGrüße-1\r\n",
                "\n\nGrüße-1\n\n",
                "Grüße-1\nurl: x\n"
            })
    void readsTheFirstNonEmptyLine(String text) throws ConsoleException {
        assertEquals("Grüße-1", SecretFileParser.of(text.getBytes(StandardCharsets.UTF_8), "password", "file"));
        assertEquals("Grüße-1", SecretFileParser.of(text.getBytes(StandardCharsets.UTF_16LE), "password", "file"));
    }

    @Test
    void rejectsAmbiguousInput() {
        refuses("Grüße-1\n".getBytes(Charset.forName("windows-1252")), "is not UTF-8");
        refuses("Grüße-1 \n".getBytes(StandardCharsets.UTF_8), "leading or trailing whitespace");
        refuses("\u200FGrüße-1\n".getBytes(StandardCharsets.UTF_8), "leading or trailing whitespace");
        refuses("Grüße-1\u00A0\n".getBytes(StandardCharsets.UTF_8), "leading or trailing whitespace");
        refuses("Password: Grüße-1".getBytes(StandardCharsets.UTF_8), "has a label");
        refuses(" \n".getBytes(StandardCharsets.UTF_8), "is empty");
        refuses(new byte[0], "the password is empty: no text in file");
    }

    private static void refuses(byte[] file, String cause) {
        String message =
                String.valueOf(assertThrows(ConsoleException.class, () -> SecretFileParser.of(file, "password", "file"))
                        .getMessage());
        assertTrue(message.contains(cause), message);
        assertFalse(message.contains("e-1"), message);
    }
}
