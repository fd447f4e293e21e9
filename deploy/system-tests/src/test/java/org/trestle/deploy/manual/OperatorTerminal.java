package org.trestle.deploy.manual;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.Shell;

/** Root's shell on a terminal of a test machine, with an operator who pastes commands and types a password at each prompt. */
final class OperatorTerminal implements AutoCloseable {
    /** The operator's answer to every prompt for a password or a passphrase. */
    static final String PASSWORD = "lantern-orchid-47-viaduct";

    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final Pattern PROMPT = Pattern.compile("(Enter .*(password|passphrase).*|.*[Pp]assword): ?");
    private static final Pattern CONTROL = Pattern.compile("\r|\\e\\[[\\d;?]*[A-Za-z]|\\e[78]");
    private static final String LOGIN =
            "cd /root && HOME=/root SHELL=/bin/bash TERM=dumb PAGER=cat exec script --quiet --return --command \"$0\" /dev/null";

    private final Path screen;
    private final Process process;
    private final Writer keyboard;
    private int answeredLength;

    /**
     * Starts the commands. They end at the first one that fails.
     *
     * @param shell the command prefix that runs a shell command on the machine
     * @param screen the file that receives the output
     */
    OperatorTerminal(List<String> shell, String commands, Path screen) throws IOException {
        this.screen = screen;
        List<String> words = new ArrayList<>(shell);
        words.addAll(List.of(LOGIN, "set -e\n" + commands));
        process = new ProcessBuilder(words)
                .redirectErrorStream(true)
                .redirectOutput(screen.toFile())
                .start();
        keyboard = process.outputWriter(UTF_8);
    }

    /** Waits for commands that run at the same time, and returns their results in the same order. */
    static List<Shell.Result> await(List<OperatorTerminal> terminals) {
        Await.untilTrue(
                TIMEOUT,
                () -> "the commands finish; their output:\n"
                        + terminals.stream().map(OperatorTerminal::text).toList(),
                () -> {
                    terminals.forEach(OperatorTerminal::answerPrompt);
                    return terminals.stream().noneMatch(terminal -> terminal.process.isAlive());
                });
        return terminals.stream()
                .map(terminal -> new Shell.Result(terminal.process.exitValue(), terminal.text()))
                .toList();
    }

    private void answerPrompt() {
        String text = text();
        String lastLine = text.substring(text.lastIndexOf('\n') + 1);
        if (text.length() > answeredLength && PROMPT.matcher(lastLine).matches()) {
            answeredLength = text.length();
            try {
                keyboard.write(PASSWORD + "\n");
                keyboard.flush();
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
    }

    private String text() {
        try {
            return CONTROL.matcher(new String(Files.readAllBytes(screen), UTF_8))
                    .replaceAll("");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public void close() {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
    }
}
