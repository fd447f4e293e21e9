package org.trestle.node;

import ch.qos.logback.classic.Level;
import java.io.FileDescriptor;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.node.config.ConfigurationException;
import org.trestle.node.console.Commands;
import org.trestle.node.console.Finding;
import org.trestle.node.console.Verb;
import org.trestle.node.doctor.Verdict;
import org.trestle.node.shell.ConsoleClient;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.shell.Invocation;
import org.trestle.node.shell.NodeStart;
import org.trestle.node.shell.Pulse;

/**
 * The entry point of {@code trestle doctor}. It queries the node if it is running, and otherwise diagnoses why it is
 * not.
 */
public final class DoctorMain {
    static {
        Locale.setDefault(Locale.ROOT); // see Main
    }

    private static final String JSON = "--json";
    private static final String WORDS = "trestle doctor [--config FILE] [--node DIR] [--json]";
    private static final String USAGE =
            WORDS + "\n  checks that users, call bridges and media can connect, and names causes and "
                    + "remedies; also works without a running node\n";

    private DoctorMain() {}

    public static void main(String[] words) throws IOException {
        if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof ch.qos.logback.classic.Logger root) {
            root.setLevel(Level.OFF); // the first line of output must be the cause
        }
        System.exit(run(Main.typed(words), Main.utf8(FileDescriptor.out)));
    }

    static int run(List<String> words, PrintStream out) throws IOException {
        if (words.contains("--help") || words.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        List<String> others = new ArrayList<>(words);
        boolean json = others.remove(JSON);
        Main.Arguments arguments;
        try {
            arguments = Main.Arguments.of(others, WORDS);
        } catch (ConfigurationException wrong) {
            return tell(json, out, () -> {
                throw new ConsoleException(String.valueOf(wrong.getMessage()).replace("\n", "; usage: "));
            });
        }
        List<Finding> findings;
        try {
            boolean isPackaged =
                    arguments.config() == null && arguments.data() == null && Files.isReadable(NodeStart.PACKAGED);
            NodeOptions options =
                    NodeOptions.load(isPackaged ? NodeStart.PACKAGED : arguments.config(), arguments.data());
            Path data = options.node().data();
            if (!Pulse.isFelt(data)) {
                findings = List.of(Absent.frozen(data));
            } else if (ConsoleClient.isRunning(data)) {
                List<String> typed = new ArrayList<>(List.of("--node", data.toString(), "doctor"));
                if (json) {
                    typed.add(JSON);
                }
                return ConsoleClient.type("xmpp", typed);
            } else {
                findings = Absent.findings(
                        options.node(),
                        isPackaged ? NodeStart.packaged() : program("run", arguments),
                        program("doctor", arguments));
            }
        } catch (ConfigurationException wrong) {
            findings = List.of(Absent.wrong(String.valueOf(wrong.getMessage())));
        }
        Verdict verdict = new Verdict(findings, List.of());
        return tell(json, out, () -> verdict);
    }

    /** Supplies the verdict, or fails with the reason why there is none. */
    @FunctionalInterface
    private interface Saying {
        Verdict say() throws ConsoleException;
    }

    private static int tell(boolean json, PrintStream out, Saying saying) throws IOException {
        List<String> typed = json ? List.of("doctor", JSON) : List.of("doctor");
        return new Commands(List.of(Verb.look("doctor", "", "", Verdict.TOLD, request -> saying.say())))
                .run(new Invocation("trestle", typed), new Help.Screen(out));
    }

    /** Returns the command line that runs {@code verb} for the same node. */
    private static String program(String verb, Main.Arguments node) {
        return "trestle " + verb + (node.config() == null ? "" : " --config " + node.config())
                + (node.data() == null ? "" : " --node " + node.data());
    }
}
