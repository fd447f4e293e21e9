package org.trestle.deploy.diagnostics;

import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.support.Await;
import org.trestle.deploy.support.NodeProcess;

/** The remedy of an active alarm, whose commands a test runs as an operator would: exactly as they are printed. */
public record Advice(String remedy) {

    private static final Pattern QUOTED = Pattern.compile("\"([^\"]+)\"");

    /** Waits until the node shows an alarm whose type matches the expression. */
    public static Advice await(NodeProcess node, String type) {
        Pattern alarm = Pattern.compile("\"type\":\"(?:" + type + ")\".*?\"cure\":\"((?:[^\"\\\\]|\\\\.)*+)\"");
        return Await.until(
                Await.TIMEOUT, () -> node + " shows " + type + ": " + node.tryCommand("xmpp", "alarms"), () -> {
                    Matcher found = alarm.matcher(String.valueOf(node.tryCommand("xmpp", "alarms", "--json")));
                    return found.find() ? new Advice(found.group(1).replace("\\\"", "\"")) : null;
                });
    }

    /** Returns the last quoted command. A remedy that has several ends with the one that changes something. */
    public String lastCommand() {
        List<String> all = commands();
        return all.get(all.size() - 1);
    }

    public List<String> commands() {
        List<String> all = QUOTED.matcher(remedy)
                .results()
                .map(command -> command.group(1))
                .toList();
        assertFalse(all.isEmpty(), remedy);
        return all;
    }

    /** Runs a command of a remedy, which must succeed, and returns its output. */
    public static String run(NodeProcess node, String command) {
        return node.command(command.replaceFirst("^trestle ", "").split(" "));
    }
}
