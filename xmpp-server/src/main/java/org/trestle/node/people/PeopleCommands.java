package org.trestle.node.people;

import java.time.Duration;
import java.util.List;
import org.trestle.node.console.Await;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Request;
import org.trestle.node.console.Verb;
import org.trestle.node.shell.ConsoleException;

/** {@code xmpp sessions} and {@code xmpp refusals}: who is connected to the cluster, and who could not log in. */
public final class PeopleCommands implements Capability {
    /** Longer than a node is waited for. */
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
                        "lists who is connected, on all nodes; part: of a Jid or an address, or a node's name",
                        PeopleReport.SESSIONS,
                        PeopleCommands::sessions),
                CommandDefinition.look(
                        "xmpp refusals",
                        "",
                        "shows who could not log in, on all nodes, and the true cause",
                        PeopleReport.REFUSALS,
                        PeopleCommands::refusals));
    }

    private PeopleReport.Sessions sessions(Request request) throws ConsoleException {
        String part = request.arguments().isEmpty() ? "" : request.argument(0);
        Heard<Person> heard = Await.done(people.connected(part), PATIENCE);
        silent(request, heard, "what the directory has of its users is shown");
        return new PeopleReport.Sessions(part, heard);
    }

    private Heard<RefusedLogins> refusals(Request request) throws ConsoleException {
        Heard<RefusedLogins> heard = Await.done(people.refused(), PATIENCE);
        silent(request, heard, "whom it refused is not shown");
        return heard;
    }

    private static void silent(Request request, Heard<?> heard, String then) {
        heard.silent().forEach(name -> request.progress(name + " does not answer: " + then));
    }
}
