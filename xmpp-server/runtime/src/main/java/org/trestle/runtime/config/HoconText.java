package org.trestle.runtime.config;

import com.typesafe.config.ConfigException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A HOCON text, with checks for the slips that the library accepts, but reads as another value than the author has meant. The
 * library finds all other mistakes. No message quotes the text, which may hold secrets.
 *
 * @param outline the text without the punctuation in its strings, and with {@code #} and spaces for each comment, or {@code ##}
 *     if no space follows its marker. Its positions are those of the text, so patterns can search it for syntax.
 */
record HoconText(String name, String text, String outline) {
    static final String TYPOGRAPHIC_QUOTES = "\u201c\u201d\u201e\u201f\u2018\u2019\u201a\u00ab\u00bb";

    /** Replaces the library's message, which quotes text that may be a secret. */
    static final String UNREADABLE =
            "this line or an earlier one cannot be read; expected name = value, with each bracket and "
                    + "quotation mark closed, and with double quotes around a name or value that has punctuation";

    /** The library's parser is recursive. */
    private static final int MAX_DEPTH = 32;

    private static final Pattern STRING_OR_COMMENT =
            Pattern.compile("\"{3}(?s:.*?)(?:\"{3,}|\\z)|\"(?:[^\"\\\\\\n]++|\\\\.)*+\"?|(?:#|//)(?<comment>.*)");
    private static final Pattern NO_SPACE = Pattern.compile("[^\\h]");

    /** A mistake, which is at the end of the pattern's first match in the outline. */
    record Slip(Pattern pattern, String problem) {
        Slip(String pattern, String problem) {
            this(Pattern.compile(pattern, Pattern.MULTILINE), problem);
        }
    }

    private static final List<Slip> SLIPS = List.of(
            new Slip(
                    "(?:^|[=:,\\[\\]{}\"])\\h*+(?!(?i:-?\\d+|true|false|null)#)[^\\n\"#=:,\\[\\]{}]++(?<!\\h)##",
                    "# or // starts a comment and would cut the value off; enclose the value in double quotes, or put a "
                            + "space before the comment"),
            new Slip(
                    ";\\h*+(?:$|[,}\\]#])",
                    "the line ends with a semicolon, which would be part of the value; remove it"));

    /** @param text has only line feeds as line ends */
    static HoconText check(String name, String text) throws ConfigurationException {
        HoconText checked = new HoconText(name, text, outline(text));
        int depth = 0;
        for (int at = 0; at < text.length(); at++) {
            char next = checked.outline.charAt(at);
            depth += next == '{' || next == '[' ? 1 : 0;
            depth -= next == '}' || next == ']' ? 1 : 0;
            if (depth > MAX_DEPTH) {
                throw checked.mistake(checked.line(at), "sections and lists are nested too deeply");
            }
        }
        checked.refuse(SLIPS);
        return checked;
    }

    private static String outline(String text) {
        StringBuilder outline = new StringBuilder(text.length());
        for (Matcher token = STRING_OR_COMMENT.matcher(text); token.find(); ) {
            outline.append(text, outline.length(), token.start());
            String comment = token.group("comment");
            if (comment == null) {
                for (int at = token.start(); at < token.end(); at = outline.length()) {
                    int next = text.codePointAt(at);
                    if (next == ' ' || Character.isLetterOrDigit(next)) {
                        outline.appendCodePoint(next);
                    } else {
                        outline.repeat('_', Character.charCount(next));
                    }
                }
                outline.setCharAt(token.start(), '"');
                outline.setCharAt(token.end() - 1, '"');
            } else {
                outline.append(NO_SPACE.matcher(comment).lookingAt() ? "##" : "#");
                outline.append(" ".repeat(token.end() - outline.length()));
            }
        }
        return outline.append(text, outline.length(), text.length()).toString();
    }

    void refuse(List<Slip> slips) throws ConfigurationException {
        for (Slip slip : slips) {
            Matcher found = slip.pattern.matcher(outline);
            if (found.find()) {
                throw mistake(line(found.end() - 1), slip.problem);
            }
        }
    }

    private int line(int position) {
        return (int) text.substring(0, position + 1).lines().count();
    }

    ConfigurationException mistake(int line, String problem) {
        return new ConfigurationException(name + ", line " + line + ": " + problem);
    }

    /** Describes the library's objection to this text. */
    ConfigurationException unreadable(ConfigException invalid) {
        return invalid.origin() == null
                ? new ConfigurationException(name + " cannot be parsed")
                : mistake(invalid.origin().lineNumber(), UNREADABLE);
    }

    /** Omits the text. */
    @Override
    public String toString() {
        return name;
    }
}
