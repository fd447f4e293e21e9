package org.trestle.node.manual;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.Usage;

/**
 * Generates the completion script for bash and zsh: a table of the words that may follow each command prefix, and a
 * function that looks them up. The script does not contact a node, so completion is immediate.
 */
public final class ShellCompletion {
    /** The subcommands that {@code trestle} handles without a node's console. */
    private static final List<String> BUILT_IN = List.of("completion", "doctor", "help", "manual", "prepare", "run");

    private static final String FILE = "@file";

    private static final String HEAD = """
            # Completes the command lines of Trestle in bash, and in zsh after "autoload -U bashcompinit && bashcompinit".
            # Made by "trestle completion"; do not change it here.
            _trestle() {
              local current=${COMP_WORDS[COMP_CWORD]} path='' next='' i word
              COMPREPLY=()
              case ${COMP_WORDS[0]##*/} in trestle) ;; *) path=${COMP_WORDS[0]##*/} ;; esac
              for ((i = 1; i < COMP_CWORD; i++)); do
                word=${COMP_WORDS[i]}
                case $word in
                  --node | --config) i=$((i + 1)) ;;
                  -*) ;;
                  *) _trestle_next "$path${path:+ }$word" && path=$path${path:+ }$word ;;
                esac
              done
              case ${COMP_WORDS[COMP_CWORD - 1]} in
                --node) next='@folder' ;;
                --*-file | --config) next='@file' ;;
                *) _trestle_next "$path" || next='' ;;
              esac
              for word in $next; do
                case $word in
                  @file) compopt -o filenames 2>/dev/null; while IFS='' read -r i; do COMPREPLY+=("$i"); done < <(compgen -f -- "$current") ;;
                  @folder) compopt -o filenames 2>/dev/null; while IFS='' read -r i; do COMPREPLY+=("$i"); done < <(compgen -d -- "$current") ;;
                  --*) [[ $current != -* || $word != "$current"* ]] || COMPREPLY+=("$word") ;;
                  *) [[ $word != "$current"* ]] || COMPREPLY+=("$word") ;;
                esac
              done
            }

            # Sets next to what may follow these words; fails when they are no command, nor the beginning of one.
            _trestle_next() {
              case $1 in
            """;
    private static final String TAIL = """
                *) return 1 ;;
              esac
            }

            complete -F _trestle trestle""";

    private ShellCompletion() {}

    public static String of(List<ConsoleCommand<?>> commands) {
        TreeMap<String, Set<String>> next = new TreeMap<>();
        next.put("", new TreeSet<>(BUILT_IN));
        for (ConsoleCommand<?> command : commands) {
            List<String> path = command.path();
            for (int i = 0; i < path.size(); i++) {
                next.computeIfAbsent(String.join(" ", path.subList(0, i)), words -> new TreeSet<>())
                        .add(path.get(i));
            }
            next.computeIfAbsent(command.words(), words -> new TreeSet<>()).addAll(following(command));
        }
        next.put("completion", new TreeSet<>());
        next.put("manual", new TreeSet<>(Manual.PAGES));
        next.put("run", new TreeSet<>(List.of("--config", "--node")));
        next.put("doctor", new TreeSet<>(List.of("--config", "--node", "--json")));
        StringBuilder file = new StringBuilder(HEAD);
        next.forEach((words, all) -> file.append("    '")
                .append(words)
                .append("') next='")
                .append(String.join(" ", all))
                .append("' ;;\n"));
        Set<String> programs = new TreeSet<>();
        commands.forEach(command -> programs.add(command.path().get(0)));
        return file.append(TAIL)
                .append(' ')
                .append(String.join(" ", programs))
                .append('\n')
                .toString();
    }

    private static List<String> following(ConsoleCommand<?> command) {
        Set<String> words = new LinkedHashSet<>(List.of("--help", "--json", "--node"));
        for (Usage.Parameter argument : command.usage().arguments()) {
            words.addAll(argument.choices());
            if (argument.type() == Usage.Type.FILE) {
                words.add(FILE);
            }
        }
        command.usage().options().forEach(option -> words.add(option.name()));
        return new ArrayList<>(words);
    }
}
