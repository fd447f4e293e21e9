package org.trestle.runtime.console;

import java.util.List;
import java.util.regex.Pattern;
import org.trestle.auth.csv.TextDecoder;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Reads a secret from a file. The secret is the first non-empty line, because password managers put notes below it.
 * Ambiguous input is rejected, because an operator cannot view the stored secret later to find the mistake.
 */
public final class SecretFileParser {
    /** Matches a labelled line such as "password: secret". */
    private static final Pattern LABEL = Pattern.compile(
            "(?iu)\\s*(password|passwd|pass|secret|passwort|kennwort|mot de passe|contraseña)\\s*[:=].*");

    private SecretFileParser() {}

    public static String of(byte[] file, String secretName, String name) throws ConsoleException {
        List<String> lines = TextDecoder.decode(file)
                .lines()
                .filter(each -> !TextDecoder.trim(each).isEmpty())
                .toList();
        if (lines.isEmpty()) {
            throw new ConsoleException("the " + secretName + " is empty: no text in " + name);
        }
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
        return line;
    }
}
