package org.trestle.node.xmpp;

import java.util.List;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Done;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Freshness;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.console.Verb;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;

/** {@code xmpp anonymous …}: the domains that people log in to without an account (XEP-0175). */
public final class AnonymousCommands {
    private static final Fields<List<String>> DOMAINS = Fields.lines(
            "domains",
            Schema.TEXT,
            domain -> domain,
            "nobody logs in without an account; \"xmpp anonymous enable <domain>\" allows it");

    private final Cluster cluster;
    private final SharedSettings settings;

    public AnonymousCommands(Cluster cluster, SharedSettings settings) {
        this.cluster = cluster;
        this.settings = settings;
    }

    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<AnonymousCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp anonymous enable",
                        "<domain>",
                        "lets everybody log in to a domain, without an account",
                        AnonymousCommands::enable),
                CommandDefinition.change(
                        "xmpp anonymous disable",
                        "<domain>",
                        "takes that back; who is here stays",
                        AnonymousCommands::disable),
                CommandDefinition.look(
                        "xmpp anonymous list",
                        "",
                        "lists the domains that need no account",
                        DOMAINS,
                        AnonymousCommands::list));
    }

    private Done enable(Request request) throws ConsoleException {
        String domain = DomainCommands.canonical(request.argument(0));
        if (!settings.domainNames().contains(domain)) {
            throw new ConsoleException("the domain " + domain + " is not served; add it with \"xmpp multi_domain add "
                    + domain + "\" first");
        }
        Await.everywhere(cluster, settings.anonymous(domain, true));
        return Done.of("everybody can log in to " + domain + " without an account");
    }

    private Done disable(Request request) throws ConsoleException {
        String domain = DomainCommands.canonical(request.argument(0));
        if (!settings.anonymous(domain)) {
            return Done.of("nobody logs in to " + domain + " without an account; nothing was changed");
        }
        Await.everywhere(cluster, settings.anonymous(domain, false));
        return Done.of("nobody logs in to " + domain + " without an account any more; who is here stays");
    }

    private List<String> list(Request request) {
        Freshness.await(cluster, request);
        return settings.domainNames().stream().filter(settings::anonymous).toList();
    }
}
