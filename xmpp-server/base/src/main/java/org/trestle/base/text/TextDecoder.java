package org.trestle.base.text;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/**
 * Turns the bytes of an operator's file into text. A byte order mark selects UTF-8, UTF-16 or UTF-32, and a file without one is
 * UTF-8. No encoding is guessed, because a wrong guess would silently change a secret or a name.
 */
public final class TextDecoder {
    /** The advice for a file that is not {@linkplain #isFullyDecoded fully decoded}. */
    public static final String ADVICE =
            "save the file as UTF-8 (UTF-16 needs a byte order mark), or convert it: iconv -f WINDOWS-1252 -t UTF-8 FILE";

    /** Zero-width spaces and the control characters of the Unicode bidirectional algorithm (UAX #9). */
    private static final String INVISIBLE =
            "\u200B\u2060\uFEFF\u061C\u200E\u200F\u202A\u202B\u202C\u202D\u202E\u2066\u2067\u2068\u2069";

    private static final char REPLACEMENT = '\uFFFD';

    /** The bytes of a file after its byte order mark, and their encoding. */
    public record Input(InputStream bytes, Charset encoding, boolean isMarked) {}

    private TextDecoder() {}

    public static Input open(InputStream file) throws IOException {
        BOMInputStream in = BOMInputStream.builder()
                .setInputStream(file)
                .setByteOrderMarks(
                        ByteOrderMark.UTF_8,
                        ByteOrderMark.UTF_16LE,
                        ByteOrderMark.UTF_16BE,
                        ByteOrderMark.UTF_32LE,
                        ByteOrderMark.UTF_32BE)
                .get();
        return new Input(
                in, in.hasBOM() ? Charset.forName(in.getBOMCharsetName()) : StandardCharsets.UTF_8, in.hasBOM());
    }

    /** Replaces invalid bytes, which are harmless in a comment. Check each part that counts with {@link #isFullyDecoded}. */
    public static String decode(byte[] file) {
        try {
            Input input = open(new ByteArrayInputStream(file));
            return new String(input.bytes().readAllBytes(), input.encoding());
        } catch (IOException inMemory) {
            throw new UncheckedIOException(inMemory);
        }
    }

    /** Returns whether the text is free of U+FFFD, which replaces invalid bytes, and of the zeros of UTF-16 without a mark. */
    public static boolean isFullyDecoded(String text) {
        return text.indexOf(REPLACEMENT) < 0 && text.indexOf('\0') < 0;
    }

    /** Removes surrounding whitespace and direction marks, which are often copied along from other programs. */
    public static String trim(String text) {
        int from = 0;
        int to = text.length();
        while (from < to && isInvisible(text.charAt(from))) {
            from++;
        }
        while (to > from && isInvisible(text.charAt(to - 1))) {
            to--;
        }
        return text.substring(from, to);
    }

    /**
     * Returns whether the character is whitespace or an invisible mark that can be trimmed from the ends of a text.
     * Zero-width joiners are not trimmed, because they change how adjacent characters are displayed.
     */
    private static boolean isInvisible(char character) {
        return Character.isWhitespace(character)
                || Character.isSpaceChar(character)
                || INVISIBLE.indexOf(character) >= 0;
    }
}
