package org.trestle.operations.diagnostics.monitoring;

import java.time.Duration;
import java.util.List;
import org.trestle.auth.accounts.Accounts;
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
    private final Accounts accounts;

    public ActivityCommands(ActivityMonitor monitor, Accounts accounts) {
        this.monitor = monitor;
        this.accounts = accounts;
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
                                commands.accounts.size())),
                CommandDefinition.readOnly(
                        "xmpp rates",
                        "[--last TIME]",
                        "shows the activity of all nodes in the last hour, or in the last TIME (at most 24h)",
                        ActivityReport.RATES,
                        ActivityCommands::rates),
                CommandDefinition.readOnly(
                        "xmpp log",
                        "",
                        "shows the last lines of the logs of all nodes, the latest first",
                        ActivityReport.LOG,
                        (commands, request) -> Await.done(commands.monitor.log(), TIMEOUT)));
    }

    private ActivityRange rates(ConsoleRequest request) throws ConsoleException {
        String text = request.option("--last");
        Duration length =
                text == null ? Duration.ofHours(1) : TimeArgument.parseDuration(text, ActivityHistory.RETENTION);
        if (length.compareTo(ActivityHistory.INTERVAL) < 0) {
            throw new ConsoleException("\"" + text + "\" is too short; the minimum is 10s");
        }
        return Await.done(monitor.rates(length), TIMEOUT);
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
