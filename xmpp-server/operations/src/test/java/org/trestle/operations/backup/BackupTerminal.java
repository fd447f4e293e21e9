package org.trestle.operations.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** A terminal that keeps its files in memory, and answers every prompt with one passphrase. */
public final class BackupTerminal implements Terminal {
    public static final String PASSPHRASE = "correct horse battery";

    private final Map<String, byte[]> files = new HashMap<>();
    private final StringBuilder shown = new StringBuilder();

    public String typed = PASSPHRASE;

    /** Runs a command line, checks its exit code, and returns its output. */
    public String run(CommandDispatcher commands, int exit, String line) throws IOException {
        shown.setLength(0);
        assertEquals(
                exit,
                commands.run(new CommandLineInvocation("trestle", List.of(line.split(" "))), this),
                shown::toString);
        return shown.toString();
    }

    public void save(String name, String text) {
        files.put(name, text.getBytes(StandardCharsets.UTF_8));
    }

    public void save(String name, byte[] content) {
        files.put(name, content);
    }

    public void rename(String from, String to) {
        files.put(to, Objects.requireNonNull(files.remove(from)));
    }

    public static void assertContains(String part, String text) {
        assertTrue(text.contains(part), text);
    }

    @Override
    public void out(String text) {
        shown.append(text);
    }

    @Override
    public void err(String text) {
        shown.append(text);
    }

    @Override
    public byte[] file(String name) throws ConsoleException {
        byte[] content = files.get(name);
        if (content == null) {
            throw new ConsoleException("there is no file " + name);
        }
        return content;
    }

    @Override
    public AtomicFileOutputStream create(String name, boolean replace) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        return new AtomicFileOutputStream() {
            @Override
            public void write(byte[] bytes, int offset, int length) {
                content.write(bytes, offset, length);
            }

            @Override
            public String finish() {
                files.put(name, content.toByteArray());
                return name;
            }
        };
    }

    @Override
    public String secret(String prompt) {
        return typed;
    }
}
