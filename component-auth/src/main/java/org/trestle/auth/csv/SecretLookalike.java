package org.trestle.auth.csv;

import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TextDecoder;

/**
 * What a line can be other than a secret. Tools print words within syntax. A generated password has such punctuation but hardly
 * any words, and a passphrase has words but no syntax, so both pass.
 */
public enum SecretLookalike {
    ENCRYPTED(
            "text that is still encrypted",
            "(?m)\\$ANSIBLE_VAULT;|ENC\\[(AES|PKCS7|GPG)|-----BEGIN (AGE ENCRYPTED FILE|PGP MESSAGE|PKCS7|CMS)|\\x00GITCRYPT",
            "^(!vault\\b|ENC\\(.*\\)$|\\{cipher}|age-encryption\\.org/|Salted__|U2FsdGVkX1|vault:v\\d+:)"),
    TEMPLATE(
            "a template that was not expanded",
            // These are the forms of Jinja, Go, ERB and the shells. Manuals write <password>, and Go writes <no value>.
            "\\{\\{-?( |[\\w.]{3,}}})|\\{%-? |<%[=-]? |\\$\\{[A-Za-z_]\\w{3,}(:?[-?=].*)?}",
            "^(?<quote>[\"']?)(\\$?\\{\\{.*}}|[#%]\\{[\\w:./ -]+}|\\$\\{.*}|<%.*%>|\\$\\(\\w{2,}( .*)?\\)|\\(\\([\\w./-]+\\)\\))\\k<quote>$",
            "^[\"']?(<([a-z _-]+|[A-Z _-]+)>[\"']?$|VARIABLE IS NOT DEFINED|(op|ref\\+\\w+)://|version https://git-lfs)",
            // A variable without brackets counts only if its name says that it holds a secret.
            "(?i)^[\"']?(\\$(env:)?|%|@+|__)(\\w+_)?(pass(word|wd|code|phrase)?|pw|secret|token|key)(_[a-z_]+)?(%|@+|__)?[\"']?$"),
    HEADER(
            "a comment, the beginning of a document or a word for a missing value",
            "(?i)^(null|none|nil|undefined|\"\"|''|\\{}?|\\[]?|---|```\\w*|(#+|//+|;+|%+|--|/\\*|<!--)(\\s.*)?)$",
            "^(-----BEGIN |<{7} |<(\\?xml|!doctype|html)|#!/\\w+/|\\{\\s*\"\\w+\"\\s*:|(#|//|;)\\p{L}{3,} \\p{L}{3})"),
    STATUS(
            "a mask or an error message",
            "(?i)^(([^\\p{L}\\d])\\2+|\\W*(redacted|masked|hidden|sensitive|removed|n/a|true|false|unauthorized|forbidden)\\W*)$",
            "\\b((access|permission) denied|not found|no (such|value|secret) )",
            "^(error |system\\.\\w+\\.|ansible managed|(this file is )?managed by |do not edit)"),
    INVISIBLE(
            "leading or trailing whitespace, an invisible character, or UTF-8 that was read in another encoding",
            "[\\p{Cc}\\p{Cf}\\u00A0&&[^\\u200C\\u200D]]|Ã[\\u00A0-\\u00BFŸ]|â€|ï»¿"),
    SYNTAX(
            "a label, a reference, quotation marks, a table or a message",
            "^([a-z]+://|\\p{Lu}?\\p{Ll}{3,}[=:]$|[\\p{L}\\w. -]{3,}[=:] |\\[[a-z ]+]$)",
            "^([A-Z][A-Z\\d]*(_[A-Z]{2,}\\d?){1,9}=|[A-Z]{6,}=[^=]|(?=\\w+_)[A-Z\\d_]*(PASS|PW|SECRET|TOKEN|KEY)[A-Z\\d_]*$)",
            "(?i:passw(or)?d|secret)[\\w. -]*[\"']?[=:]|(^|[ _.])LABEL[\"']? ?[=:]|[ _.](pw|PW) ?=",
            "(^|[,;|])[ \"]?LABEL\"?[,;|]|[,;|][ \"]?LABEL\"?$|^[=*+|_-]{3,}( |$)|^\\| .* \\|$|\\S {3,}\\S|\\S  \\S.*  ",
            "^(b?(?<quote>[\"'])[\\w+/=.!@#$%^&* -]+\\k<quote>|[“„].*[”“]|[\\[{]\\s*[\"'].*[\"']\\s*[\\]}]|\\[\\s*\\{\\s*\".*)$"),
    HEADING("a heading above another value", "^[^\\d]+$");

    /** Only the beginning of a text is examined, which limits the cost of the patterns. */
    private static final int EXAMINED_CHARS = 4096;

    /** The words with which tools label a credential. The patterns above call them LABEL. */
    private static final String LABEL =
            "(?iu:pass(word|wd|wort|phrase|code)?|pwd|secrets?|token|key|user(name)?|login|admin|name|value|vault|error)";

    private static final Pattern WORD = Pattern.compile("\\p{Lu}?\\p{Ll}{3,}|\\p{Lu}{3,}(?=_)|(?<=_)\\p{Lu}{3,}");

    /** Fewer letters in words are common in a random password. */
    private static final int MIN_LETTERS_IN_WORDS = 8;

    /** The punctuation of assignments, paths, markup, commands and sentences. It counts only among words, and Base64's padding does not. */
    private static final Pattern SYNTAX_AMONG_WORDS = Pattern.compile(
            "\"|=(?!=?$)|^\\p{L}[\\p{Ll}\\d._-]+:|^[.~]{0,2}/|secrets?/.*/|[\\[{<]\\W{0,3}\\p{L}{3}.*[\\]}>]|^[('`].*[)'`]$|^(?=.* )(-|.*[/=:]|.*\\.$)");

    private static final Pattern PASSPHRASE = Pattern.compile("\\p{L}+\\d?([:=])\\p{L}+\\d?(\\1\\p{L}+\\d?){1,30}");

    /** A next line that is no note: it has no space, and is no separator, URL, mail address or label. */
    private static final Pattern BARE_VALUE =
            Pattern.compile("(?!---$|[a-z]+://|[\\w.+-]+@[\\w-]+\\.[\\w.-]+$|\\p{L}{3,}[:=])\\S+");

    private final String description;
    private final Pattern pattern;

    SecretLookalike(String description, String... patterns) {
        this.description = description;
        this.pattern = Pattern.compile(String.join("|", patterns).replace("LABEL", LABEL));
    }

    /** Says what the line is, without quoting it. */
    public String description() {
        return description;
    }

    /** Returns whether nobody would choose such a line as a secret. The other kinds are merely ambiguous. */
    public boolean isPlaceholder() {
        return this == ENCRYPTED || this == TEMPLATE || this == HEADER;
    }

    /** Returns whether the text has the pattern of this kind. Only {@link #ENCRYPTED} takes several lines. */
    public boolean isIn(String text) {
        return pattern.matcher(beginning(text)).find();
    }

    /** Returns what else a line that stands alone can be, or null if it can only be a secret. */
    public static @Nullable SecretLookalike of(String line) {
        return of(line, List.of());
    }

    /** @param notes the lines with text that follow */
    public static @Nullable SecretLookalike of(String line, List<String> notes) {
        String text = beginning(TextDecoder.trim(line));
        for (SecretLookalike kind : values()) {
            boolean fits = switch (kind) {
                case INVISIBLE -> kind.isIn(text) || !line.equals(TextDecoder.trim(line));
                case SYNTAX -> kind.isIn(text) || isSyntaxAmongWords(text);
                case HEADING -> kind.isIn(text) && isMostlyWords(text, 3) && holdsAnotherValue(notes);
                default -> kind.isIn(text);
            };
            if (fits) {
                return kind;
            }
        }
        return null;
    }

    /** Returns whether a secret is the predictable output of a tool. One with a random part is at worst a wrong one. */
    public static boolean isGuessable(String secret) {
        SecretLookalike kind = of(secret);
        return kind != null
                && (kind.isPlaceholder()
                        || kind == STATUS
                        || (isMostlyWords(beginning(secret), MIN_LETTERS_IN_WORDS)
                                && secret.chars().noneMatch(Character::isDigit)));
    }

    /** Returns whether a line is random characters, or gives them a name. Such a line is a good key as a whole. */
    public static boolean hasRandomValue(String line, int minChars) {
        String value = beginning(line).replaceFirst("^[\\w. -]+[=:]\\s*", "").replaceAll("^[\"']|[\"']$", "");
        return value.length() >= minChars
                && value.matches("(?!--)(?=.*(\\d|[a-z][A-Z]))[\\w+/=-]+")
                && !isMostlyWords(value, MIN_LETTERS_IN_WORDS);
    }

    private static boolean isSyntaxAmongWords(String text) {
        return isMostlyWords(text, text.contains(" ") ? 3 : MIN_LETTERS_IN_WORDS)
                && SYNTAX_AMONG_WORDS.matcher(text).find()
                && !PASSPHRASE.matcher(text).matches();
    }

    private static boolean holdsAnotherValue(List<String> notes) {
        return notes.stream()
                        .limit(1)
                        .anyMatch(note ->
                                BARE_VALUE.matcher(beginning(note.strip())).matches())
                || notes.stream().anyMatch(note -> beginning(note).matches("(?i)\\s*pass(word)?\\s*[:=].*"));
    }

    /** Returns whether three quarters of the characters are in words, or a third if there are spaces. */
    private static boolean isMostlyWords(String text, int minLetters) {
        int inWords = WORD.matcher(text.contains(" ") ? text.toLowerCase(Locale.ROOT) : text)
                .results()
                .mapToInt(word -> word.group().length())
                .sum();
        return inWords >= minLetters && inWords >= (text.contains(" ") ? 1 / 3.0 : 0.75) * text.length();
    }

    private static String beginning(String text) {
        return text.substring(0, Math.min(text.length(), EXAMINED_CHARS));
    }
}
