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
import org.trestle.xmpp.feature.muc.store.RoomServices;
import org.trestle.xmpp.feature.muc.store.RoomServices.Use;

/** The {@code xmpp muc} commands, which manage the domains of multi-user chat services (XEP-0045). */
public final class RoomCommands {
    private static final Fields<Use> SERVICE = Fields.<Use>of()
            .with("domain", Schema.TEXT, Use::domain)
            .with("rooms", Schema.NUMBER, use -> (long) use.rooms())
            .with("people", Schema.NUMBER, use -> (long) use.people());

    private static final Fields<List<Use>> SERVICES = Fields.lines(
            "services",
            SERVICE,
            use -> use.domain() + ": " + use.rooms() + (use.rooms() == 1 ? " room, " : " rooms, ") + use.people()
                    + (use.people() == 1 ? " occupant" : " occupants"),
            "no MUC services; add one with \"xmpp muc add <domain>\"");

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
                        "adds a multi-user chat (MUC) service; each domain has conference.<domain> by default",
                        RoomCommands::add),
                CommandDefinition.change(
                        "xmpp muc del",
                        "<domain>",
                        "removes a MUC service; its rooms return if it is added again",
                        RoomCommands::del),
                CommandDefinition.look(
                        "xmpp muc list",
                        "",
                        "lists the MUC services with their numbers of rooms and occupants",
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
                    domain + " is a user domain; a MUC service needs its own domain, such as conference." + domain);
        }
        if (has(domain)) {
            return Done.of(domain + " is already a MUC service; nothing was changed");
        }
        DomainCommands.notOfACallBridge(callBridges, settings, domain);
        Await.everywhere(cluster, RoomServices.set(cluster.tables(), domain, true));
        return Done.of(domain + " is now a MUC service");
    }

    private Done del(Request request) throws ConsoleException {
        String domain = DomainCommands.canonical(request.argument(0));
        if (!has(domain)) {
            return Done.of(domain + " is not a MUC service; nothing was changed");
        }
        for (Setup each : Setups.all(cluster.tables())) {
            if (domain.equals(each.rooms()) || domain.equals(each.breweries())) {
                throw new ConsoleException(
                        Obstacle.CONFLICT,
                        "Jitsi Meet uses the MUC service " + domain + "; \"xmpp jitsi disable " + each.domain()
                                + "\" removes it");
            }
        }
        Await.everywhere(cluster, RoomServices.set(cluster.tables(), domain, false));
        return Done.of(
                domain + " is no longer a MUC service; \"xmpp muc add " + domain + "\" restores it with its rooms");
    }

    private List<Use> list(Request request) {
        Freshness.await(cluster, request);
        return RoomServices.uses(cluster.tables(), settings.domainNames());
    }
}
