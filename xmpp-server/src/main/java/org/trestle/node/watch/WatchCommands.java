package org.trestle.node.watch;

import java.time.Duration;
import java.util.List;
import org.trestle.auth.accounts.Accounts;
import org.trestle.node.console.Await;
import org.trestle.node.console.Capability;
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
        return List.of(
                Verb.look(
                        "xmpp load",
                        "",
                        "shows the load of each node, and where the call bridges are connected",
                        WatchReport.LOAD,
                        request -> new WatchReport.Loads(
                                Await.done(watch.loads(), PATIENCE), watch.places(), accounts.size())),
                Verb.look(
                        "xmpp rates",
                        "",
                        "shows the activity of all nodes in the last hour",
                        WatchReport.RATES,
                        request -> Await.done(watch.rates(), PATIENCE)),
                Verb.look(
                        "xmpp log",
                        "",
                        "shows the last lines of the logs of all nodes, the latest first",
                        WatchReport.LOG,
                        request -> Await.done(watch.log(), PATIENCE)));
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
