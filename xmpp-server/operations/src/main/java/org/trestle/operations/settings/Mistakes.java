package org.trestle.operations.settings;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import org.trestle.base.error.CategorizedFailure;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.shell.ConsoleException;

/** Collects the mistakes in a settings file, so that the operator sees all of them at once. */
final class Mistakes {
    private static final int MAX_SHOWN = 50;
    private static final int MAX_MESSAGE_CHARS = 600;

    @FunctionalInterface
    interface Check {
        void run() throws ConsoleException, IOException;
    }

    private record Mistake(int line, String text) {}

    private final String file;
    private final List<Mistake> shown = new ArrayList<>();
    private int count;

    Mistakes(String file) {
        this.file = file;
    }

    /** Returns the beginning of a message about a setting. The line is 0 if the file omits the setting. */
    String where(int line, String setting) {
        return file + (line > 0 ? ", line " + line : "") + ": " + setting + ": ";
    }

    void add(int line, String setting, String problem) {
        if (count++ < MAX_SHOWN) {
            String text = where(line, setting) + withoutOutcome(problem);
            shown.add(new Mistake(
                    line, text.length() > MAX_MESSAGE_CHARS ? text.substring(0, MAX_MESSAGE_CHARS) + "…" : text));
        }
    }

    /** Returns whether the text of a further mistake would be shown. */
    boolean showsNext() {
        return count < MAX_SHOWN;
    }

    int count() {
        return count;
    }

    /** Runs a check, and records its refusal. Only then is the setting's name computed, which costs more than most checks. */
    void check(int line, Supplier<String> setting, Check check) throws IOException {
        try {
            check.run();
        } catch (ConsoleException | IllegalArgumentException refused) {
            add(line, setting.get(), String.valueOf(refused.getMessage()));
        } catch (RuntimeException failure) {
            if (!(failure instanceof CategorizedFailure refused)) {
                throw failure;
            }
            add(line, setting.get(), refused.operatorMessage());
        }
    }

    /** Removes a command's statement that it has changed nothing, which need not be true of the whole file. */
    static String withoutOutcome(String message) {
        return message.replaceAll("[;.] [Nn]othing was changed", "");
    }

    /** Fails if there is a mistake. A person gets several mistakes on separate lines, and a program gets them in the error. */
    void requireNone(ConsoleRequest request) throws ConsoleException {
        if (count == 0) {
            return;
        }
        List<String> lines = shown.stream()
                .sorted(Comparator.comparingInt(Mistake::line))
                .map(Mistake::text)
                .toList();
        if (count == 1) {
            throw new ConsoleException(lines.get(0) + "; nothing was changed");
        }
        String summary = file + " has " + count + " mistakes; nothing was changed";
        if (request.batch()) {
            throw new ConsoleException(String.join("\n", lines) + "\n" + summary);
        }
        lines.forEach(line -> request.progress(TerminalEscaper.of(line)));
        throw new ConsoleException(summary);
    }
}
