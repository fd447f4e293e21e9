package org.trestle.runtime.console;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.trestle.auth.csv.SecretPlaceholders;
import org.trestle.auth.csv.TextDecoder;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Reads every secret that comes from a file, a variable or standard input. It refuses ambiguous input and
 * {@link SecretPlaceholders}, because an operator cannot view the stored secret later to find the mistake.
 */
public final class SecretFileParser {
    /** Matches a labelled line such as "password: secret". */
    private static final Pattern LABEL = Pattern.compile(
            "(?iu)\\s*(password|passwd|pass|secret|passwort|kennwort|mot de passe|contraseña)\\s*[:=].*");

    /** Matches a line that may be a secret if it is alone, but a comment, a heading or another setting if more lines follow. */
    private static final Pattern STRUCTURE =
            Pattern.compile("(#|//|;|/\\*|<!--).*|\\[.*]|(export )?[\\w.-]+\\s*(:(\\s.*)?|=[^=].*)");

    /** The members of a cluster must derive the same key from a file in every release, so these two patterns cannot change. */
    private static final Pattern COMMENT_IN_KEY = Pattern.compile("#+(\\s.*)?");

    private static final Pattern INVISIBLE_IN_KEY = Pattern.compile("[\\p{Z}\\p{Cc}\\p{Cf}]");

    private SecretFileParser() {}

    /** Returns the first line that is neither empty nor a comment. Password managers put notes below it. */
    public static String of(byte[] file, String secretName, String name) throws ConsoleException {
        List<String> lines = contentLines(TextDecoder.decode(file), secretName, name);
        String line = lines.get(0);
        if (!TextDecoder.isFullyDecoded(line)) {
            throw new ConsoleException("the " + secretName + " in " + name + " is not UTF-8; " + TextDecoder.ADVICE);
        }
        if (!line.equals(TextDecoder.trim(line))) {
            throw new ConsoleException("the " + secretName + " in " + name
                    + " has leading or trailing whitespace, which may be invisible; remove it, or enter "
                    + "the value at the prompt if the whitespace is intended");
        }
        if (LABEL.matcher(line).matches()) {
            throw new ConsoleException("the first line of " + name + " has a label before the " + secretName
                    + "; remove the label, or enter the value at the prompt if the whole line is intended");
        }
        String placeholder = SecretPlaceholders.describe(line);
        if (placeholder != null) {
            throw notASecret(name, placeholder, secretName);
        }
        if (lines.size() > 1 && STRUCTURE.matcher(line).matches()) {
            throw new ConsoleException(name
                    + " has several lines, and the first looks like a comment or a setting; remove everything but the "
                    + secretName);
        }
        return line;
    }

    /** Reads a token, around which whitespace is harmless. It is empty if the input is. */
    public static String token(byte[] file, String name) throws ConsoleException {
        return firstLine(file).isEmpty() ? "" : allLines(file, "token", name);
    }

    /** Returns all lines of a key as one text, without the whitespace and comments that editors and deployment tools change. */
    public static String allLines(byte[] file, String secretName, String name) throws ConsoleException {
        String text = TextDecoder.decode(file);
        List<String> lines = contentLines(text, secretName, name);
        if (TextDecoder.isFullyDecoded(text)
                && lines.stream().map(TextDecoder::trim).anyMatch(SecretPlaceholders::isTemplate)) {
            throw notASecret(name, "a template that was not expanded", secretName);
        }
        return text.lines()
                .filter(line -> !COMMENT_IN_KEY.matcher(TextDecoder.trim(line)).matches())
                .map(line -> INVISIBLE_IN_KEY.matcher(line).replaceAll(""))
                .collect(Collectors.joining());
    }

    /** Returns the first line that is not empty, without any check. Releases before 1.3.0 took that for the secret. */
    public static String firstLine(byte[] file) {
        return nonEmptyLines(TextDecoder.decode(file)).findFirst().orElse("");
    }

    private static Stream<String> nonEmptyLines(String text) {
        return text.lines().filter(line -> !TextDecoder.trim(line).isEmpty());
    }

    private static List<String> contentLines(String text, String secretName, String name) throws ConsoleException {
        if (SecretPlaceholders.isEncrypted(text)) {
            throw new ConsoleException(
                    name + " is still encrypted; decrypt it in the step that installs the " + secretName);
        }
        if (nonEmptyLines(text).findAny().isEmpty()) {
            throw new ConsoleException("the " + secretName + " is empty: no text in " + name);
        }
        // Random bytes can begin like a comment.
        List<String> lines = nonEmptyLines(text)
                .filter(line ->
                        !TextDecoder.isFullyDecoded(line) || !SecretPlaceholders.isComment(TextDecoder.trim(line)))
                .toList();
        if (lines.isEmpty()) {
            throw notASecret(name, "only comments", secretName);
        }
        return lines;
    }

    private static ConsoleException notASecret(String name, String content, String secretName) {
        return new ConsoleException(
                name + " holds " + content + " instead of the " + secretName + "; correct the step that writes it");
    }
}
