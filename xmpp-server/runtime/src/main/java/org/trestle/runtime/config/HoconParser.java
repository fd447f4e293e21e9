package org.trestle.runtime.config;

import com.google.common.base.CharMatcher;
import com.google.common.base.Utf8;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import org.trestle.base.text.TextDecoder;
import org.trestle.runtime.config.HoconText.Slip;
import org.trestle.runtime.config.HoconValue.Ambiguity;

/**
 * Builds the {@link HoconValue}s of a document in linear time, and within a share of the heap. The library cannot do that: it
 * copies a section for each dotted name in it, needs hundreds of bytes for each token, and hides repeated names. It still
 * reads the escapes in strings, and a test compares this class with it.
 */
final class HoconParser {
    /** The heap that a command needs for a section and for any other value. It includes their comparison and its result. */
    private static final int SECTION_BYTES = 1_000;

    private static final int VALUE_BYTES = 200;
    private static final int HEAP_PERCENT_FOR_VALUES = 40;

    /** The text exists in several copies while it is checked. */
    private static final int HEAP_PERCENT_FOR_TEXT = 5;

    private static final int MAX_NAME_CHARS = 4_096;
    private static final char END = '\0';

    private static final List<Slip> SLIPS = List.of(
            new Slip("\\$\\{", "${…} is not available in this file; write the value, or { env = NAME } for a secret"),
            new Slip("\\+=", "+= is not available in this file; write the whole list"),
            new Slip("(?:\\.[^.\\n=:{,]*+){16}", "a name or value has too many dots; enclose it in double quotes"),
            new Slip("^\\h*+(?:;|--|/\\*|<!--)", "a comment must start with #"),
            new Slip(
                    "(?:(?:^|[=:,\\[{])\\h*+|\\.)['" + HoconText.TYPOGRAPHIC_QUOTES + "]",
                    "single or typographic quotation marks would be part of the name or value; use \""),
            new Slip(
                    "[\\p{L}\\p{N}]#(?=[\\s#]*+[{=:])",
                    "# starts a comment and would cut the name off; enclose the name in double quotes"));

    private static final CharMatcher ENDS_TEXT =
            CharMatcher.anyOf("\n#,{}[]=:" + END).precomputed();
    private static final CharMatcher NEEDS_QUOTES =
            CharMatcher.anyOf("$+`^?!@*&\\").precomputed();
    private static final CharMatcher NEEDS_LIBRARY =
            CharMatcher.anyOf("\"\\").or(CharMatcher.inRange('\0', '\u001f')).precomputed();

    private static final Pattern EXPONENT = Pattern.compile("-?\\d++(\\.\\d++)?[eE]\\+\\d++");
    private static final Pattern INCLUDE = Pattern.compile("include(?:[\\h\uFEFF\"].*)?");
    private static final Pattern HASHTAG = Pattern.compile("#[\\p{L}\\p{N}]");
    private static final Pattern BEFORE_HASHTAG = Pattern.compile("[^\"]*[^\"\\s] ");
    private static final Pattern INNER_QUOTES = Pattern.compile("[^\"]+ \"[\\p{L}\\p{N} ]+\".*");

    private final HoconText file;
    private final String text;
    private final String outline;
    private long heapBytesLeft;
    private int at;
    private int line = 1;

    private HoconParser(HoconText file, long heapBytes) {
        this.file = file;
        this.text = file.text();
        this.outline = file.outline();
        this.heapBytesLeft = heapBytes / 100 * HEAP_PERCENT_FOR_VALUES;
    }

    static int maxBytes(long heapBytes) {
        return Math.clamp(heapBytes / 100 * HEAP_PERCENT_FOR_TEXT, HoconFile.MAX_FILE_BYTES, 1 << 28);
    }

    static boolean isTooLarge(String text, long heapBytes) {
        // A section has two lines.
        long valueBytes = (long) CharMatcher.is('{').countIn(text) * (SECTION_BYTES - 2 * VALUE_BYTES)
                + (long) CharMatcher.is('\n').countIn(text) * VALUE_BYTES;
        return Utf8.encodedLength(text) > maxBytes(heapBytes) || valueBytes > heapBytes / 100 * HEAP_PERCENT_FOR_VALUES;
    }

    static HoconValue parse(String name, byte[] content, long heapBytes) throws ConfigurationException {
        if (content.length > maxBytes(heapBytes)) {
            throw new ConfigurationException(name + " is larger than the " + (maxBytes(heapBytes) >> 20)
                    + " MiB that the heap of this node allows; split it into several files");
        }
        HoconText file = HoconText.check(name, HoconFile.text(name, content));
        file.refuse(SLIPS);
        return new HoconParser(file, heapBytes).root();
    }

    private HoconValue root() throws ConfigurationException {
        HoconValue root = HoconValue.section(1);
        if (skipLines() == '{') {
            at++;
            readMembers(root, '}');
            require(skipLines() == END);
        } else {
            readMembers(root, END);
        }
        return root;
    }

    private void readMembers(HoconValue section, char closer) throws ConfigurationException {
        while (skipLines() != closer) {
            List<String> path = readPath();
            char next = skipLines();
            boolean isAssignment = next == '=' || next == ':';
            if (isAssignment) {
                at++;
                next = skipLines();
            } else {
                require(next == '{');
            }
            HoconValue parent = section;
            for (String name : path.subList(0, path.size() - 1)) {
                parent = sectionIn(parent, name);
            }
            if (!isAssignment) {
                HoconValue inner = sectionIn(parent, path.getLast());
                at++;
                readMembers(inner, '}');
            } else if (next == '{') {
                readSection(sectionIn(parent, path.getLast()));
            } else {
                put(parent, path.getLast(), readValue());
            }
            skipSeparator(closer);
        }
        at += closer == END ? 0 : 1;
    }

    private void readSection(HoconValue section) throws ConfigurationException {
        while (skipSpaces() == '{') {
            at++;
            readMembers(section, '}');
        }
    }

    private HoconValue readValue() throws ConfigurationException {
        if (peek() == '{') {
            charge(SECTION_BYTES);
            HoconValue section = HoconValue.section(line);
            readSection(section);
            return section;
        }
        charge(VALUE_BYTES);
        if (peek() != '[') {
            return readScalar();
        }
        HoconValue list = HoconValue.list(line);
        while (skipSpaces() == '[') {
            at++;
            while (skipLines() != ']') {
                Objects.requireNonNull(list.items).add(readValue());
                skipSeparator(']');
            }
            at++;
        }
        return list;
    }

    private HoconValue sectionIn(HoconValue parent, String name) throws ConfigurationException {
        Map<String, HoconValue> members = Objects.requireNonNull(parent.members);
        HoconValue section = members.get(name);
        if (section == null) {
            charge(SECTION_BYTES);
            section = HoconValue.section(line);
            members.put(name, section);
        } else if (!section.isSection()) {
            throw contradiction(section, line);
        }
        return section;
    }

    private void put(HoconValue parent, String name, HoconValue value) throws ConfigurationException {
        HoconValue earlier = Objects.requireNonNull(parent.members).putIfAbsent(name, value);
        if (earlier != null && (earlier.isSection() || !content(earlier).equals(content(value)))) {
            throw contradiction(earlier, value.line());
        }
    }

    private static List<Object> content(HoconValue value) {
        return List.of(
                value.text(),
                value.isList(),
                value.items().stream().map(HoconValue::text).toList());
    }

    private ConfigurationException contradiction(HoconValue earlier, int laterLine) {
        return file.mistake(
                laterLine,
                "line " + earlier.line()
                        + " has another value for the same setting; remove one of them, or rename a block that was copied");
    }

    private List<String> readPath() throws ConfigurationException {
        int end = endOfText();
        if (end - at > MAX_NAME_CHARS) {
            throw file.mistake(line, "a name is longer than " + MAX_NAME_CHARS + " characters");
        }
        if (peek() == 'i' && INCLUDE.matcher(outline).region(at, end).matches()) {
            throw new ConfigurationException(file.name() + " cannot include other files; copy their text into it");
        }
        return readText(end, true);
    }

    private HoconValue readScalar() throws ConfigurationException {
        int start = at;
        int firstLine = line;
        int end = endOfText();
        String value = readText(end, false).getFirst();
        boolean isNull = value.equals("null") && end - start == value.length();
        Ambiguity ambiguity = Ambiguity.NONE;
        if (skipSpaces() == '#' && at == end && outline.charAt(end - 1) != '"') {
            ambiguity = Ambiguity.TOUCHES_COMMENT;
        } else if (peek() == '#'
                && HASHTAG.matcher(text).region(at, text.length()).lookingAt()
                && BEFORE_HASHTAG.matcher(outline).region(start, at).matches()) {
            ambiguity = Ambiguity.PRECEDES_HASHTAG;
        } else if (end - start > value.length()
                && INNER_QUOTES.matcher(outline).region(start, end).matches()) {
            ambiguity = Ambiguity.INNER_QUOTES;
        }
        return HoconValue.scalar(firstLine, isNull ? "" : value, ambiguity);
    }

    /** Returns the end of the name or scalar that begins here, without the spaces after it. */
    private int endOfText() {
        int end = ENDS_TEXT.indexIn(outline, at);
        end = end < 0 ? outline.length() : end;
        while (end > at && isSpace(outline.charAt(end - 1))) {
            end--;
        }
        return end;
    }

    /** Joins the quoted and unquoted pieces up to {@code end}. In a path, an unquoted dot begins the next name. */
    private List<String> readText(int end, boolean isPath) throws ConfigurationException {
        boolean isNumber = !isPath && EXPONENT.matcher(outline).region(at, end).matches();
        List<String> names = new ArrayList<>();
        StringBuilder name = new StringBuilder();
        int start = at;
        while (at < end) {
            char next = outline.charAt(at);
            if (next == '"') {
                name.append(readString());
                continue;
            }
            require(isNumber || !NEEDS_QUOTES.matches(next));
            if (isPath && next == '.') {
                require(at > start);
                names.add(name.toString());
                name.setLength(0);
                start = at + 1;
            } else {
                name.append(next);
            }
            at++;
        }
        require(at > start);
        names.add(name.toString());
        // Another encoding is harmless in comments, but not in names and values.
        if (!names.stream().allMatch(TextDecoder::isFullyDecoded)) {
            throw file.mistake(line, "a character is not in UTF-8; " + TextDecoder.ADVICE);
        }
        return names;
    }

    private String readString() throws ConfigurationException {
        int end = outline.indexOf('"', at + 1) + 1;
        require(end > 0 && text.charAt(end - 1) == '"');
        String value = text.substring(at + 1, end - 1);
        if (NEEDS_LIBRARY.matchesAnyOf(value)) {
            charge(VALUE_BYTES); // The library is slow.
            String quoted = text.substring(at, end);
            try {
                // Only a string in triple quotes can have several lines.
                require(quoted.startsWith("\"\"\"") || quoted.indexOf('\n') < 0);
                value = ConfigFactory.parseString("v=" + quoted).getString("v");
            } catch (ConfigException invalid) {
                throw file.mistake(line, HoconText.UNREADABLE);
            }
            line += CharMatcher.is('\n').countIn(quoted);
        }
        at = end;
        return value;
    }

    /** Passes the comma or line break that must follow a member or an item, unless that is the last. */
    private void skipSeparator(char closer) throws ConfigurationException {
        int before = line;
        char next = skipLines();
        if (next == ',') {
            at++;
        } else {
            require(next == closer || line > before);
        }
    }

    /** Skips spaces, comments and line breaks, and returns the next character. */
    private char skipLines() {
        for (char next = skipSpaces(); next == '\n' || next == '#'; next = skipSpaces()) {
            line += next == '\n' ? 1 : 0;
            at++;
        }
        return peek();
    }

    private char skipSpaces() {
        while (isSpace(peek())) {
            at++;
        }
        return peek();
    }

    private static boolean isSpace(char character) {
        return character != '\n'
                && (Character.isWhitespace(character) || Character.isSpaceChar(character) || character == '\uFEFF');
    }

    private char peek() {
        return at < outline.length() ? outline.charAt(at) : END;
    }

    private void require(boolean isValid) throws ConfigurationException {
        if (!isValid) {
            throw file.mistake(line, HoconText.UNREADABLE);
        }
    }

    private void charge(int bytes) throws ConfigurationException {
        heapBytesLeft -= bytes;
        if (heapBytesLeft < 0) {
            throw file.mistake(
                    line, "the file has more settings than the heap of this node allows; split it before this line");
        }
    }
}
