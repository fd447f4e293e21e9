package org.trestle.auth.csv;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The readings that a line can have other than as a secret. Tools print words within syntax. A generated password has such
 * punctuation but hardly any words, and a passphrase has words but no syntax, so neither has a second reading.
 */
public enum SecretLookalike {
    ENCRYPTED("text that is still encrypted", true),
    TEMPLATE("a template that was not expanded", true),
    MISSING("a placeholder for a missing value", true),
    COMMENT("a comment", true),
    DOCUMENT("the beginning of a document, such as JSON, XML or PEM", true),
    WHITESPACE("a line with leading or trailing whitespace, which may be invisible", false),
    INVISIBLE("a line with a tab or another invisible character", false),
    MISDECODED("UTF-8 that was read in another encoding", false),
    STATUS("a mask or an error message", false),
    FIELD("a label, an assignment or a reference, such as NAME=VALUE", false),
    PATH("the path of a file", false),
    MARKUP("text in brackets or quotation marks", false),
    ROW("a row of a table", false),
    HEADING("a heading above another value", false),
    MESSAGE("a message or a command", false);

    /** Only the beginning of a line is examined, which limits the cost of the patterns. */
    private static final int EXAMINED_CHARS = 1024;

    /** Fewer letters in words than these are common in a random password. */
    private static final int MIN_PHRASE_LETTERS = 6;

    private static final int MIN_TEXT_LETTERS = 8;

    private static final Pattern LETTERS = Pattern.compile("\\p{Lu}?\\p{Ll}{3,}|\\p{Lu}{3,}(?!\\p{Ll})");
    private static final String CONSONANTS = "bcdfghjklmnpqrstvwxz";
    private static final Pattern UNPRONOUNCEABLE = Pattern.compile("(?i)[bcdfgjkmpqvwxz]{3}|q[^u]|[jvx][bdfgjkmqvwxz]");

    /** The words with which tools label a credential, in any of the usual letter cases. */
    private static final Pattern KEYWORD = Pattern.compile(
            "(?iu)(?<![\\p{L}\\d])(pass(word|wd|wort|phrase|code|e)?|pwd?|"
                    + "kennwort|contraseña|secrets?|token|key|user(name)?|login|admin|name|value|vault|error)(?![\\p{L}\\d])");

    /** These are too long to occur by chance, so they count within a word too. */
    private static final Pattern LONG_KEYWORD = Pattern.compile("(?i)passw(or)?d|secret");

    private static final Pattern VARIABLE = Pattern.compile("[A-Z][A-Z\\d]*(_[A-Z]{2,}\\d?){1,9}");

    /** Matches names such as ADMIN_PW, admin.pw and adminPw. */
    private static final Pattern IDENTIFIER =
            Pattern.compile("[A-Z]+|" + VARIABLE.pattern() + "|\\p{Lu}?\\p{Ll}{2,}(\\d?[\\p{Lu}_.-]\\p{Ll}+){0,9}");

    /** The words of a passphrase do not have this punctuation of sentences, commands and addresses. */
    private static final Pattern MESSAGE_SYNTAX = Pattern.compile("[:=/\"]|^-|\\.$");

    private static final Pattern NO_VALUE = Pattern.compile("(?i)null|none|nil|undefined|\"\"|''|\\{}|\\[]");
    private static final Pattern DOCUMENT_START = Pattern.compile(
            "(?i)-----BEGIN |<{7} |<(\\?xml|!doctype|html)|(/\\*|<!--)(\\s|$)|#!/\\w+/|(```\\w*|---|[{\\[])$|\\{\\s*\"\\w+\"\\s*:");
    private static final Pattern COMMENT_WITH_SPACES = Pattern.compile("(#|//|;)\\S*\\s.*");
    private static final Pattern INVISIBLE_CHARACTER = Pattern.compile("[\\p{Cc}\\p{Cf}\\u00A0&&[^\\u200C\\u200D]]");
    private static final Pattern DOUBLE_ENCODING = Pattern.compile("Ã[\\u00A0-\\u00BFŸ]|â€|ï»¿");
    private static final Pattern MASK_OR_MESSAGE = Pattern.compile(
            "(?i)^(([^\\p{L}\\d])\\2+|\\W*(redacted|masked|hidden|sensitive|removed|n/a|true|false|unauthorized|forbidden)\\W*)$"
                    + "|\\b((access|permission) denied|not found|no (such|value|secret) )"
                    + "|^(error |system\\.\\w+\\.|ansible managed|(this file is )?managed by |do not edit)");
    private static final Pattern LABELLED =
            Pattern.compile("(?:- )?[\"']?(?<name>[\\p{L}_][\\p{L}\\w. -]*+)[\"']?(?<separator>://|[=:])(?<value>.*)");
    private static final Pattern PATH_SYNTAX = Pattern.compile("(?<root>[.~]{0,2}/)?[\\w.-]+/[\\w./#-]+");
    private static final Pattern BRACKETED_WORD =
            Pattern.compile("[\\[{<]\\W{0,3}\\p{L}{3}.*[\\]}>]|^[(\"'“„`].*[)\"'”“`]$");
    private static final Pattern CALL = Pattern.compile("[@$]?[\\p{L}.]+[(\\[]\\w+[=:].*[)\\]]");
    private static final Pattern QUOTED_VALUE = Pattern.compile(
            "(b?([\"'])[\\w+/=.!@#$%^&* -]+\\2|[“„].*[”“]|[\\[{]\\s*[\"'].*[\"']\\s*[\\]}]|\\[\\s*\\{\\s*\".*|\\[[a-z ]+])");
    private static final Pattern RULER_OR_COLUMNS =
            Pattern.compile("^[=*+|_-]{3,}( |$)|^\\| .* \\|$|\\S {3,}\\S|\\S  \\S.*  ");
    private static final Pattern TITLE = Pattern.compile("\\W{0,3}\\p{L}{3,}([\\W_]\\p{L}+)?\\W{0,3}");

    private final String description;
    private final boolean placeholder;

    SecretLookalike(String description, boolean placeholder) {
        this.description = description;
        this.placeholder = placeholder;
    }

    /** Says what the line is, without quoting it. */
    public String description() {
        return description;
    }

    /** Returns whether nobody would choose such a line as a secret. The other readings are merely ambiguous. */
    public boolean isPlaceholder() {
        return placeholder;
    }

    /** Returns the other reading of a line that stands alone, or null if it can only be a secret. */
    public static @Nullable SecretLookalike of(String line) {
        return of(line, List.of());
    }

    /** @param notes the lines with text that follow */
    public static @Nullable SecretLookalike of(String line, List<String> notes) {
        String text = beginning(TextDecoder.trim(line));
        for (SecretLookalike reading : values()) {
            if (reading.fits(line, text, notes)) {
                return reading;
            }
        }
        return null;
    }

    /** Returns whether a secret is the predictable output of a tool. One with a random part is at worst a wrong one. */
    public static boolean isGuessable(String secret) {
        SecretLookalike reading = of(secret);
        return reading != null
                && (reading.placeholder
                        || reading == STATUS
                        || (isText(beginning(secret)) && secret.chars().noneMatch(Character::isDigit)));
    }

    /** Returns whether a line is random characters, or gives them a name. Such a line is a good key as a whole. */
    public static boolean hasRandomValue(String line, int minChars) {
        String value = beginning(line).replaceFirst("^[\\w. -]+[=:]\\s*", "").replaceAll("^[\"']|[\"']$", "");
        return value.length() >= minChars && value.matches("[\\w+/=-]+") && !isText(value);
    }

    private boolean fits(String line, String text, List<String> notes) {
        return switch (this) {
            case ENCRYPTED -> SecretPlaceholders.isEncrypted(text);
            case TEMPLATE -> SecretPlaceholders.isTemplate(text);
            case MISSING -> NO_VALUE.matcher(text).matches();
            case COMMENT ->
                SecretPlaceholders.isComment(text)
                        || (COMMENT_WITH_SPACES.matcher(text).matches() && isText(text));
            case DOCUMENT -> DOCUMENT_START.matcher(text).lookingAt();
            case WHITESPACE -> !line.equals(TextDecoder.trim(line));
            case INVISIBLE -> INVISIBLE_CHARACTER.matcher(text).find();
            case MISDECODED -> DOUBLE_ENCODING.matcher(text).find();
            case STATUS -> MASK_OR_MESSAGE.matcher(text).find();
            case FIELD -> isField(text);
            case PATH -> isPath(text);
            case MARKUP ->
                QUOTED_VALUE.matcher(text).matches()
                        || (CALL.matcher(text).matches()
                                && LONG_KEYWORD.matcher(text).find())
                        || (BRACKETED_WORD.matcher(text).find() && isText(text));
            case ROW -> isRow(text, notes);
            case HEADING -> isHeading(text, notes);
            case MESSAGE -> text.contains(" ") && MESSAGE_SYNTAX.matcher(text).find() && isText(text);
        };
    }

    private static boolean isField(String text) {
        var field = LABELLED.matcher(text);
        if (!field.matches()) {
            return VARIABLE.matcher(text).matches() && KEYWORD.matcher(text).find();
        }
        String name = field.group("name");
        String separator = field.group("separator");
        String value = field.group("value");
        if (separator.equals("://") || LONG_KEYWORD.matcher(name).find()) {
            return true;
        }
        if (name.contains(" ") || value.startsWith(" ")) {
            return consistsOfWords(name, 3) || KEYWORD.matcher(name).find();
        }
        if (!IDENTIFIER.matcher(name).matches()) {
            return false;
        }
        if (KEYWORD.matcher(name).find()) {
            return true;
        }
        // A passphrase repeats its separator, and so does the padding of Base64.
        if (value.contains(separator)) {
            return isText(text) && KEYWORD.matcher(text).find();
        }
        return value.isEmpty() ? consistsOfWords(name, 3) : isText(name) || isText(value);
    }

    private static boolean isPath(String text) {
        var path = PATH_SYNTAX.matcher(text);
        return path.matches()
                && isText(text)
                && (path.group("root") != null
                        || (KEYWORD.matcher(text).find() && text.indexOf('/') != text.lastIndexOf('/')));
    }

    /** A passphrase may have commas between its words too, so a row must name a credential or have another row below it. */
    private static boolean isRow(String text, List<String> notes) {
        if (RULER_OR_COLUMNS.matcher(text).find()) {
            return true;
        }
        for (String separator : List.of(",", ";", "\\|")) {
            List<String> cells = List.of(text.split(separator, -1));
            boolean labelled = cells.stream()
                    .anyMatch(cell -> cell.length() > 2
                            && KEYWORD.matcher(cell.replace("\"", "").strip()).matches());
            boolean repeated = !notes.isEmpty()
                    && isText(text)
                    && beginning(notes.get(0)).split(separator, -1).length == cells.size();
            if (cells.size() > 1 && (labelled || repeated)) {
                return true;
            }
        }
        return false;
    }

    /** Words are a heading if the secret could be below them: as a bare value on the next line, or with its label. */
    private static boolean isHeading(String text, List<String> notes) {
        boolean words = TITLE.matcher(text).matches() ? consistsOfWords(text, 3) : text.contains(" ") && isText(text);
        return words
                && !notes.isEmpty()
                && (isBareValue(beginning(notes.get(0).strip()))
                        || notes.stream().anyMatch(note -> beginning(note).matches("(?i)\\s*pass(word)?\\s*[:=].*")));
    }

    private static boolean isBareValue(String note) {
        return !note.contains(" ") && !note.matches("---|[a-z]+://.*|[\\w.+-]+@[\\w-]+\\.[\\w.-]+|\\p{L}{3,}[:=].*");
    }

    private static boolean isText(String text) {
        return consistsOfWords(text, text.contains(" ") ? MIN_PHRASE_LETTERS : MIN_TEXT_LETTERS);
    }

    /** Returns whether three quarters of the letters and digits are in words, or half of them if there are spaces. */
    private static boolean consistsOfWords(String text, int minLetters) {
        int inWords = LETTERS.matcher(text)
                .results()
                .map(MatchResult::group)
                .filter(SecretLookalike::isPronounceable)
                .mapToInt(String::length)
                .sum();
        long all = text.chars().filter(Character::isLetterOrDigit).count();
        return inWords >= minLetters && 4L * inWords >= (text.contains(" ") ? 2 : 3) * all;
    }

    private static boolean isPronounceable(String letters) {
        long consonants = letters.chars()
                .filter(letter -> CONSONANTS.indexOf(Character.toLowerCase(letter)) >= 0)
                .count();
        return 4 * consonants <= 3L * letters.length()
                && !UNPRONOUNCEABLE.matcher(letters).find();
    }

    private static String beginning(String text) {
        return text.substring(0, Math.min(text.length(), EXAMINED_CHARS));
    }
}
