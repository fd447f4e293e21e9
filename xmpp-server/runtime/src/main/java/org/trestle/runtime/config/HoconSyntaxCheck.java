package org.trestle.runtime.config;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigUtil;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first mistake in a HOCON text and describes it in plain words. The HOCON library decides what is valid, but
 * it reports a mistake where its parser gave up, which is often a later line, and it quotes tokens that may be secrets.
 * This class quotes single punctuation characters only.
 */
final class HoconSyntaxCheck {
    static final String TYPOGRAPHIC_QUOTES = "\u201c\u201d\u201e\u201f\u2018\u2019\u201a\u00ab\u00bb";

    /** The characters that end an unquoted string. */
    private static final String RESERVED = "$\"{}[]:=,+#`^?!@*&\\";

    private static final Pattern NUMBER_OR_FLAG = Pattern.compile("(?i)-?\\d+|true|false|null");
    private static final Pattern ESCAPE = Pattern.compile("\\\\([\"\\\\/bfnrt]|u\\p{XDigit}{4})");
    private static final Pattern SUBSTITUTION =
            Pattern.compile("\\$\\{\\??(\".*|[^.?$\\[\\]{:=,#\\\\][^$\\[\\]{:=,#\\\\]*(\\[])?(?<!\\.))}");
    private static final Pattern INCLUDE = Pattern.compile("include\\s+(\"|[a-z]+\\()");
    private static final Pattern WRONGLY_QUOTED_NAME =
            Pattern.compile("(^|\\.)['" + TYPOGRAPHIC_QUOTES + "].*['" + TYPOGRAPHIC_QUOTES + "]\\s*(\\.|$)");
    private static final int MAX_DEPTH = 64;
    private static final int MAX_DOTS_IN_NAME = 8;
    private static final char END = '\0';

    /** A mistake, on a line that is counted from 1. */
    static final class SyntaxError extends Exception {
        private static final long serialVersionUID = 1L;

        final int line;

        /**
         * Whether to report this error even if the HOCON library accepts the text, because the library would read a
         * different value than the operator intended.
         */
        final boolean changesValue;

        private SyntaxError(int line, String description, boolean changesValue) {
            super(description, null, false, false);
            this.line = line;
            this.changesValue = changesValue;
        }
    }

    private final String text;
    private final boolean selfContained;
    private int at;
    private int depth;

    /** The name whose value is being checked. The tree is filled only for a self-contained text. */
    private HoconAssignment current = new HoconAssignment();

    /**
     * The position of the opening brace that most likely lacks its closing brace, or -1 if there is none.
     *
     * <p>Indentation is used to find it. A closing brace that is indented less than the line of its opening brace was
     * probably meant for an outer section. The first such opening brace is recorded.
     */
    private int misalignedBrace = -1;

    /** The position of the latest line end between two options or items. */
    private int lastLineEnd = -1;

    private HoconSyntaxCheck(String text, boolean selfContained) {
        this.text = text;
        this.selfContained = selfContained;
    }

    /**
     * Returns the first syntax error in the text, or null if there is none.
     *
     * @param text has only line feeds as line ends, and no NUL
     */
    static @Nullable SyntaxError firstError(String text) {
        try {
            new HoconSyntaxCheck(text, false).file();
            return null;
        } catch (SyntaxError syntaxError) {
            return syntaxError;
        }
    }

    /** Checks a text in which includes, substitutions and contradictory values are mistakes too, and returns its names. */
    static HoconAssignment checkSelfContained(String text) throws SyntaxError {
        HoconSyntaxCheck check = new HoconSyntaxCheck(text, true);
        check.file();
        return check.current;
    }

    private void file() throws SyntaxError {
        skipLines();
        if (peek() == '{') {
            section(at++);
            skipLines();
            if (peek() != END) {
                throw syntaxError(at, "there is text after the } that ends the configuration");
            }
        } else {
            section(-1);
        }
    }

    /**
     * Checks the options of a section.
     *
     * @param open the position of the section's {, or -1 at the top level
     */
    private void section(int open) throws SyntaxError {
        for (skipLines(); peek() != '}'; skipLines()) {
            if (peek() == END) {
                if (open < 0) {
                    return;
                }
                throw syntaxError(
                        misalignedBrace >= 0 ? misalignedBrace : open, "the { is never closed; add the missing }");
            }
            option();
            skipLines();
            at += peek() == ',' ? 1 : 0;
        }
        if (open < 0) {
            throw syntaxError(at, "the } closes no section; remove it, or add the missing { above it");
        }
        if (misalignedBrace < 0 && lastLineEnd > open && indentation(at) < indentation(open)) {
            misalignedBrace = open;
        }
        at++;
    }

    private void option() throws SyntaxError {
        int start = at;
        if (INCLUDE.matcher(text).region(at, text.length()).lookingAt()) {
            if (selfContained) {
                throw syntaxError(at, "this file cannot include others; copy their text into it");
            }
            at += "include".length();
            value(start, -1);
            return;
        }
        String name = name();
        skipLines();
        if (selfContained && text.startsWith("+=", at)) {
            throw syntaxError(at, "+= is not available in this file; write the whole list");
        }
        if (peek() == '=' || peek() == ':' || text.startsWith("+=", at)) {
            at += peek() == '+' ? 2 : 1;
            skipLines();
        } else if (peek() != '{') {
            throw syntaxError(
                    start,
                    peek() == '@'
                            ? "a name with @ must be enclosed in double quotes"
                            : "expected name = value, but there is no = after the name");
        }
        if (endsValue()) {
            throw noValue(start);
        }
        if (selfContained) {
            recordedValue(start, name);
        } else {
            value(start, -1);
        }
    }

    /** Checks a value, and refuses it if it would silently replace an earlier one. Sections with different members merge. */
    private void recordedValue(int option, String name) throws SyntaxError {
        HoconAssignment outer = current;
        try {
            for (String part : ConfigUtil.splitPath(name)) {
                assign(option, "", "");
                current = current.member(part);
            }
            int start = at;
            value(option, -1);
            assign(
                    option,
                    text.charAt(start) == '{' ? "" : text.substring(start, at),
                    startsComment() ? text.substring(at, Math.min(at + 2, text.length())) : "");
        } catch (ConfigException invalid) {
            throw syntaxError(option, "expected name = value, where the value is one text, list or section");
        }
        current = outer;
    }

    private void assign(int option, String value, String comment) throws SyntaxError {
        int earlier = current.assign(option, value, comment);
        if (earlier >= 0) {
            throw syntaxError(
                    option,
                    "line " + line(earlier)
                            + " has another value for the same setting; remove one of them, or rename a block that was copied");
        }
    }

    private String name() throws SyntaxError {
        int start = at;
        if (peek() == ';' || text.startsWith("/*", at) || text.startsWith("--", at) || text.startsWith("<!--", at)) {
            throw syntaxError(at, "a comment must start with #");
        }
        if (peek() == '[') {
            throw syntaxError(at, "a section is written as name { … }, not as [name]");
        }
        if (text.startsWith("```", at)) {
            throw syntaxError(at, "the ``` of a Markdown code block does not belong in the file; remove this line");
        }
        if (peek() != '"' && !isUnquoted()) {
            throw syntaxError(at, "expected the name of an option, but found " + peek());
        }
        int dots = 0;
        StringBuilder unquoted = new StringBuilder();
        while (peek() == '"' || isUnquoted()) {
            if (peek() == '"') {
                quoted();
            } else if (selfContained && peek() == '.' && ++dots > MAX_DOTS_IN_NAME) {
                throw syntaxError(start, "the name has too many dots; enclose it in double quotes");
            } else {
                unquoted.append(text.charAt(at++));
            }
        }
        String name = text.substring(start, at).strip();
        if (name.startsWith(".") || name.endsWith(".") || (name.contains("..") && !name.contains("\""))) {
            throw syntaxError(start, "the name of the option has an extra dot");
        }
        if (selfContained && WRONGLY_QUOTED_NAME.matcher(unquoted).find()) {
            throw syntaxError(
                    start, "the name is in single or typographic quotation marks, which would be part of it; use \"");
        }
        if (selfContained && peek() == '#' && Character.isLetterOrDigit(text.charAt(at - 1))) {
            throw syntaxError(
                    start, "# starts a comment and would cut the name off; enclose the name in double quotes");
        }
        return name;
    }

    /**
     * Checks one value.
     *
     * @param option the position of the option's name
     * @param list the position of the [ if the value is an item of a list, and otherwise -1
     */
    private void value(int option, int list) throws SyntaxError {
        int start = at;
        // A value may consist of several parts, but HOCON requires them to be of one kind (strings, lists or sections).
        // Track the kind, and the position at which a different kind appears.
        char kind = END;
        int mixedAt = -1;
        if (++depth > MAX_DEPTH) {
            throw new SyntaxError(line(at), "sections and lists are nested too deeply", true);
        }
        if (selfContained && (peek() == '\'' || TYPOGRAPHIC_QUOTES.indexOf(peek()) >= 0)) {
            throw wrongQuote(at);
        }
        while (!endsValue()) {
            int word = at;
            if (peek() == '"') {
                quoted();
            } else if (text.startsWith("${", at)) {
                if (selfContained) {
                    throw syntaxError(
                            at, "${…} is not available in this file; write the value, or { env = NAME } for a secret");
                }
                at = text.indexOf('}', at) + 1;
                if (at == 0 || line(at - 1) != line(word)) {
                    throw syntaxError(word, "the ${ is never closed; add the missing }");
                }
                if (!SUBSTITUTION.matcher(text.substring(word, at)).matches()) {
                    throw syntaxError(
                            word, "${…} must contain the name of an environment variable or of another option");
                }
            } else if (peek() == '{') {
                section(at++);
            } else if (peek() == '[') {
                list(option, at++);
            } else if (isUnquoted()) {
                while (isUnquoted()) {
                    at++;
                }
                checkUnquoted(word);
            } else {
                throw reservedCharacter(option, list, start);
            }
            char first = text.charAt(word);
            if (first != '$' && !text.substring(word, at).chars().allMatch(each -> isBlank((char) each))) {
                char partKind = first == '{' || first == '[' ? first : '"';
                mixedAt = mixedAt < 0 && kind != END && kind != partKind ? word : mixedAt;
                kind = partKind;
            }
        }
        if (mixedAt >= 0) {
            throw syntaxError(
                    mixedAt,
                    "the value joins a list or section with other text; put each option on its own line, or enclose "
                            + "the value in double quotes");
        }
        depth--;
    }

    private SyntaxError reservedCharacter(int option, int list, int value) {
        if (TYPOGRAPHIC_QUOTES.indexOf(text.charAt(value)) >= 0 || text.charAt(value) == '\'') {
            return wrongQuote(value);
        }
        boolean assignment = peek() == '=' || (peek() == ':' && list < 0);
        if (assignment && line(value) > line(option)) {
            return list < 0 ? noValue(option) : unclosedList(list);
        }
        return syntaxError(
                at,
                "the value contains " + peek() + ", so it must be enclosed in double quotes"
                        + (peek() == '=' ? "; if these are two options, put each on its own line" : ""));
    }

    /**
     * Rejects an unquoted value that HOCON would silently misread. There are two cases: a comment marker inside the
     * value would truncate it, and a trailing semicolon would become part of it.
     */
    private void checkUnquoted(int start) throws SyntaxError {
        String word = text.substring(start, at);
        int after = at + (peek() == '#' ? 1 : 2);
        if (startsComment()
                && !isBlank(text.charAt(at - 1))
                && after < text.length()
                && !isBlank(text.charAt(after))
                && !NUMBER_OR_FLAG.matcher(word).matches()) {
            throw new SyntaxError(
                    line(at),
                    text.substring(at, after) + " starts a comment and would cut the value off; enclose the value in "
                            + "double quotes, or put a space before the comment",
                    true);
        }
        if (endsValue() && word.strip().endsWith(";")) {
            throw new SyntaxError(
                    line(at), "the line ends with a semicolon, which would be part of the value; remove it", true);
        }
    }

    private void list(int option, int open) throws SyntaxError {
        for (skipLines(); peek() != ']'; skipLines()) {
            if (peek() == END || peek() == '}') {
                throw unclosedList(open);
            }
            if (peek() == ',') {
                throw syntaxError(at, "the list has an extra comma");
            }
            HoconAssignment list = current;
            current = new HoconAssignment();
            value(option, open);
            current = list;
            skipLines();
            at += peek() == ',' ? 1 : 0;
        }
        at++;
    }

    private void quoted() throws SyntaxError {
        int start = at;
        if (text.startsWith("\"\"\"", at)) {
            at = text.indexOf("\"\"\"", start + 3);
            if (at < 0) {
                throw syntaxError(start, "the \"\"\" is never closed; add \"\"\" at the end of the text");
            }
            while (peek() == '"') {
                at++;
            }
            return;
        }
        for (at++; peek() != '"'; at += peek() == '\\' ? 2 : 1) {
            if (peek() == '\n' || peek() == END) {
                for (int i = lineStart(start); i < at; i++) {
                    if (TYPOGRAPHIC_QUOTES.indexOf(text.charAt(i)) >= 0) {
                        throw wrongQuote(i);
                    }
                }
                throw syntaxError(start, "a quotation mark is never closed; add the missing \"");
            }
            if (peek() == '\\'
                    && !ESCAPE.matcher(text).region(at, text.length()).lookingAt()) {
                throw syntaxError(at, "a backslash within quotes must be written twice, as \\\\");
            }
            if (peek() < ' ') {
                throw syntaxError(at, "there is a tab or another control character within quotes; remove it");
            }
        }
        at++;
    }

    private char peek() {
        return at < text.length() ? text.charAt(at) : END;
    }

    private boolean startsComment() {
        return peek() == '#' || text.startsWith("//", at);
    }

    private boolean endsValue() {
        return "\n,}]\0".indexOf(peek()) >= 0 || startsComment();
    }

    private boolean isUnquoted() {
        return !endsValue() && RESERVED.indexOf(peek()) < 0;
    }

    private static boolean isBlank(char character) {
        return Character.isWhitespace(character) || Character.isSpaceChar(character) || character == '\uFEFF';
    }

    /** Skips whitespace, line ends and comments. */
    private void skipLines() {
        while (isBlank(peek()) || startsComment()) {
            lastLineEnd = peek() == '\n' ? at : lastLineEnd;
            int end = startsComment() ? text.indexOf('\n', at) : at + 1;
            at = end < 0 ? text.length() : end;
        }
    }

    private int lineStart(int position) {
        return text.lastIndexOf('\n', position - 1) + 1;
    }

    private int indentation(int position) {
        String before = text.substring(lineStart(position), position);
        return before.length() - before.stripLeading().length();
    }

    private int line(int position) {
        return 1
                + (int) text.chars()
                        .limit(position)
                        .filter(each -> each == '\n')
                        .count();
    }

    private SyntaxError noValue(int option) {
        return syntaxError(option, "the option has no value; give one, or remove the line to use the default");
    }

    private SyntaxError unclosedList(int open) {
        return syntaxError(open, "the [ is never closed; add the missing ]");
    }

    private SyntaxError wrongQuote(int position) {
        char quote = text.charAt(position);
        return syntaxError(
                position,
                "the value has a " + (quote == '\'' ? "single" : "typographic") + " quotation mark (" + quote
                        + "), expected \"");
    }

    private SyntaxError syntaxError(int position, String description) {
        return new SyntaxError(line(position), description, false);
    }
}
