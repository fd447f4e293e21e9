package org.trestle.node.support;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.node.console.Await;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Commands;
import org.trestle.node.console.Request;
import org.trestle.node.console.Saved;
import org.trestle.node.console.Usage;
import org.trestle.node.console.Verb;
import org.trestle.node.people.Everyone;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.shell.NewFile;
import org.trestle.node.watch.Watch;

/**
 * The {@code support bundle} command, which collects the information needed to diagnose a fault remotely. It runs every
 * read-only command, so new commands are included automatically. Commands that show secrets are not read-only, and all
 * text also passes through {@link Redaction}.
 */
public final class SupportCommands implements Capability {
    private static final String SUBJECT = "support";
    private static final String DOCTOR = "xmpp doctor";
    private static final String FORCE = "--force";
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** The maximum number of call bridges whose connection is probed. */
    private static final int MOST_PROBES = 3;

    /** The commands that are run on each node separately. */
    private static final List<String> OF_ONE_NODE = List.of(
            "xmpp",
            "xmpp cluster status",
            "xmpp cluster fingerprint",
            "turn",
            "turn status",
            "dns",
            "syslog server list");

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final Commands commands;
    private final Parts parts;

    /**
     * The dependencies.
     *
     * @param secrets supplies the secrets that the cluster stores in plaintext
     * @param executor handles requests from other nodes
     */
    public record Parts(
            Everyone everyone,
            Watch watch,
            Facts facts,
            Supplier<List<String>> secrets,
            CallBridges callBridges,
            Executor executor,
            InstantSource clock) {}

    /** @param commands the commands whose output is collected */
    public SupportCommands(Commands commands, Parts parts) {
        this.commands = commands;
        this.parts = parts;
    }

    @Override
    public String name() {
        return "support";
    }

    @Override
    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<SupportCommands, ?>> definitions() {
        return List.of(CommandDefinition.change(
                "support bundle",
                "[<name>] [--force]",
                "writes what all nodes know of themselves into one file, for whoever helps; it has no secret",
                Saved.TOLD,
                SupportCommands::bundle));
    }

    /** Registers the handler for requests from other nodes. */
    @Override
    public void begin() {
        parts.everyone().answer(SUBJECT, question -> CompletableFuture.supplyAsync(this::ofThisNode, parts.executor()));
    }

    /** Collects this node's files. They are redacted here as well, so that no secret leaves the node. */
    private List<List<String>> ofThisNode() {
        Redaction redaction = new Redaction(parts.secrets().get());
        Map<String, String> texts = new LinkedHashMap<>(parts.facts().now());
        OF_ONE_NODE.forEach(words -> texts.put(file(words), Listener.type(commands, words)));
        List<List<String>> rows = new ArrayList<>();
        texts.forEach((name, text) -> rows.add(List.of(name, redaction.of(text))));
        return rows;
    }

    private static String file(String words) {
        return words.replace(' ', '-') + ".txt";
    }

    private Saved bundle(Request request) throws ConsoleException, IOException {
        String given = request.argumentOrNull(0);
        String name = given == null ? "support-" + TIME.format(parts.clock().instant()) : given;
        NewFile file = request.terminal().create(name.endsWith(".zip") ? name : name + ".zip", request.has(FORCE));
        request.progress("querying all nodes");
        Everyone.Answers answers = Await.done(parts.everyone().ask(SUBJECT), PATIENCE);
        if (!answers.silent().isEmpty()) {
            // Retry once, because a busy node is slow the first time that it handles this request.
            answers = Await.done(parts.everyone().ask(SUBJECT), PATIENCE);
        }
        Map<String, String> texts = new LinkedHashMap<>();
        answers.rows().forEach((node, rows) -> rows.forEach(row -> texts.put(node + "/" + row.get(0), row.get(1))));
        Await.done(parts.watch().logs(), PATIENCE).forEach((node, rows) -> texts.put(node + "/log.txt", log(rows)));
        request.progress("checking the cluster; this takes a few seconds");
        ofTheCluster().forEach(words -> texts.put("cluster/" + file(words), Listener.type(commands, words)));
        Bundle.write(
                file,
                new Bundle.Cover(
                        parts.clock().instant(),
                        List.copyOf(answers.rows().keySet()),
                        answers.silent(),
                        texts.getOrDefault("cluster/" + file(DOCTOR), "")),
                texts,
                new Redaction(parts.secrets().get()));
        String place = file.finish();
        List<String> lines = new ArrayList<>();
        lines.add(Saved.name(place) + " covers "
                + String.join(", ", answers.rows().keySet()) + "; start with its index.txt");
        if (!answers.silent().isEmpty()) {
            lines.add("it has no data from " + String.join(", ", answers.silent()) + ", which did not respond");
        }
        lines.add("it contains no passwords, secrets or private keys, but it does contain addresses of "
                + "users and hosts");
        return new Saved(lines, place);
    }

    private static String log(List<List<String>> rows) {
        StringBuilder text = new StringBuilder();
        rows.forEach(row -> text.append(String.join(" ", row)).append('\n'));
        return text.toString();
    }

    /** Returns the read-only commands that need no arguments, and a probe for the first few call bridges. */
    private List<String> ofTheCluster() {
        List<String> asked = new ArrayList<>(commands.verbs().stream()
                .filter(verb -> verb.right() == Verb.Right.LOOK
                        && verb.usage().arguments().stream().noneMatch(Usage.Parameter::required))
                .map(Verb::words)
                .filter(words -> !Set.copyOf(OF_ONE_NODE).contains(words))
                .filter(words -> !words.startsWith("syslog ")) // Each node's log is already included.
                .filter(words -> !words.equals("probe turn")) // This is an alias of "turn probe".
                .toList());
        parts.callBridges().list().stream()
                .limit(MOST_PROBES)
                .forEach(bridge -> asked.add("probe callbridge " + bridge.name()));
        return asked;
    }
}
