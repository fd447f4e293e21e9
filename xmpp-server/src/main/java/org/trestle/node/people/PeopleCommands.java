package org.trestle.node.people;

import java.time.Duration;
import java.util.List;
import org.trestle.node.console.Await;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Request;
import org.trestle.node.console.Verb;
import org.trestle.node.shell.ConsoleException;

/**
 * The commands {@code xmpp sessions} and {@code xmpp refusals}, which list the cluster's connections and refused
 * logins.
 */
public final class PeopleCommands implements Capability {
    /** This is longer than the timeout of the RPC to each node. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final People people;

    public PeopleCommands(People people) {
        this.people = people;
    }

    @Override
    public String name() {
        return "people";
    }

    @Override
    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<PeopleCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.look(
                        "xmpp sessions",
                        "[<part>]",
                        "lists the connections on all nodes; part: filters by a substring of the JID or "
                                + "address, or by node name",
                        PeopleReport.SESSIONS,
                        PeopleCommands::sessions),
                CommandDefinition.look(
                        "xmpp refusals",
                        "",
                        "shows the refused logins on all nodes, and the actual cause",
                        PeopleReport.REFUSALS,
                        PeopleCommands::refusals));
    }

    private PeopleReport.Sessions sessions(Request request) throws ConsoleException {
        String part = request.arguments().isEmpty() ? "" : request.argument(0);
        Heard<Person> heard = Await.done(people.connected(part), PATIENCE);
        silent(request, heard, "its sessions are taken from the replicated session directory");
        return new PeopleReport.Sessions(part, heard);
    }

    private Heard<RefusedLogins> refusals(Request request) throws ConsoleException {
        Heard<RefusedLogins> heard = Await.done(people.refused(), PATIENCE);
        silent(request, heard, "its refused logins are not shown");
        return heard;
    }

    private static void silent(Request request, Heard<?> heard, String then) {
        heard.silent().forEach(name -> request.progress(name + " does not respond: " + then));
    }
}
