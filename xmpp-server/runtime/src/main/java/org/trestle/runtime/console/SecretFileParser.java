package org.trestle.runtime.console;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.csv.SecretLookalike;
import org.trestle.base.text.TextDecoder;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Reads every secret that comes from a file, a variable or standard input. The secret is the first line that is neither empty nor a
 * comment. If that line is a {@link SecretLookalike}, the file is ambiguous and cannot set a new secret, because an operator cannot
 * view a stored secret later to find the mistake. A secret that is in use is still {@linkplain #read read}.
 */
public final class SecretFileParser {
    /** The line with which an operator insists on the next one. It is a comment, so it does not change a key. */
    private static final String VERBATIM = "# verbatim";

    /** A word that only begins with a comment's marker, such as {@code #x7Kq}, is not a comment. */
    private static final Pattern COMMENT = Pattern.compile("(#+|//+|;+|%+|--)(\\s.*)?");

    /** The members of a cluster must derive the same key from a file in every release, so these two patterns cannot change. */
    private static final Pattern COMMENT_IN_KEY = Pattern.compile("#+(\\s.*)?");

    private static final Pattern INVISIBLE_IN_KEY = Pattern.compile("[\\p{Z}\\p{Cc}\\p{Cf}]");

    private static final Pattern PEM_KEY = Pattern.compile("(?i)-----BEGIN [\\w ]*(PRIVATE|STATIC) KEY");
    private static final int MIN_RANDOM_KEY_CHARS = 16;
    private static final int SAMPLE_CHARS = 4096;
    private static final int MAX_FILE_BYTES = 1 << 20;
    private static final int MAX_SECRET_CHARS = 16 << 10;

    /**
     * What a file holds.
     *
     * @param objection why the file is ambiguous, and how to insist; null if it is not
     * @param isPlaceholder whether the line is one that nobody would choose as a secret
     */
    public record Reading(String secret, @Nullable String objection, boolean isPlaceholder) {
        public static Reading unambiguous(String secret) {
            return new Reading(secret, null, false);
        }

        /** Returns the secret for a purpose for which it is new. */
        public String requireUnambiguous() throws ConsoleException {
            if (objection != null) {
                throw new ConsoleException(objection);
            }
            return secret;
        }

        /** Omits the secret. */
        @Override
        public String toString() {
            return String.valueOf(objection);
        }
    }

    private SecretFileParser() {}

    /** Returns a new secret, and refuses an ambiguous file. */
    public static String of(byte[] file, String secretName, String name) throws ConsoleException {
        return read(file, secretName, name).requireUnambiguous();
    }

    /** Reads a secret that may be in use. It fails only if the file has no line that could be the secret. */
    public static Reading read(byte[] file, String secretName, String name) throws ConsoleException {
        requireSmall(file, secretName, name);
        String text = TextDecoder.decode(file);
        List<String> lines = nonEmptyLines(text);
        int position = secretPosition(lines, secretName, name);
        String line = lines.get(position);
        if (!TextDecoder.isFullyDecoded(line)) {
            throw SecretLookalike.ENCRYPTED.isIn(text)
                    ? notASecret(name, SecretLookalike.ENCRYPTED.description(), secretName)
                    : notUtf8(name, secretName);
        }
        if (line.length() > MAX_SECRET_CHARS) {
            throw new ConsoleException("the " + secretName + " in " + name + " is longer than " + MAX_SECRET_CHARS
                    + " characters; give the file that has only the " + secretName);
        }
        List<String> notes = lines.subList(position + 1, lines.size());
        SecretLookalike other = isInsistedOn(lines, position) ? null : SecretLookalike.of(line, notes);
        // An encryption tool may keep the structure of a document, and replace only its values.
        return reading(
                line,
                other != null && SecretLookalike.ENCRYPTED.isIn(text) ? SecretLookalike.ENCRYPTED : other,
                secretName,
                name);
    }

    /** Reads a token, around which whitespace is harmless, and whose own format is checked. It is empty if the input is. */
    public static String token(byte[] file, String name) throws ConsoleException {
        requireSmall(file, "token", name);
        return firstLine(file).isEmpty() ? "" : key(file, "token", name).secret();
    }

    /**
     * Returns all lines of a key as one text, without the whitespace and comments that editors and deployment tools change.
     * Since every line counts, random bytes, a private key in PEM and a random value with a label are unambiguous too.
     */
    public static Reading key(byte[] file, String secretName, String name) throws ConsoleException {
        String text = TextDecoder.decode(file);
        // Random bytes have hardly any zeros. UTF-16 without a mark has many, and must not count as another key.
        String start = text.substring(0, Math.min(text.length(), SAMPLE_CHARS));
        if (5 * start.chars().filter(each -> each == 0).count() > start.length()
                && !SecretLookalike.ENCRYPTED.isIn(text)) {
            throw notUtf8(name, secretName);
        }
        List<String> lines = nonEmptyLines(text).stream().map(TextDecoder::trim).toList();
        int position = secretPosition(lines, secretName, name);
        String key = text.lines()
                .filter(line -> !COMMENT_IN_KEY.matcher(TextDecoder.trim(line)).matches())
                .map(line -> INVISIBLE_IN_KEY.matcher(line).replaceAll(""))
                .collect(Collectors.joining());
        if (isInsistedOn(lines, position)) {
            return Reading.unambiguous(key);
        }
        if (SecretLookalike.ENCRYPTED.isIn(text)) {
            throw notASecret(name, SecretLookalike.ENCRYPTED.description(), secretName);
        }
        if (!TextDecoder.isFullyDecoded(text)) {
            return Reading.unambiguous(key);
        }
        if (lines.stream().anyMatch(line -> !COMMENT.matcher(line).matches() && SecretLookalike.TEMPLATE.isIn(line))) {
            throw notASecret(name, SecretLookalike.TEMPLATE.description(), secretName);
        }
        String first = lines.get(position);
        boolean random = PEM_KEY.matcher(text).find()
                || SecretLookalike.hasRandomValue(
                        INVISIBLE_IN_KEY.matcher(first).replaceAll(""), MIN_RANDOM_KEY_CHARS);
        return reading(key, random ? null : SecretLookalike.of(first), secretName, name);
    }

    /** Returns the first line that is not empty, without any check. Releases before 1.3.0 took that for the secret. */
    public static String firstLine(byte[] file) {
        return TextDecoder.decode(file)
                .lines()
                .filter(line -> !TextDecoder.trim(line).isEmpty())
                .findFirst()
                .orElse("");
    }

    /** Refuses a file that is far too large for a secret or a list of keys, before its lines fill the heap. */
    public static void requireSmall(byte[] file, String secretName, String name) throws ConsoleException {
        if (file.length > MAX_FILE_BYTES) {
            throw new ConsoleException(name + " is larger than " + (MAX_FILE_BYTES >> 20)
                    + " MiB; give the file that has only the " + secretName);
        }
    }

    private static List<String> nonEmptyLines(String text) {
        return text.lines().filter(line -> !TextDecoder.trim(line).isEmpty()).toList();
    }

    private static int secretPosition(List<String> lines, String secretName, String name) throws ConsoleException {
        if (lines.isEmpty()) {
            throw new ConsoleException("the " + secretName + " is empty: no text in " + name);
        }
        for (int position = 0; position < lines.size(); position++) {
            String line = lines.get(position);
            // Random bytes can begin like a comment.
            if (isInsistedOn(lines, position)
                    || !TextDecoder.isFullyDecoded(line)
                    || !COMMENT.matcher(TextDecoder.trim(line)).matches()) {
                return position;
            }
        }
        throw notASecret(name, "only comments", secretName);
    }

    private static boolean isInsistedOn(List<String> lines, int position) {
        return position > 0 && TextDecoder.trim(lines.get(position - 1)).equalsIgnoreCase(VERBATIM);
    }

    private static Reading reading(String secret, @Nullable SecretLookalike other, String secretName, String name) {
        return other == null
                ? Reading.unambiguous(secret)
                : new Reading(secret, objection(name, other.description(), secretName), other.isPlaceholder());
    }

    private static ConsoleException notUtf8(String name, String secretName) {
        return new ConsoleException("the " + secretName + " in " + name + " is not UTF-8; " + TextDecoder.ADVICE);
    }

    private static ConsoleException notASecret(String name, String content, String secretName) {
        return new ConsoleException(objection(name, content, secretName));
    }

    private static String objection(String name, String content, String secretName) {
        return name + " has " + content + " where the " + secretName + " should be; correct the step that writes it, "
                + "or, if that line is the " + secretName + ", put the line '" + VERBATIM + "' above it";
    }
}
