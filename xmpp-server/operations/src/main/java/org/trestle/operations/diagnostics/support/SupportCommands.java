package org.trestle.operations.diagnostics.support;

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
import org.trestle.operations.diagnostics.monitoring.ActivityMonitor;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.CommandDispatcher;
import org.trestle.runtime.console.CommandFileResult;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.query.ClusterQuery;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The {@code support bundle} command, which collects the information needed to diagnose a fault remotely. It runs every
 * read-only command, so new commands are included automatically. Commands that show secrets are not read-only, and all
 * text also passes through {@link SecretRedactor}.
 */
public final class SupportCommands implements Subsystem {
    private static final String SUBJECT = "support";
    private static final String DOCTOR = "xmpp doctor";
    private static final String FORCE = "--force";
    private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(30);

    /** The maximum number of call bridges whose connection is probed. */
    private static final int MAX_PROBES = 3;

    /** The commands that are run on each node separately. */
    private static final List<String> PER_NODE_COMMANDS = List.of(
            "xmpp",
            "xmpp cluster status",
            "xmpp cluster fingerprint",
            "turn",
            "turn status",
            "dns",
            "syslog server list");

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final CommandDispatcher commands;
    private final Dependencies dependencies;

    /**
     * The dependencies of the {@code support bundle} command.
     *
     * @param secrets supplies the secrets that the cluster stores in plaintext
     * @param executor handles requests from other nodes
     */
    public record Dependencies(
            ClusterQuery clusterQuery,
            ActivityMonitor watch,
            NodeInfoCollector facts,
            Supplier<List<String>> secrets,
            CallBridges callBridges,
            Executor executor,
            InstantSource clock) {}

    /** @param commands the commands whose output is collected */
    public SupportCommands(CommandDispatcher commands, Dependencies dependencies) {
        this.commands = commands;
        this.dependencies = dependencies;
    }

    @Override
    public String name() {
        return "support";
    }

    public static List<CommandDefinition<SupportCommands, ?>> definitions() {
        return List.of(CommandDefinition.change(
                "support bundle",
                "[<name>] [--force]",
                "writes the diagnostics of all nodes to one file for support, without secrets",
                CommandFileResult.FIELDS,
                SupportCommands::bundle));
    }

    /** Registers the handler for requests from other nodes. */
    @Override
    public void start() {
        dependencies
                .clusterQuery()
                .register(
                        SUBJECT,
                        rpcRequest -> CompletableFuture.supplyAsync(this::collectLocalFiles, dependencies.executor()));
    }

    /**
     * Collects this node's files for the support bundle. Secrets are redacted before the files are sent to the
     * requesting node, so that no secret leaves this node.
     */
    private List<List<String>> collectLocalFiles() {
        SecretRedactor redaction = new SecretRedactor(dependencies.secrets().get());
        Map<String, String> texts = new LinkedHashMap<>(dependencies.facts().collect());
        PER_NODE_COMMANDS.forEach(words -> texts.put(file(words), CapturingTerminal.run(commands, words)));
        List<List<String>> rows = new ArrayList<>();
        texts.forEach((name, text) -> rows.add(List.of(name, redaction.redact(text))));
        return rows;
    }

    private static String file(String words) {
        return words.replace(' ', '-') + ".txt";
    }

    private CommandFileResult bundle(ConsoleRequest request) throws ConsoleException, IOException {
        String given = request.argumentOrNull(0);
        String name =
                given == null ? "support-" + TIME.format(dependencies.clock().instant()) : given;
        AtomicFileOutputStream file =
                request.terminal().create(name.endsWith(".zip") ? name : name + ".zip", request.has(FORCE));
        request.progress("querying all nodes");
        ClusterQuery.Replies answers = Await.done(dependencies.clusterQuery().query(SUBJECT), QUERY_TIMEOUT);
        if (!answers.unresponsive().isEmpty()) {
            // Retry once, because a busy node is slow the first time that it handles this request.
            answers = Await.done(dependencies.clusterQuery().query(SUBJECT), QUERY_TIMEOUT);
        }
        Map<String, String> texts = new LinkedHashMap<>();
        answers.rows().forEach((node, rows) -> rows.forEach(row -> texts.put(node + "/" + row.get(0), row.get(1))));
        Await.done(dependencies.watch().logs(), QUERY_TIMEOUT)
                .forEach((node, rows) -> texts.put(node + "/log.txt", log(rows)));
        request.progress("checking the cluster; this takes a few seconds");
        clusterCommands().forEach(words -> texts.put("cluster/" + file(words), CapturingTerminal.run(commands, words)));
        SupportBundleWriter.write(
                file,
                new SupportBundleWriter.IndexHeader(
                        dependencies.clock().instant(),
                        List.copyOf(answers.rows().keySet()),
                        answers.unresponsive(),
                        texts.getOrDefault("cluster/" + file(DOCTOR), "")),
                texts,
                new SecretRedactor(dependencies.secrets().get()));
        String place = file.finish();
        List<String> lines = new ArrayList<>();
        lines.add(CommandFileResult.name(place) + " covers "
                + String.join(", ", answers.rows().keySet()) + "; start with its index.txt");
        if (!answers.unresponsive().isEmpty()) {
            lines.add("it has no data from " + String.join(", ", answers.unresponsive()) + ", which did not respond");
        }
        lines.add("it contains no passwords, secrets or private keys, but it does contain addresses of "
                + "users and hosts");
        return new CommandFileResult(lines, place);
    }

    private static String log(List<List<String>> rows) {
        StringBuilder text = new StringBuilder();
        rows.forEach(row -> text.append(String.join(" ", row)).append('\n'));
        return text.toString();
    }

    /** Returns the read-only commands that need no arguments, and a probe for the first few call bridges. */
    private List<String> clusterCommands() {
        List<String> selected = new ArrayList<>(commands.commands().stream()
                .filter(command -> command.permission() == ConsoleCommand.Permission.LOOK
                        && command.usage().arguments().stream().noneMatch(Usage.Parameter::required))
                .map(ConsoleCommand::words)
                .filter(words -> !Set.copyOf(PER_NODE_COMMANDS).contains(words))
                // Skip the syslog commands; the bundle already includes each node's log.
                .filter(words -> !words.startsWith("syslog "))
                .filter(words -> !words.equals("probe turn")) // Skip this alias of "turn probe".
                .toList());
        dependencies.callBridges().list().stream()
                .limit(MAX_PROBES)
                .forEach(bridge -> selected.add("probe callbridge " + bridge.name()));
        return selected;
    }
}
