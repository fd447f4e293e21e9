package org.trestle.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** An operator in a shell, whose files and variables are in memory. */
final class SettingsOperator {
    static final String SECRET = "a-secret-that-must-never-be-shown";

    final Map<String, byte[]> files = new ConcurrentHashMap<>();

    /** Whether the operator's process has ended. The node notices that when it checks the connection. */
    volatile boolean hasDisconnected;

    record Result(int exit, String text) {}

    SettingsOperator() {
        save("secret", SECRET + "\n");
    }

    void save(String name, String text) {
        files.put(name, text.getBytes(UTF_8));
    }

    Result attempt(CommandDispatcher node, String line) throws IOException {
        return attempt(node, line, new CommandDispatcher.ConsoleUser(ConsoleCommand.Permission.CHANGE, false, null));
    }

    Result attempt(CommandDispatcher node, String line, CommandDispatcher.ConsoleUser user) throws IOException {
        StringBuilder shown = new StringBuilder();
        Terminal terminal = new Terminal() {
            @Override
            public void out(String text) {
                shown.append(text);
            }

            @Override
            public void err(String text) {
                shown.append(text);
            }

            @Override
            public void live(String text) throws IOException {
                if (hasDisconnected) {
                    throw new IOException("broken pipe");
                }
            }

            @Override
            public byte[] file(String name) throws ConsoleException {
                byte[] content = files.get(name.replaceFirst("^\\./", ""));
                if (content == null) {
                    throw new ConsoleException("there is no file " + name + " here");
                }
                return content;
            }

            @Override
            public String variable(String name) throws ConsoleException {
                return new String(file(name.toLowerCase(Locale.ROOT)), UTF_8);
            }

            @Override
            public String secret(String prompt) {
                throw new AssertionError("automation is never prompted: " + prompt);
            }
        };
        int exit = node.run(new CommandLineInvocation("trestle", List.of(line.split(" "))), terminal, user);
        assertFalse(line.startsWith("settings") && shown.indexOf(SECRET) >= 0, shown::toString);
        return new Result(exit, shown.toString());
    }

    String run(CommandDispatcher node, String line) throws IOException {
        Result result = attempt(node, line);
        assertEquals(0, result.exit(), result.text());
        return result.text();
    }

    /** Applies a text, and returns whether that has changed something. */
    boolean apply(CommandDispatcher node, String text, String options) throws IOException {
        save("s.conf", text);
        return run(node, "settings apply s.conf --json" + options).contains("\"changed\":true");
    }

    /** Saves each secret that an export refers to, from the file that {@code source} names for its reference. */
    void supplySecrets(String export, UnaryOperator<String> source) {
        Pattern.compile("\"secrets/([^\"]+)\"")
                .matcher(export)
                .results()
                .forEach(each -> files.put(
                        "secrets/" + each.group(1), Objects.requireNonNull(files.get(source.apply(each.group(1))))));
    }
}
