package org.trestle.runtime.console;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** Remembers the operator's input, so that a repeated command neither prompts again nor finds its standard input empty. */
final class CachingTerminal implements Terminal {
    private final Terminal terminal;
    private final Map<String, byte[]> files = new HashMap<>();
    private final Map<String, String> secrets = new HashMap<>();

    CachingTerminal(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public byte[] file(String name) throws IOException, ConsoleException {
        byte[] content = files.get(name);
        if (content == null) {
            content = terminal.file(name);
            files.put(name, content);
        }
        return content.clone();
    }

    @Override
    public String variable(String name) throws IOException, ConsoleException {
        return terminal.variable(name);
    }

    @Override
    public String secret(String prompt) throws IOException, ConsoleException {
        String secret = secrets.get(prompt);
        if (secret == null) {
            secret = terminal.secret(prompt);
            secrets.put(prompt, secret);
        }
        return secret;
    }

    @Override
    public @Nullable String suppliedSecret(String option) throws ConsoleException {
        return terminal.suppliedSecret(option);
    }

    @Override
    public @Nullable String localPath(String name) {
        return terminal.localPath(name);
    }

    @Override
    public InputStream open(String name) throws IOException, ConsoleException {
        return terminal.open(name);
    }

    @Override
    public @Nullable List<String> list(String name) throws IOException, ConsoleException {
        return terminal.list(name);
    }

    @Override
    public AtomicFileOutputStream create(String name, boolean replace) throws IOException, ConsoleException {
        return terminal.create(name, replace);
    }

    @Override
    public void out(String text) throws IOException {
        terminal.out(text);
    }

    @Override
    public void err(String text) throws IOException {
        terminal.err(text);
    }

    @Override
    public void live(String text) throws IOException, ConsoleException {
        terminal.live(text);
    }
}
