package org.trestle.node.console;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.Obstacle;
import org.trestle.node.config.Words;
import org.trestle.node.shell.Console;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.shell.Invocation;
import org.trestle.node.shell.Terminal;
import org.trestle.turn.journal.Printable;

/** Parses a command line, runs the command, and prints its result. */
public final class Commands implements Console {
    private static final Logger log = LoggerFactory.getLogger(Commands.class);
    private static final String JSON = "--json";
    private static final String HELP = "--help";

    private static final Fields<Page> HELP_PAGE = Fields.<Page>of()
            .with("text", Schema.TEXT, Page::text)
            .with("commands", Schema.list(Verb.TOLD), Page::commands)
            .said(Page::text);

    private final List<Verb<?>> verbs;
    private final CommandWords words;
    private final Proposals proposals;

    /** The result of the help command. */
    private record Page(String text, List<Verb<?>> commands) {}

    public Commands(List<Verb<?>> verbs) {
        this.verbs = List.copyOf(verbs);
        this.words = new CommandWords(verbs);
        this.proposals = new Proposals(words);
    }

    public List<Verb<?>> verbs() {
        return verbs;
    }

    /** Returns all commands in the format of {@code help --json}. */
    public String described() {
        return Printable.json(new Answer<>(new Page("", verbs), HELP_PAGE).json());
    }

    @Override
    public int run(Invocation invocation, Terminal terminal) throws IOException {
        return run(invocation, terminal, new Typist(Verb.Right.CHANGE, false));
    }

    /**
     * The user who enters a command.
     *
     * @param right the user's permission
     * @param brief whether command words may be abbreviated, as long as they stay unambiguous
     */
    public record Typist(Verb.Right right, boolean brief) {}

    public int run(Invocation invocation, Terminal terminal, Typist typist) throws IOException {
        boolean json = invocation.arguments().contains(JSON);
        Answer<?> answer;
        try {
            answer = answer(invocation, terminal, typist);
        } catch (ConsoleException refused) {
            answer = Answer.failed(String.valueOf(refused.getMessage()));
        } catch (RuntimeException ours) {
            // Last-resort handler: the operator gets a short message, and the log gets the stack trace.
            log.error("console: internal error in {}", invocation.program(), ours);
            answer = Answer.failed("internal error (see the node's log for details): " + ours);
        }
        String text = typist.brief() ? answer.text() : proposals.inShell(answer.text(), invocation.program());
        terminal.out(json ? Printable.json(answer.json()) : Printable.lines(text));
        return answer.exit();
    }

    private Answer<?> answer(Invocation invocation, Terminal terminal, Typist typist)
            throws ConsoleException, IOException {
        List<String> typed = new ArrayList<>();
        if (!invocation.program().equals("trestle")) {
            typed.add(invocation.program());
        }
        typed.addAll(invocation.arguments());
        if (typed.size() > 1
                && typed.get(0).equals("trestle")) { // the shell form of a command, entered at the SSH prompt
            typed.remove(0);
        }
        boolean json = typed.remove(JSON);
        boolean help = typed.removeAll(List.of(HELP, "-h"));
        int second = invocation.program().equals("trestle") ? 0 : 1;
        if (typed.size() > second && typed.get(second).equals("help")) {
            help = true;
            typed.remove(second);
        }
        if (typed.isEmpty() || typed.get(typed.size() - 1).equals("help")) {
            help = true;
            typed.remove("help");
        }
        if (typist.brief()) {
            typed = words.inFull(typed);
        }
        Verb<?> verb = find(typed);
        if (verb == null) {
            typed = words.inOurCase(typed);
            verb = find(typed);
        }
        if (help) {
            return help(
                    verb != null && verb.path().size() == typed.size() ? verb : null,
                    typed,
                    typist.brief() ? "--json and --help" : "--json, --help and --node DIR");
        }
        if (verb == null) {
            throw words.unknown(typed);
        }
        Request request = request(verb, typed.subList(verb.path().size(), typed.size()), terminal, json);
        if (!typist.right().covers(verb.needs(request.options().keySet()))) {
            throw new ConsoleException(
                    Obstacle.FORBIDDEN,
                    "this account is read-only: it cannot make changes or see secrets (\"user list\" "
                            + "shows the roles)");
        }
        return verb.answer(request);
    }

    /** Returns the command that these words begin with, or null. */
    public @Nullable Verb<?> find(List<String> typed) {
        return words.find(typed);
    }

    private static Request request(Verb<?> verb, List<String> words, Terminal terminal, boolean json)
            throws ConsoleException {
        List<String> arguments = new ArrayList<>();
        Map<String, String> options = new HashMap<>();
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            if (!word.startsWith("--")) {
                arguments.add(verb.usage().meant(arguments.size(), word));
                continue;
            }
            int equals = word.indexOf('=');
            String option = equals < 0 ? word : word.substring(0, equals);
            Usage.Parameter known = verb.usage().option(option);
            if (known == null) {
                throw noOption(verb, option);
            }
            if (known.type() == Usage.Type.FLAG) {
                options.put(option, "");
            } else if (equals >= 0) {
                options.put(option, word.substring(equals + 1));
            } else if (verb.usage().standsAlone(option)
                    && (i + 1 == words.size() || words.get(i + 1).startsWith("--"))) {
                options.put(option, "");
            } else if (++i < words.size()) {
                options.put(option, words.get(i));
            } else {
                throw new ConsoleException(option + " needs a value; usage: " + verb.line());
            }
        }
        String missing = verb.usage().missing(arguments.size());
        if (missing != null) {
            throw new ConsoleException(missing + " is missing; usage: " + verb.line());
        }
        int most = verb.usage().most();
        if (arguments.size() > most) {
            throw new ConsoleException("unexpected argument \"" + arguments.get(most) + "\"; usage: " + verb.line());
        }
        return new Request(arguments, options, terminal, json);
    }

    private static ConsoleException noOption(Verb<?> verb, String option) {
        List<String> known = new ArrayList<>(
                verb.usage().options().stream().map(Usage.Parameter::name).toList());
        known.add(JSON);
        known.add(HELP);
        List<String> near = Words.near(option, known);
        return new ConsoleException("unknown option " + option + "; "
                + (near.isEmpty() ? "usage: " + verb.line() : "did you mean " + Words.alternatives(near) + "?"));
    }

    /**
     * Returns the help for the commands that begin with the typed words.
     *
     * @param options the options that all commands accept
     */
    private Answer<?> help(@Nullable Verb<?> verb, List<String> typed, String options) throws ConsoleException {
        List<Verb<?>> shown = words.under(typed);
        if (shown.isEmpty()) {
            Verb<?> found = find(typed);
            if (found == null) {
                throw words.unknown(typed);
            }
            shown = List.of(found);
        }
        int width = shown.stream()
                .mapToInt(candidate -> candidate.line().length())
                .max()
                .orElse(0);
        StringBuilder text = new StringBuilder();
        for (Verb<?> candidate : shown) {
            text.append(candidate.line())
                    .append(" ".repeat(width - candidate.line().length() + 2))
                    .append(candidate.summary())
                    .append('\n');
        }
        if (verb == null || shown.size() > 1) {
            text.append("Every command accepts " + options + ".\n");
        }
        return new Answer<>(new Page(text.toString(), shown), HELP_PAGE);
    }
}
