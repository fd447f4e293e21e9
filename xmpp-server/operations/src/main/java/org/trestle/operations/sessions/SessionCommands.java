package org.trestle.operations.sessions;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The commands {@code xmpp sessions} and {@code xmpp refusals}, which list the cluster's connections and refused
 * logins.
 */
public final class SessionCommands {
    /** The timeout of the commands, which is longer than the timeout of the RPC to each node. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final SessionQuery query;

    public SessionCommands(SessionQuery query) {
        this.query = query;
    }

    public static List<CommandDefinition<SessionCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp sessions",
                        "[<part>] [--limit COUNT] [--after ADDRESS]",
                        "lists the connections on all nodes; part: filters by a substring of the JID or "
                                + "address, or by node name; --after: continues after this JID",
                        SessionListReport.SESSIONS,
                        SessionCommands::sessions),
                CommandDefinition.readOnly(
                        "xmpp refusals",
                        "",
                        "shows the refused logins and stanzas on all nodes, and the actual cause",
                        SessionListReport.REFUSALS,
                        SessionCommands::refusals));
    }

    private SessionListReport.Sessions sessions(ConsoleRequest request) throws ConsoleException {
        String filter = request.arguments().isEmpty() ? "" : request.argument(0);
        String after = Objects.requireNonNullElse(request.option("--after"), "");
        int limit = PageOptions.limit(request, SessionQuery.MAX_RESULTS, SessionQuery.MAX_RESULTS);
        SessionPage results = Await.done(query.connected(filter, after, limit), TIMEOUT);
        warnUnresponsive(
                request, results.unresponsive(), "its sessions are taken from the replicated session directory");
        return new SessionListReport.Sessions(filter, results);
    }

    private ClusterQueryResult<RefusedLogins> refusals(ConsoleRequest request) throws ConsoleException {
        ClusterQueryResult<RefusedLogins> results = Await.done(query.refused(), TIMEOUT);
        warnUnresponsive(request, results.unresponsive(), "its refused logins are not shown");
        return results;
    }

    private static void warnUnresponsive(ConsoleRequest request, List<String> nodes, String consequence) {
        nodes.forEach(name -> request.progress(name + " does not respond: " + consequence));
    }
}
