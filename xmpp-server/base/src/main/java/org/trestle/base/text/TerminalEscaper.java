package org.trestle.base.text;

import java.util.Locale;

/**
 * Escapes untrusted text for display to operators. A username can contain any bytes, and it must not be able to control
 * a terminal, change the text direction or start a new line. Such characters are written as {@code \}{@code u001b}, and
 * a line feed as {@code \n}. All other characters are unchanged.
 */
public final class TerminalEscaper {
    private TerminalEscaper() {}

    /** Escapes text for use within a single line. */
    public static String of(String text) {
        return escapedText(text, false);
    }

    /** Escapes multi-line text and keeps its line feeds. */
    public static String lines(String text) {
        return escapedText(text, true);
    }

    /** Escapes a complete JSON document without changing the meaning of its strings. */
    public static String json(String text) {
        return escapedText(text, true);
    }

    /** Escapes and quotes text, truncated to {@code maxLength} characters. */
    public static String quoted(String text, int maxLength) {
        int length = text.codePointCount(0, text.length());
        String start = length <= maxLength ? text : text.substring(0, text.offsetByCodePoints(0, maxLength));
        return "\"" + of(start).replace("\"", "\\\"") + (length <= maxLength ? "" : "…") + "\"";
    }

    private static String escapedText(String text, boolean lines) {
        if (text.codePoints().allMatch(point -> isPlain(point, lines))) {
            return text;
        }
        StringBuilder escapedText = new StringBuilder(text.length() + 16);
        text.codePoints().forEach(point -> {
            if (isPlain(point, lines)) {
                escapedText.appendCodePoint(point);
            } else {
                escapedText.append(escaped(point));
            }
        });
        return escapedText.toString();
    }

    private static boolean isPlain(int point, boolean lines) {
        if (point == ' ' || (lines && point == '\n')) {
            return true;
        }
        return switch (Character.getType(point)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR,
                    Character.SPACE_SEPARATOR -> false;
            default -> true;
        };
    }

    private static String escaped(int point) {
        if (point == '\n') {
            return "\\n";
        }
        StringBuilder escaped = new StringBuilder();
        for (char unit : Character.toChars(point)) {
            escaped.append(String.format(Locale.ROOT, "\\u%04x", (int) unit));
        }
        return escaped.toString();
    }
}
