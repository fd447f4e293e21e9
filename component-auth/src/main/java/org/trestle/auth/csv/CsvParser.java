package org.trestle.auth.csv;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses CSV records and fields (RFC 4180) with any separator. Whitespace around a field is ignored unless it is inside
 * quotes. A quoted field may span lines. If a record is invalid, for example because of an unclosed quote, parsing
 * resumes at the next line.
 */
final class CsvParser {
    /**
     * Maximum length of a field. The number of fields is unlimited, because a record may list all of a user's contacts.
     */
    static final int MAX_FIELD_CHARS = 8192;

    private final String text;
    private final char separator;
    private int position;
    private int line;
    private int at;

    CsvParser(String text, char separator) {
        this.text = text;
        this.separator = separator;
    }

    /** Returns the next non-empty record, or null at the end. */
    @Nullable
    CsvRow next() {
        while (position < text.length()) {
            int start = position;
            int number = line + 1;
            skipLine(endOfLine(start));
            List<String> fields = new ArrayList<>();
            String error = fields(start, fields);
            if (error != null) {
                return CsvRow.invalid(number, error);
            }
            if (!fields.stream().allMatch(TextDecoder::isFullyDecoded)) {
                return CsvRow.invalid(number, "not UTF-8; " + TextDecoder.ADVICE + " (Excel calls it \"CSV UTF-8\")");
            }
            while (position < at) { // A quoted field may span lines; advance the line count past them.
                skipLine(endOfLine(position));
            }
            int width = fields.size();
            while (!fields.isEmpty() && fields.get(fields.size() - 1).isEmpty()) {
                fields.remove(fields.size() - 1);
            }
            if (!fields.isEmpty()) {
                return new CsvRow(number, fields, width, null);
            }
        }
        return null;
    }

    private int endOfLine(int from) {
        int end = from;
        while (end < text.length() && !endsLine(end)) {
            end++;
        }
        return end;
    }

    private boolean endsLine(int index) {
        return text.charAt(index) == '\n' || text.charAt(index) == '\r';
    }

    private void skipLine(int end) {
        position = end + (text.startsWith("\r\n", end) ? 2 : 1);
        line++;
    }

    /** Reads one record into {@code fields} and stops at its end. Returns an error message, or null if it is valid. */
    private @Nullable String fields(int start, List<String> fields) {
        at = start;
        while (true) {
            skipBlanks();
            StringBuilder field = new StringBuilder();
            if (at < text.length() && text.charAt(at) == '"') {
                if (!quoted(at + MAX_FIELD_CHARS, field)) {
                    return "a quote is not closed";
                }
                skipBlanks();
                if (!endsField()) {
                    return "text after a closing quote (write \"\" for a quote inside)";
                }
                fields.add(field.toString());
            } else {
                int from = at;
                while (!endsField()) {
                    at++;
                }
                if (at - from > MAX_FIELD_CHARS) {
                    return "a field is longer than " + MAX_FIELD_CHARS + " characters";
                }
                fields.add(TextDecoder.trim(text.substring(from, at)));
            }
            if (at >= text.length() || endsLine(at)) {
                return null;
            }
            at++; // Skip the separator.
        }
    }

    private boolean endsField() {
        return at >= text.length() || text.charAt(at) == separator || endsLine(at);
    }

    private void skipBlanks() {
        while (!endsField() && TextDecoder.isInvisible(text.charAt(at))) {
            at++;
        }
    }

    /** Reads past the closing quote. Returns false if there is none before {@code limit}. */
    private boolean quoted(int limit, StringBuilder field) {
        at++;
        while (at < text.length() && at < limit) {
            char character = text.charAt(at++);
            if (character != '"') {
                field.append(character);
            } else if (at < text.length() && text.charAt(at) == '"') {
                field.append('"');
                at++;
            } else {
                return true;
            }
        }
        return false;
    }
}
