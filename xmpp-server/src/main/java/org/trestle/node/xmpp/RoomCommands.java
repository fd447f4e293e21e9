package org.trestle.node.xmpp;

import java.util.List;
import org.trestle.auth.Obstacle;
import org.trestle.auth.callbridge.CallBridges;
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
import org.trestle.xmpp.feature.jitsi.Setup;
import org.trestle.xmpp.feature.jitsi.Setups;
import org.trestle.xmpp.feature.muc.RoomServices;
import org.trestle.xmpp.feature.muc.RoomServices.Use;

/** {@code xmpp muc …}: the domains that have rooms (XEP-0045). */
public final class RoomCommands {
    private static final Fields<Use> SERVICE = Fields.<Use>of()
            .with("domain", Schema.TEXT, Use::domain)
            .with("rooms", Schema.NUMBER, use -> (long) use.rooms())
            .with("people", Schema.NUMBER, use -> (long) use.people());

    private static final Fields<List<Use>> SERVICES = Fields.lines(
            "services",
            SERVICE,
            use -> use.domain() + ": " + use.rooms() + (use.rooms() == 1 ? " room, " : " rooms, ") + use.people()
                    + (use.people() == 1 ? " person" : " people"),
            "no domain has rooms; \"xmpp muc add <domain>\" gives one some");

    private final Cluster cluster;
    private final CallBridges callBridges;
    private final SharedSettings settings;

    public RoomCommands(Cluster cluster, CallBridges callBridges, SharedSettings settings) {
        this.cluster = cluster;
        this.callBridges = callBridges;
        this.settings = settings;
    }

    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<RoomCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp muc add",
                        "<domain>",
                        "gives a domain rooms; conference.<domain> of each domain has some already",
                        RoomCommands::add),
                CommandDefinition.change("xmpp muc del", "<domain>", "takes them away", RoomCommands::del),
                CommandDefinition.look(
                        "xmpp muc list",
                        "",
                        "lists the domains that have rooms, and who is there",
                        SERVICES,
                        RoomCommands::list));
    }

    private boolean has(String domain) {
        return RoomServices.all(cluster.tables(), settings.domainNames()).contains(domain);
    }

    private Done add(Request request) throws ConsoleException {
        String domain = DomainCommands.canonical(request.argument(0));
        if (settings.domainNames().contains(domain)) {
            throw new ConsoleException(
                    Obstacle.CONFLICT,
                    "people log in to " + domain + "; rooms need a domain of their own, such as conference." + domain);
        }
        if (has(domain)) {
            return Done.of(domain + " has rooms already; nothing was changed");
        }
        DomainCommands.notOfACallBridge(callBridges, settings, domain);
        Await.everywhere(cluster, RoomServices.set(cluster.tables(), domain, true));
        return Done.of(domain + " has rooms now");
    }

    private Done del(Request request) throws ConsoleException {
        String domain = DomainCommands.canonical(request.argument(0));
        if (!has(domain)) {
            return Done.of(domain + " has no rooms; nothing was changed");
        }
        for (Setup each : Setups.all(cluster.tables())) {
            if (domain.equals(each.rooms()) || domain.equals(each.breweries())) {
                throw new ConsoleException(
                        Obstacle.CONFLICT,
                        "Jitsi Meet needs the rooms of " + domain + "; \"xmpp jitsi disable " + each.domain()
                                + "\" takes them away");
            }
        }
        Await.everywhere(cluster, RoomServices.set(cluster.tables(), domain, false));
        return Done.of(
                domain + " has no rooms any more; \"xmpp muc add " + domain + "\" brings them back as they were");
    }

    private List<Use> list(Request request) {
        Freshness.await(cluster, request);
        return RoomServices.uses(cluster.tables(), settings.domainNames());
    }
}
