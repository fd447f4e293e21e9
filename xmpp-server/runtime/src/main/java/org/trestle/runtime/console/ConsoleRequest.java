package org.trestle.runtime.console;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/**
 * The parsed arguments of a command invocation.
 *
 * @param arguments the positional arguments that follow the command's name
 * @param options the value of each option; empty for a flag
 * @param batch whether the caller is a program that reads the output only when it is complete
 * @param caller the bare JID or the operator account that has logged in, or null on the node's own socket
 * @param maySeeSecrets false for the role audit, from which a read-only command must hide whatever gives access
 */
public record ConsoleRequest(
        List<String> arguments,
        Map<String, String> options,
        Terminal terminal,
        boolean batch,
        @Nullable String caller,
        boolean maySeeSecrets) {

    /** Creates the request of a caller who has all rights. */
    public ConsoleRequest(
            List<String> arguments,
            Map<String, String> options,
            Terminal terminal,
            boolean batch,
            @Nullable String caller) {
        this(arguments, options, terminal, batch, caller, true);
    }

    public String argument(int index) {
        return arguments.get(index);
    }

    /** Returns the argument, or null if fewer were given. */
    public @Nullable String argumentOrNull(int index) {
        return index < arguments.size() ? arguments.get(index) : null;
    }

    /** Returns whether the only argument is {@code none}, which clears a setting. */
    public boolean isNone() {
        return arguments.size() == 1 && arguments.get(0).equalsIgnoreCase("none");
    }

    public boolean has(String option) {
        return options.containsKey(option);
    }

    /** Returns the value of an option that is on or off, and that was given. */
    public boolean isOn(String option) throws ConsoleException {
        return switch (String.valueOf(option(option)).toLowerCase(Locale.ROOT)) {
            case "on", "true", "yes", "enable" -> true;
            case "off", "false", "no", "disable" -> false;
            default -> throw new ConsoleException(option + " must be on or off; nothing was changed");
        };
    }

    public @Nullable String option(String option) {
        return options.get(option);
    }

    /**
     * Prints a progress message to standard error. Returns false if the operator has disconnected; most commands
     * continue anyway, because they must not stop halfway.
     */
    public boolean progress(String step) {
        try {
            terminal.err(step + "\n");
            return true;
        } catch (IOException failure) {
            return false;
        }
    }

    /**
     * Returns a secret. A value supplied with the request takes precedence. Otherwise the secret is read from the file
     * that {@code option} names ({@code -} is standard input, see {@link SecretFileParser}), or else prompted for, with
     * confirmation if {@code confirm} is set.
     */
    public String secret(String option, String secretName, boolean confirm) throws IOException, ConsoleException {
        String given = terminal.suppliedSecret(option);
        String file = option(option);
        if (file != null && given == null) {
            return SecretFileParser.of(terminal.file(file), secretName, file.equals("-") ? "standard input" : file);
        }
        String first = given == null ? promptFor("Enter " + secretName + ": ", option, secretName) : given;
        if (first.isEmpty()) {
            throw new ConsoleException("the " + secretName + " is empty; nothing was changed");
        }
        if (confirm
                && given == null
                && !first.equals(promptFor("Enter " + secretName + " again: ", option, secretName))) {
            throw new ConsoleException("the two entries do not match; nothing was changed");
        }
        return first;
    }

    /** Like {@link #secret}, for a secret that is only tried. An ambiguous file can do no harm then, so it causes only a warning. */
    public String existingSecret(String option, String secretName) throws IOException, ConsoleException {
        String file = option(option);
        if (file == null || terminal.suppliedSecret(option) != null) {
            return secret(option, secretName, false);
        }
        return acceptWithWarning(
                SecretFileParser.read(terminal.file(file), secretName, file.equals("-") ? "standard input" : file));
    }

    /** Returns a secret that is already in use, and warns if its file is ambiguous. */
    public String acceptWithWarning(SecretFileParser.Reading reading) {
        if (reading.objection() != null) {
            progress("WARNING: " + TerminalEscaper.of(reading.objection()));
        }
        return reading.secret();
    }

    private String promptFor(String prompt, String option, String secretName) throws IOException, ConsoleException {
        try {
            return terminal.secret(prompt);
        } catch (ConsoleException refused) {
            throw new ConsoleException(
                    refused.getMessage() + " (" + option + " FILE reads the " + secretName + " from a file, " + option
                            + " - from standard input)",
                    refused);
        }
    }
}
