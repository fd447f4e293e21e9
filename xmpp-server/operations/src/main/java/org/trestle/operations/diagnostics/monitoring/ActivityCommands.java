package org.trestle.operations.diagnostics.monitoring;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.trestle.admin.capability.NodeContext;
import org.trestle.operations.diagnostics.journal.Journal;
import org.trestle.operations.sessions.UserLog;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.shell.ConsoleException;

/** The commands {@code xmpp load}, {@code xmpp rates} and {@code xmpp log}, which cover all nodes. */
public final class ActivityCommands implements Subsystem {
    /** The timeout of the commands, which is longer than the timeout for the response of a single node. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final ActivityMonitor monitor;
    private final EventSearch events;
    private final NodeContext node;

    public ActivityCommands(ActivityMonitor monitor, UserLog userLog, Journal journal, NodeContext node) {
        this.monitor = monitor;
        this.events = new EventSearch(userLog, journal, node);
        this.node = node;
    }

    @Override
    public String name() {
        return "watch";
    }

    public static List<CommandDefinition<ActivityCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp load",
                        "",
                        "shows the load of each node, and where the call bridges are connected",
                        ActivityReport.LOAD,
                        (commands, request) -> new ActivityReport.Loads(
                                Await.done(commands.monitor.loads(), TIMEOUT),
                                commands.monitor.bridgeLocations(),
                                commands.node.accounts().size())),
                CommandDefinition.readOnly(
                        "xmpp rates",
                        "[--last TIME]",
                        "shows the activity of all nodes in the last hour, or in the last TIME (at most 24h)",
                        ActivityReport.RATES,
                        ActivityCommands::rates),
                CommandDefinition.readOnly(
                        "xmpp log",
                        "[<jid>] [--since TIME] [--until TIME]",
                        "shows the last lines of the logs of all nodes, the latest first; jid: searches the last 7 days for the events of a user, a call or a call bridge, which may be given by its name",
                        ActivityReport.LOG,
                        ActivityCommands::log));
    }

    private ActivityReport.Log log(ConsoleRequest request) throws ConsoleException {
        Instant since = time(request, "--since", Instant.MIN);
        Instant until = time(request, "--until", Instant.MAX);
        if (since.isAfter(until)) {
            throw new ConsoleException("--since is later than --until; both are in UTC");
        }
        if (!request.arguments().isEmpty()) {
            return events.search(request.argument(0), since, until);
        }
        List<String> silent = new CopyOnWriteArrayList<>();
        return new ActivityReport.Log(
                Await.done(monitor.log(silent::addAll), TIMEOUT).stream()
                        .filter(line -> !line.at().isBefore(since) && !line.at().isAfter(until))
                        .toList(),
                null,
                silent,
                false,
                false);
    }

    private Instant time(ConsoleRequest request, String option, Instant fallback) throws ConsoleException {
        String text = request.option(option);
        return text == null
                ? fallback
                : TimeArgument.parseInstant(text, node.timers().now());
    }

    private ActivityRange rates(ConsoleRequest request) throws ConsoleException {
        String text = request.option("--last");
        Duration length =
                text == null ? Duration.ofHours(1) : TimeArgument.parseDuration(text, ActivityHistory.RETENTION);
        if (length.compareTo(ActivityHistory.INTERVAL) < 0) {
            throw new ConsoleException("\"" + text + "\" is too short; the minimum is 10s");
        }
        List<String> silent = new CopyOnWriteArrayList<>();
        ActivityRange range = Await.done(monitor.rates(length, silent::addAll), TIMEOUT);
        if (!silent.isEmpty()) {
            request.progress("the figures, also those of the past, omit " + String.join(", ", silent)
                    + ", which did not answer");
        }
        return range;
    }

    @Override
    public void start() {
        monitor.begin();
    }

    @Override
    public void close() {
        monitor.close();
    }
}
