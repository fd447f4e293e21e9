package org.trestle.runtime.console;

import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.ConsoleException;

/** The result of a request for help. */
record HelpPage(String text, List<ConsoleCommand<?>> commands) {
    /** The maximum width of the usage column in the complete list. A longer usage text does not widen the column. */
    private static final int MAX_USAGE_COLUMNS = 81;

    static final OutputFields<HelpPage> FIELDS =
            OutputFields.of(fields -> fields.with("text", OutputSchema.TEXT, HelpPage::text)
                    .with("commands", OutputSchema.list(ConsoleCommand.FIELDS), HelpPage::commands)
                    .withText(HelpPage::text));

    /**
     * Returns the help for a topic, or for the commands that begin with the typed words.
     *
     * @param options the options that all commands accept
     * @param screen the format for a terminal, or null for one line per command
     */
    static HelpPage of(CommandMatcher matcher, List<String> typed, String options, @Nullable ScreenHelp screen)
            throws ConsoleException {
        List<ConsoleCommand<?>> shown = matcher.under(typed);
        List<HelpTopic> topics = HelpTopic.all(matcher.under(List.of()));
        HelpTopic topic = topics.stream()
                .filter(each -> each.words().equals(String.join(" ", typed)))
                .findFirst()
                .orElse(null);
        if (topic != null && (screen != null || shown.isEmpty())) {
            shown = matcher.under(List.of()).stream().filter(topic::contains).toList();
        }
        ConsoleCommand<?> found = matcher.find(typed);
        if (shown.isEmpty()) {
            if (found == null) {
                throw matcher.unknown(typed);
            }
            shown = List.of(found);
        }
        ConsoleCommand<?> selected = found != null && found.path().size() == typed.size() ? found : null;
        String notes = (selected == null ? "" : fileOptions(selected))
                + (selected == null || shown.size() > 1 ? "Every command accepts " + options + ".\n" : "");
        if (screen == null) {
            return new HelpPage(list(shown) + notes, shown);
        }
        boolean isOverview = typed.isEmpty() || typed.equals(List.of("xmpp"));
        return new HelpPage(
                isOverview ? screen.overview(topics, !typed.isEmpty()) : screen.page(topic, shown, selected, notes),
                shown);
    }

    private static String fileOptions(ConsoleCommand<?> command) {
        return command.usage().byFileOption().keySet().stream()
                .map(option -> option + " FILE reads the " + Usage.fieldOf(option)
                        + " from a file, or with - from standard input.\n")
                .collect(Collectors.joining());
    }

    private static String list(List<ConsoleCommand<?>> commands) {
        int width = commands.stream()
                .mapToInt(command -> command.line().length())
                .filter(length -> length <= MAX_USAGE_COLUMNS)
                .max()
                .orElse(0);
        return commands.stream()
                .map(command -> command.line()
                        + " ".repeat(Math.max(0, width - command.line().length()) + 2) + command.summary() + "\n")
                .collect(Collectors.joining());
    }
}
