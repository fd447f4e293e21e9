package org.trestle.node.watch;

import java.time.Duration;
import java.util.List;
import org.trestle.auth.accounts.Accounts;
import org.trestle.node.console.Await;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Verb;

/** The commands {@code xmpp load}, {@code xmpp rates} and {@code xmpp log}, which cover all nodes. */
public final class WatchCommands implements Capability {
    /** Longer than the timeout for the response of a single node. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final Watch watch;
    private final Accounts accounts;

    public WatchCommands(Watch watch, Accounts accounts) {
        this.watch = watch;
        this.accounts = accounts;
    }

    @Override
    public String name() {
        return "watch";
    }

    @Override
    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<WatchCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.look(
                        "xmpp load",
                        "",
                        "shows the load of each node, and where the call bridges are connected",
                        WatchReport.LOAD,
                        (commands, request) -> new WatchReport.Loads(
                                Await.done(commands.watch.loads(), PATIENCE),
                                commands.watch.places(),
                                commands.accounts.size())),
                CommandDefinition.look(
                        "xmpp rates",
                        "",
                        "shows the activity of all nodes in the last hour",
                        WatchReport.RATES,
                        (commands, request) -> Await.done(commands.watch.rates(), PATIENCE)),
                CommandDefinition.look(
                        "xmpp log",
                        "",
                        "shows the last lines of the logs of all nodes, the latest first",
                        WatchReport.LOG,
                        (commands, request) -> Await.done(commands.watch.log(), PATIENCE)));
    }

    @Override
    public void begin() {
        watch.begin();
    }

    @Override
    public void close() {
        watch.close();
    }
}
