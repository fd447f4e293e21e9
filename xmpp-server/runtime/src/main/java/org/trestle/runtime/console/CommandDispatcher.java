package org.trestle.runtime.console;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.config.SpellingSuggestions;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.Console;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** Parses a command line, runs the command, and prints its result. */
public final class CommandDispatcher implements Console {

    private static final Logger log = LoggerFactory.getLogger(CommandDispatcher.class);
    private static final String JSON = "--json";
    private static final String HELP = "--help";

    private final CommandCatalog commands;
    private final @Nullable String unknownCommand;
    private final CommandMatcher matcher;
    private final SuggestedCommands suggestedCommands;

    public CommandDispatcher(List<ConsoleCommand<?>> commands) {
        this(commands, null);
    }

    public CommandDispatcher(CommandCatalog commands) {
        this(commands, null);
    }

    /** @param unknownCommand the error for an unknown command, or null for one that suggests similar commands */
    public CommandDispatcher(List<ConsoleCommand<?>> commands, @Nullable String unknownCommand) {
        this(CommandCatalog.of(commands), unknownCommand);
    }

    private CommandDispatcher(CommandCatalog commands, @Nullable String unknownCommand) {
        this.unknownCommand = unknownCommand;
        this.commands = commands;
        this.matcher = new CommandMatcher(commands);
        this.suggestedCommands = new SuggestedCommands(matcher);
    }

    /** Returns all commands, and builds those that have not been used yet. */
    public List<ConsoleCommand<?>> commands() {
        return commands.all();
    }

    /** Returns all commands in the format of {@code help --json}. */
    public String helpJson() {
        return TerminalEscaper.json(new CommandResult<>(new HelpPage("", commands.all()), HelpPage.FIELDS).json());
    }

    @Override
    public int run(CommandLineInvocation invocation, Terminal terminal) throws IOException {
        return run(invocation, terminal, new ConsoleUser(ConsoleCommand.Permission.CHANGE, false, null));
    }

    /**
     * The user who enters a command.
     *
     * @param permission the user's permission
     * @param mayAbbreviate whether command words may be abbreviated, as long as they stay unambiguous
     * @param name the user's operator account, or null on the node's own socket
     */
    public record ConsoleUser(
            ConsoleCommand.Permission permission,
            boolean mayAbbreviate,
            @Nullable String name) {}

    public int run(CommandLineInvocation invocation, Terminal terminal, ConsoleUser user) throws IOException {
        boolean json = invocation.arguments().contains(JSON);
        CommandResult<?> answer;
        try {
            answer = answer(invocation, terminal, user);
        } catch (ConsoleException refused) {
            String message = String.valueOf(refused.getMessage());
            answer = refused.isPreview()
                    ? CommandResult.preview(refused.code(), message)
                    : CommandResult.failed(refused.code(), message);
        } catch (RuntimeException internalError) {
            // This is the last-resort handler: the operator gets a short message, and the log gets the stack trace.
            log.error("console: internal error in {}", invocation.program(), internalError);
            answer = CommandResult.failed(
                    ConsoleException.INTERNAL, "internal error (see the node's log for details): " + internalError);
        }
        String text =
                user.mayAbbreviate() ? answer.text() : suggestedCommands.forShell(answer.text(), invocation.program());
        terminal.out(json ? TerminalEscaper.json(answer.json()) : TerminalEscaper.lines(text));
        return answer.exit();
    }

    private CommandResult<?> answer(CommandLineInvocation invocation, Terminal terminal, ConsoleUser user)
            throws ConsoleException, IOException {
        List<String> typed = new ArrayList<>();
        if (!invocation.program().equals("trestle")) {
            typed.add(invocation.program());
        }
        typed.addAll(invocation.arguments());
        // Ignore a leading "trestle", which operators may type at the SSH prompt as they would in a shell.
        if (typed.size() > 1 && typed.get(0).equals("trestle")) {
            typed.remove(0);
        }
        boolean json = typed.remove(JSON);
        boolean help = typed.removeAll(List.of(HELP, "-h"));
        int second = invocation.program().equals("trestle") ? 0 : 1;
        if (typed.size() > second && typed.get(second).equals("help")) {
            help = true;
            typed.remove(second);
        }
        if (typed.isEmpty() || typed.getLast().equals("help")) {
            help = true;
            typed.remove("help");
        }
        boolean listsAll = help && typed.remove("--all");
        List<String> original = typed;
        typed = user.mayAbbreviate() ? matcher.expandAbbreviations(typed) : matcher.withOwnProgram(typed);
        ConsoleCommand<?> command = find(typed);
        if (command == null) {
            typed = matcher.normalizeCase(typed);
            command = find(typed);
        }
        if (help) {
            boolean inShell = !user.mayAbbreviate();
            ScreenHelp screen = json || listsAll || unknownCommand != null || !terminal.isScreen()
                    ? null
                    : new ScreenHelp(
                            inShell, text -> inShell ? suggestedCommands.forShell(text, invocation.program()) : text);
            String options = inShell ? "--json, --help and --node DIR" : "--json and --help";
            return new CommandResult<>(HelpPage.of(matcher, typed, options, screen), HelpPage.FIELDS);
        }
        if (command == null) {
            throw unknownCommand == null
                    ? matcher.unknown(CommandMatcher.hasEquivalent(original) ? original : typed)
                    : new ConsoleException(unknownCommand);
        }
        ConsoleRequest request =
                request(command, typed.subList(command.path().size(), typed.size()), terminal, json, user);
        if (!user.permission()
                .covers(command.requiredPermission(request.options().keySet()))) {
            throw new ConsoleException(
                    ErrorCategory.FORBIDDEN,
                    "this account is read-only: it cannot make changes or see secrets (\"user list\" "
                            + "shows the roles)");
        }
        return command.execute(request);
    }

    /** Returns the command that these words begin with, or null. */
    public @Nullable ConsoleCommand<?> find(List<String> typed) {
        return matcher.find(typed);
    }

    private static ConsoleRequest request(
            ConsoleCommand<?> command, List<String> matcher, Terminal terminal, boolean json, ConsoleUser user)
            throws ConsoleException, IOException {
        List<String> arguments = new ArrayList<>();
        Map<String, String> options = new HashMap<>();
        for (int i = 0; i < matcher.size(); i++) {
            String word = matcher.get(i);
            if (!word.startsWith("--")) {
                arguments.add(command.usage().normalize(arguments.size(), word));
                continue;
            }
            int equals = word.indexOf('=');
            String option = equals < 0 ? word : word.substring(0, equals);
            Usage.Parameter known = command.usage()
                    .byFileOption()
                    .getOrDefault(option, command.usage().option(option));
            if (known == null) {
                throw unknownOption(command, option);
            }
            if (known.type() == Usage.Type.FLAG) {
                options.put(option, "");
            } else if (equals >= 0) {
                options.put(option, word.substring(equals + 1));
            } else if (command.usage().hasOptionalValue(option)
                    && (i + 1 == matcher.size() || matcher.get(i + 1).startsWith("--"))) {
                options.put(option, "");
            } else if (++i < matcher.size()) {
                options.put(option, matcher.get(i));
            } else {
                throw new ConsoleException(option + " needs a value; usage: " + command.line());
            }
        }
        readFileOptions(command, arguments, options, terminal, user);
        String missing = command.usage().missing(arguments.size());
        if (missing != null) {
            throw new ConsoleException(missing + " is missing; usage: " + command.line());
        }
        int maxArguments = command.usage().maxArguments();
        if (arguments.size() > maxArguments) {
            throw new ConsoleException(
                    "unexpected argument \"" + arguments.get(maxArguments) + "\"; usage: " + command.line());
        }
        return new ConsoleRequest(
                arguments,
                options,
                terminal,
                json,
                user.name(),
                user.permission().covers(ConsoleCommand.Permission.CHANGE));
    }

    /** Replaces each {@linkplain Usage.Parameter#fileOption file option} with the parameter that it stands for. */
    private static void readFileOptions(
            ConsoleCommand<?> command,
            List<String> arguments,
            Map<String, String> options,
            Terminal terminal,
            ConsoleUser user)
            throws ConsoleException, IOException {
        for (Map.Entry<String, Usage.Parameter> each :
                command.usage().byFileOption().entrySet()) {
            String file = options.remove(each.getKey());
            if (file == null) {
                continue;
            }
            Usage.Parameter parameter = each.getValue();
            int position = command.usage().arguments().indexOf(parameter);
            if (position < 0
                    ? options.containsKey(parameter.name())
                    : position > arguments.size()
                            || arguments.size() >= command.usage().maxArguments()) {
                throw new ConsoleException(
                        each.getKey() + " takes the place of " + parameter.name() + "; usage: " + command.line());
            }
            // A remote operator's file names would select files of the node, which a command could then show.
            if (user.name() != null && !file.equals("-")) {
                throw new ConsoleException(
                        "over SSH, " + each.getKey() + " reads only standard input, which is named -");
            }
            String value = SecretFileParser.of(
                    terminal.file(file), Usage.fieldOf(each.getKey()), file.equals("-") ? "standard input" : file);
            if (position < 0) {
                options.put(parameter.name(), value);
            } else {
                arguments.add(position, value);
            }
        }
    }

    private static ConsoleException unknownOption(ConsoleCommand<?> command, String option) {
        List<String> known = new ArrayList<>(
                command.usage().options().stream().map(Usage.Parameter::name).toList());
        known.addAll(command.usage().byFileOption().keySet());
        known.add(JSON);
        known.add(HELP);
        List<String> suggestions = SpellingSuggestions.similar(option, known);
        return new ConsoleException("unknown option " + option + "; "
                + (suggestions.isEmpty()
                        ? "usage: " + command.line()
                        : "did you mean " + SpellingSuggestions.alternatives(suggestions) + "?"));
    }
}
