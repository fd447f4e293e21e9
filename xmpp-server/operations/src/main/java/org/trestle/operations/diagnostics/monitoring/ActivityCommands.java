package org.trestle.operations.diagnostics.monitoring;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.trestle.admin.capability.NodeContext;
import org.trestle.operations.sessions.ClusterQueryResult;
import org.trestle.operations.sessions.UserLog;
import org.trestle.protocol.jid.Jid;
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
    private final UserLog userLog;
    private final NodeContext node;

    public ActivityCommands(ActivityMonitor monitor, UserLog userLog, NodeContext node) {
        this.monitor = monitor;
        this.userLog = userLog;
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
                        "shows the last lines of the logs of all nodes, the latest first; jid: searches the last 7 days for a user's logins, ended sessions, calls at bridges and returned stanzas",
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
            return logOf(user(request.argument(0)), since, until);
        }
        return new ActivityReport.Log(
                Await.done(monitor.log(), TIMEOUT).stream()
                        .filter(line -> !line.at().isBefore(since) && !line.at().isAfter(until))
                        .toList(),
                null,
                List.of(),
                false);
    }

    private Instant time(ConsoleRequest request, String option, Instant fallback) throws ConsoleException {
        String text = request.option(option);
        return text == null
                ? fallback
                : TimeArgument.parseInstant(text, node.timers().now());
    }

    private static Jid user(String typed) throws ConsoleException {
        Jid user = Jid.parse(typed);
        if (user == null || user.local() == null) {
            throw new ConsoleException("\"" + typed + "\" is not the JID of a user, such as alice@example.com");
        }
        return user.bare();
    }

    private ActivityReport.Log logOf(Jid user, Instant since, Instant until) throws ConsoleException {
        ClusterQueryResult<UserLog.Event> found = Await.done(userLog.search(user, since, until), Await.CHANGE_TIMEOUT);
        return new ActivityReport.Log(
                found.found().stream()
                        .map(event -> new RecentLogLine(event.at(), event.node(), "info", event.kind(), event.text()))
                        .toList(),
                user,
                found.unresponsive(),
                found.total() > found.found().size());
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
