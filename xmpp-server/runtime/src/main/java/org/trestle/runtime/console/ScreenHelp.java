package org.trestle.runtime.console;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Formats the help for a terminal of 80 columns. An overview also fits its 24 lines. */
final class ScreenHelp {
    private static final int COLUMNS = 80;
    private static final String XMPP = "xmpp";

    /** A bracketed option, or a word. Lines are broken between these. */
    private static final Pattern UNBREAKABLE = Pattern.compile("\\[--[^]]*]\\S*|\\S+");

    private static final String MAIN_COMMANDS = """
            Form a cluster, and connect call bridges:
              xmpp domain <domain>                 sets the server's domain
              xmpp certs <key-file> <crt-file>     installs this node's certificate
              xmpp cluster initialize              starts a cluster on the first node
              xmpp cluster invite                  creates a token for another node
              xmpp cluster join <address> <token>  adds this node to the cluster
              xmpp callbridge add <name>           admits a call bridge with a new secret
            Keep it running:
              trestle status                       shows the nodes, bridges and alarms
              xmpp callbridge status               shows where the bridges are connected
              xmpp doctor                          finds problems, and says what to do
              trestle node restart                 checks, drains and restarts this node
            """;

    private final boolean inShell;
    private final UnaryOperator<String> qualify;
    private final StringBuilder text = new StringBuilder();

    /** @param qualify completes the commands that a summary names, which must happen before it is wrapped */
    ScreenHelp(boolean inShell, UnaryOperator<String> qualify) {
        this.inShell = inShell;
        this.qualify = qualify;
    }

    /** Returns the overview of {@code xmpp}, or else of {@code trestle}. */
    String overview(List<HelpTopic> topics, boolean ofXmpp) {
        String program = ofXmpp ? XMPP : "trestle";
        text.append(MAIN_COMMANDS).append("\nTopics (\"" + program + " help TOPIC\"):\n");
        topics.stream()
                .filter(topic -> topic.words().startsWith(XMPP) == ofXmpp)
                .collect(Collectors.groupingBy(
                        HelpTopic::category,
                        LinkedHashMap::new,
                        Collectors.mapping(topic -> topic.words().replace("xmpp ", ""), Collectors.joining(", "))))
                .forEach((category, names) -> text.append(String.format(Locale.ROOT, "  %-11s%s\n", category, names)));
        text.append('\n');
        if (ofXmpp) {
            text.append("\"trestle help\" has the topics for calls, TURN, backups and operators.\n");
        } else {
            text.append(
                    inShell ? "\"trestle run\" starts a node, and \"trestle doctor\" also works without one.\n" : "");
            text.append("\"xmpp help\" has the topics for the cluster, call bridges, users and rooms.\n");
        }
        return text + "\"" + program + " help --all\" lists every command.\n";
    }

    /**
     * Returns the help of a topic, a group of commands, or one command.
     *
     * @param selected the command whose options are shown; those of the others are abbreviated
     */
    String page(
            @Nullable HelpTopic topic,
            List<ConsoleCommand<?>> commands,
            @Nullable ConsoleCommand<?> selected,
            String notes) {
        if (topic != null) {
            text.append(topic.summary()).append("\n\n");
        }
        for (ConsoleCommand<?> command : commands) {
            String line = (inShell && !command.words().startsWith(XMPP) ? "trestle " : "") + command.line();
            boolean isComplete = commands.size() == 1 || command.equals(selected) || line.length() <= COLUMNS;
            wrap(isComplete ? line : line.replaceFirst(" \\[--.*", " [OPTION]…"), 0, 8);
            wrap(qualify.apply(command.summary()), 4, 4);
        }
        if (topic != null) {
            text.append("\nExample:\n  ").append(topic.example()).append('\n');
        }
        text.append(notes.isEmpty() ? "" : "\n");
        notes.lines().forEach(note -> wrap(note, 0, 0));
        return text.toString();
    }

    private void wrap(String paragraph, int firstIndent, int indent) {
        StringBuilder line = new StringBuilder(" ".repeat(firstIndent));
        for (Matcher word = UNBREAKABLE.matcher(paragraph); word.find(); ) {
            if (word.start() > 0 && line.length() + 1 + word.group().length() > COLUMNS) {
                text.append(line).append('\n');
                line = new StringBuilder(" ".repeat(indent));
            } else if (word.start() > 0) {
                line.append(' ');
            }
            line.append(word.group());
        }
        text.append(line).append('\n');
    }
}
