package org.trestle.admin.ssh;

import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import org.jline.keymap.KeyMap;
import org.jline.reader.Binding;
import org.jline.reader.Candidate;
import org.jline.reader.LineReader;
import org.jline.reader.LineReaderBuilder;
import org.jline.reader.ParsedLine;
import org.jline.reader.Parser;
import org.jline.reader.Reference;
import org.jline.reader.impl.history.DefaultHistory;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.CommandMatcher;
import org.trestle.runtime.console.CompletionSuggester;
import org.trestle.runtime.console.CompletionSuggester.Suggestion;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The interactive prompt, with Tab completion, {@code ?} help and a session history that omits lines that may contain
 * secrets.
 */
final class Prompt {
    private static final int MAX_HISTORY_LINES = 500;

    private final String text;
    private final SshTerminal screen;
    private final Help help;
    private final LineReader reader;
    private ConsoleCommand.Permission right = ConsoleCommand.Permission.LOOK;

    /** The commands and argument values that the prompt offers in Tab completion and help. */
    record Help(List<ConsoleCommand<?>> verbs, CompletionSuggester.Values values) {
        CompletionSuggester of(ConsoleCommand.Permission right) {
            return new CompletionSuggester(
                    verbs.stream()
                            .filter(command -> right.covers(command.permission()))
                            .toList(),
                    values);
        }

        /**
         * Returns whether a typed line may contain a secret, such as a password argument. A line that matches no
         * command may be a mistyped one. Such a line counts as secret if it has enough words to include the secret
         * argument of any command.
         */
        boolean isSecret(List<String> typed) {
            CommandMatcher commands = new CommandMatcher(verbs);
            List<String> words;
            try {
                words = commands.expandAbbreviations(typed);
            } catch (ConsoleException ambiguous) {
                words = typed;
            }
            return isSecret(commands.find(words), words.size());
        }

        private boolean isSecret(@Nullable ConsoleCommand<?> meant, int words) {
            return verbs.stream()
                    .filter(command -> meant == null || meant.equals(command))
                    .anyMatch(command -> {
                        List<Usage.Parameter> arguments = command.usage().arguments();
                        for (int i = 0; i < arguments.size(); i++) {
                            if (arguments.get(i).type() == Usage.Type.SECRET
                                    && words > command.path().size() + i) {
                                return true;
                            }
                        }
                        return false;
                    });
        }
    }

    Prompt(String node, SshTerminal screen, Help help) {
        this.text = TerminalEscaper.of(node) + "> ";
        this.screen = screen;
        this.help = help;
        this.reader = LineReaderBuilder.builder()
                .terminal(screen.terminal())
                .parser(CommandLineRunner.PARSER)
                .completer((same, line, candidates) -> complete(line, candidates))
                .history(new SecretFreeHistory())
                .variable(LineReader.HISTORY_SIZE, MAX_HISTORY_LINES)
                .option(LineReader.Option.DISABLE_EVENT_EXPANSION, true)
                .option(LineReader.Option.CASE_INSENSITIVE, true)
                .build();
        reader.getWidgets().put("what-next", this::showHelp);
        for (KeyMap<Binding> keys : reader.getKeyMaps().values()) {
            keys.bind(new Reference("what-next"), "?");
        }
    }

    String read(ConsoleCommand.Permission callerRight) {
        right = callerRight;
        return reader.readLine(text);
    }

    /** The command history, which is kept in memory for the duration of the session. */
    private final class SecretFreeHistory extends DefaultHistory {
        @Override
        public void add(Instant time, String line) {
            if (!line.isBlank() && !help.isSecret(CommandLineRunner.words(line))) {
                super.add(time, line);
            }
        }
    }

    private void complete(ParsedLine line, List<Candidate> candidates) {
        List<String> before = line.words().subList(0, line.wordIndex());
        String start = line.word().substring(0, line.wordCursor());
        for (Suggestion next : help.of(right).next(before, start)) {
            String word = next.word();
            if (word != null) {
                candidates.add(new Candidate(TerminalEscaper.of(word)));
            }
        }
    }

    /**
     * Shows help as soon as {@code ?} is typed, leaving the line unchanged. Inside an argument, {@code ?} is an
     * ordinary character.
     */
    private boolean showHelp() {
        ParsedLine line = CommandLineRunner.PARSER.parse(
                reader.getBuffer().upToCursor(), reader.getBuffer().cursor(), Parser.ParseContext.COMPLETE);
        List<String> before = line.words().subList(0, line.wordIndex());
        List<Suggestion> next = help.of(right).next(before, line.word());
        if (next.isEmpty() && !line.word().isEmpty()) {
            reader.getBuffer().write('?');
            return true;
        }
        int width = next.stream().mapToInt(each -> each.shown().length()).max().orElse(0);
        String shown = next.stream()
                .map(each -> ("  " + each.shown()
                                + " ".repeat(width - each.shown().length() + 2) + each.description())
                        .stripTrailing())
                .collect(Collectors.joining("\n"));
        reader.printAbove(LineWrapper.of(
                text + TerminalEscaper.of(reader.getBuffer().toString()) + "?\n"
                        + (next.isEmpty() ? "  no further arguments" : TerminalEscaper.lines(shown)),
                screen.width()));
        return true;
    }
}
