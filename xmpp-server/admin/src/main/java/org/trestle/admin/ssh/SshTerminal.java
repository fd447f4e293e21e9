package org.trestle.admin.ssh;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import org.apache.sshd.server.Environment;
import org.apache.sshd.server.Signal;
import org.jline.reader.EndOfFileException;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.UserInterruptException;
import org.jline.terminal.Size;
import org.jline.terminal.impl.ExternalTerminal;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** The terminal of an SSH client. Output is wrapped to its width. */
final class SshTerminal implements Terminal, Closeable {
    private static final int DEFAULT_WIDTH = 80;
    private static final int DEFAULT_HEIGHT = 24;

    private final org.jline.terminal.Terminal terminal;

    private SshTerminal(org.jline.terminal.Terminal terminal) {
        this.terminal = terminal;
    }

    static SshTerminal open(Environment environment, InputStream in, OutputStream out) throws IOException {
        org.jline.terminal.Terminal terminal =
                new ExternalTerminal("ssh", type(environment), in, out, StandardCharsets.UTF_8);
        terminal.setSize(size(environment));
        environment.addSignalListener(
                (channel, signal) -> {
                    terminal.setSize(size(environment));
                    terminal.raise(org.jline.terminal.Terminal.Signal.WINCH);
                },
                Signal.WINCH);
        return new SshTerminal(terminal);
    }

    /**
     * Maps the client's terminal type to one of JLine's built-in types. For any other type, JLine would run an external
     * program.
     */
    private static String type(Environment environment) {
        String type = environment.getEnv().getOrDefault(Environment.ENV_TERM, "dumb");
        if (type.startsWith("screen") || type.startsWith("tmux")) {
            return "screen";
        }
        return type.equals("dumb") ? "dumb" : "xterm";
    }

    private static Size size(Environment environment) {
        return Size.of(
                number(environment, Environment.ENV_COLUMNS, DEFAULT_WIDTH),
                number(environment, Environment.ENV_LINES, DEFAULT_HEIGHT));
    }

    private static int number(Environment environment, String name, int defaultValue) {
        try {
            int number = Integer.parseInt(environment.getEnv().getOrDefault(name, "0"));
            return number < 1 ? defaultValue : Math.min(number, 1000);
        } catch (NumberFormatException exception) {
            return defaultValue;
        }
    }

    org.jline.terminal.Terminal terminal() {
        return terminal;
    }

    int width() {
        return terminal.getSize().getColumns();
    }

    static ConsoleException notUploaded(String name) {
        return new ConsoleException(
                name.indexOf('/') >= 0
                        ? "file names cannot contain directories here; upload " + name + " with sftp first"
                        : "no file " + name + " was uploaded with sftp");
    }

    @Override
    public boolean isScreen() {
        return !terminal.getType().equals("dumb");
    }

    @Override
    public void out(String text) {
        terminal.writer().print(LineWrapper.of(text, width()));
        terminal.flush();
    }

    @Override
    public void live(String text) throws IOException {
        out(text);
        if (terminal.writer().checkError()) {
            throw new IOException("the client has disconnected");
        }
    }

    @Override
    public void err(String text) {
        out(TerminalEscaper.lines(text));
    }

    @Override
    public byte[] file(String name) throws ConsoleException {
        throw name.equals("-")
                ? new ConsoleException("standard input is not available here; omit the option to be prompted")
                : notUploaded(name);
    }

    /** Prompts without echo and without recording history. */
    @Override
    public String secret(String prompt) throws ConsoleException {
        LineReader reader = LineReaderBuilder.builder()
                .terminal(terminal)
                .variable(LineReader.DISABLE_HISTORY, true)
                .variable(LineReader.DISABLE_COMPLETION, true)
                .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                .build();
        try {
            return reader.readLine(TerminalEscaper.of(prompt), '\0');
        } catch (UserInterruptException | EndOfFileException failure) {
            throw new ConsoleException("nothing was typed", failure);
        }
    }

    @Override
    public void close() throws IOException {
        terminal.close();
    }
}
