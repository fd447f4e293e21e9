package org.trestle.node.xmpp;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.Obstacle;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Membership;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.api.StateUse;
import org.trestle.node.cluster.Departure;
import org.trestle.node.config.HostName;
import org.trestle.node.console.Await;
import org.trestle.node.console.Check;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Done;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.console.Verb;
import org.trestle.node.pki.Identities;
import org.trestle.node.settings.HostedDomain;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.session.ConflictPolicy;
import org.trestle.xmpp.session.Setting;

/** {@code xmpp …}: this node's XMPP server, and what all nodes share of it. */
public final class XmppCommands {
    /** More sessions than there can be; nodes of every release read it as a number. */
    private static final int UNLIMITED = Integer.MAX_VALUE;

    private static final int CLIENT_PORT = 5222;
    private static final int MOST_MOTD = 2000;

    private record Configuration(
            boolean enabled,
            boolean clustered,
            @Nullable String domain,
            XmppControl.Serving serving,
            int maxSessions) {}

    private static final Fields<Configuration> CONFIGURATION = Fields.<Configuration>of()
            .with("Enabled", "enabled", Schema.FLAG, Configuration::enabled)
            .with("Clustered", "clustered", Schema.FLAG, Configuration::clustered)
            .with("Domain", "domain", Schema.TEXT, Configuration::domain)
            .with(
                    "Listening interfaces",
                    "listeningInterfaces",
                    Schema.list(Schema.TEXT),
                    shown -> shown.serving().listening())
            .with("Key file", "keyFile", Schema.TEXT, shown -> shown.serving().keyFile())
            .with(
                    "Certificate file",
                    "certificateFile",
                    Schema.TEXT,
                    shown -> shown.serving().certificateFile())
            .with(
                    "CA Bundle file",
                    "bundleFile",
                    Schema.TEXT,
                    shown -> shown.serving().bundleFile())
            .with(
                    "Max sessions per user",
                    "maxSessionsPerUser",
                    Schema.numberAs(XmppCommands::limit),
                    Configuration::maxSessions)
            .with("STATUS", "status", Schema.TEXT, shown -> shown.serving().words());

    /** @param exit 2 when somebody asked whether anybody is served here, and nobody is */
    private record Condition(String words, @Nullable String nearlyFull, int exit) {}

    private static final Fields<Condition> CONDITION = Fields.<Condition>of()
            .with("STATUS", "status", Schema.TEXT, Condition::words)
            .optional("Nearly full", "nearlyFull", Schema.TEXT, Condition::nearlyFull)
            .exit(Condition::exit);

    private final Cluster cluster;
    private final Membership membership;
    private final CallBridges callBridges;
    private final SharedSettings settings;
    private final Identities identities;
    private final XmppControl xmpp;

    public XmppCommands(
            Cluster cluster,
            Membership membership,
            CallBridges callBridges,
            SharedSettings settings,
            Identities identities,
            XmppControl xmpp) {
        this.cluster = cluster;
        this.membership = membership;
        this.callBridges = callBridges;
        this.settings = settings;
        this.identities = identities;
        this.xmpp = xmpp;
    }

    public List<Verb<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
    }

    public static List<CommandDefinition<XmppCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.look(
                        "xmpp",
                        "",
                        "shows the configuration and whether XMPP runs",
                        CONFIGURATION,
                        (commands, request) -> commands.show()),
                CommandDefinition.look(
                        "xmpp status",
                        "[--check]",
                        "says whether XMPP runs on this node; --check: exit code 2 when nobody is served here",
                        CONDITION,
                        XmppCommands::status),
                CommandDefinition.change(
                        "xmpp enable",
                        "",
                        "starts XMPP on this node",
                        Check.TOLD,
                        (commands, request) -> commands.enable()),
                CommandDefinition.change(
                        "xmpp disable",
                        "",
                        "stops XMPP on this node; it stays in the cluster",
                        (commands, request) -> commands.disable()),
                CommandDefinition.change(
                        "xmpp restart",
                        "",
                        "stops and starts XMPP on this node",
                        (commands, request) -> commands.restart()),
                CommandDefinition.change(
                        "xmpp reset",
                        "[--force]",
                        "back to a stand-alone node: leaves the cluster, drops call bridges; keeps domains and users",
                        XmppCommands::reset),
                CommandDefinition.change(
                        "xmpp listen",
                        "<interface>…",
                        "addresses or interfaces to listen on; none: as configured",
                        XmppCommands::listen),
                CommandDefinition.change(
                        "xmpp certs",
                        "<key-file> [<crt-file>] [<crt-bundle>] [--force]",
                        "TLS identity of this node; none: self-signed",
                        XmppCommands::certs),
                CommandDefinition.change(
                        "xmpp max_sessions",
                        "<number>",
                        "most sessions of one user at once, or unlimited; none: as configured",
                        XmppCommands::maxSessions),
                CommandDefinition.change(
                        "xmpp resource_conflict",
                        "<replace|refuse|rename>",
                        "what a login gets whose resource is taken, on all nodes",
                        XmppCommands::resourceConflict),
                CommandDefinition.change(
                        "xmpp drain",
                        "<host>|off",
                        "sends the clients of this node to another host; off: takes them again",
                        XmppCommands::drain),
                CommandDefinition.change(
                        "xmpp motd add", "<message>…", "sets the message that users get at login", XmppCommands::motd),
                CommandDefinition.change(
                        "xmpp motd del",
                        "",
                        "removes the message that users get at login",
                        (commands, request) -> commands.noMotd()));
    }

    private Configuration show() {
        XmppControl.Serving serving = xmpp.serving();
        Integer most = settings.get(Setting.MAX_SESSIONS);
        return new Configuration(
                xmpp.state().enabled(),
                cluster.status().clustered(),
                settings.domain(),
                serving,
                most == null ? xmpp.maxSessions() : most);
    }

    private static String limit(int most) {
        return most == UNLIMITED ? "unlimited" : String.valueOf(most);
    }

    private Condition status(Request request) {
        StateUse state = cluster.status().state();
        boolean serves = xmpp.serving().running() && cluster.serving() && settings.domain() != null;
        return new Condition(
                xmpp.serving().words(),
                state != null && state.alarm() ? state.words() : null,
                serves || !request.has(Check.OPTION) ? 0 : Check.NOBODY_SERVED);
    }

    private List<Check> enable() throws ConsoleException {
        xmpp.change(xmpp.state().withEnabled(true));
        return checks();
    }

    /** What must be right for XMPP to serve here, once it is enabled. */
    List<Check> checks() {
        List<Check> checks = new ArrayList<>();
        if (!callBridges.list().isEmpty()) {
            checks.add(new Check(true, "Callbridge activated"));
        }
        checks.add(
                settings.domain() != null
                        ? new Check(true, "Domain configured")
                        : new Check(false, "Domain not configured: type \"xmpp domain <domain-name>\""));
        checks.add(new Check(true, "Key and certificate pair match"));
        XmppControl.Serving serving = xmpp.serving();
        checks.add(new Check(serving.running(), serving.running() ? "XMPP server enabled" : serving.words()));
        return checks;
    }

    private Done disable() throws ConsoleException {
        xmpp.change(xmpp.state().withEnabled(false));
        return Done.of("XMPP server disabled");
    }

    private Done restart() throws ConsoleException {
        if (!xmpp.state().enabled()) {
            throw new ConsoleException(
                    Obstacle.CONFLICT, "XMPP is disabled on this node; start it with \"xmpp enable\"");
        }
        xmpp.restart();
        return Done.of("XMPP server restarted");
    }

    private Done reset(Request request) throws ConsoleException {
        boolean silent = cluster.status().clustered() && new Departure(cluster, membership, xmpp).leave(request);
        for (var bridge : callBridges.list()) {
            Await.everywhere(cluster, callBridges.del(bridge.name()));
            request.progress("callbridge " + bridge.name() + " deleted");
        }
        return Done.of("this node stands alone and has no call bridges"
                + (silent ? "; it serves nobody until \"xmpp enable\"" : ""));
    }

    private Done listen(Request request) throws ConsoleException {
        List<String> interfaces = request.isNone() ? List.of() : List.copyOf(request.arguments());
        xmpp.change(xmpp.state().withListen(interfaces));
        return Done.of("listening on " + String.join(" ", xmpp.serving().listening()));
    }

    private Done certs(Request request) throws ConsoleException, java.io.IOException {
        if (request.isNone()) {
            xmpp.change(xmpp.state().withCertificate(null));
            return Done.of("this node uses its own self-signed certificate: "
                    + xmpp.serving().certificateFile());
        }
        if (request.arguments().size() == 1) {
            throw new ConsoleException("something is missing; usage: xmpp certs <key-file> <crt-file> [<crt-bundle>]");
        }
        String domain = settings.domain();
        Identities.Found found = identities.find(request, 0, domain);
        identities.tellMissing(
                request,
                found,
                domain == null ? null : published(domain),
                settings.domains().stream()
                        .filter(each -> each.identity() == null && !each.name().equals(domain))
                        .map(HostedDomain::name)
                        .toList());
        xmpp.change(xmpp.state().withCertificate(identities.install(request, found)));
        return Done.of("Key and certificate pair match");
    }

    private @Nullable String published(String domain) {
        return cluster.status().peers().stream()
                .filter(peer -> peer.id().equals(cluster.self()))
                .findFirst()
                .map(peer -> HostName.published(peer.name(), domain))
                .orElse(null);
    }

    private Done maxSessions(Request request) throws ConsoleException {
        String word = request.argument(0);
        if (request.isNone()) {
            Await.everywhere(cluster, settings.set(Setting.MAX_SESSIONS, null));
            return Done.of("Max sessions per user: " + xmpp.maxSessions() + ", as configured");
        }
        int most = word.equalsIgnoreCase("unlimited") ? UNLIMITED : number(word);
        Await.everywhere(cluster, settings.set(Setting.MAX_SESSIONS, most));
        return Done.of("Max sessions per user: " + limit(most));
    }

    private Done resourceConflict(Request request) throws ConsoleException {
        ConflictPolicy policy = ConflictPolicy.of(request.argument(0));
        if (policy == null) {
            throw new ConsoleException("\"" + request.argument(0)
                    + "\" is none of replace (the older session ends), refuse (the newer one is"
                    + " refused) and rename (the newer one gets another resource)");
        }
        Await.everywhere(cluster, settings.set(Setting.RESOURCE_CONFLICT, policy));
        return Done.of("a login whose resource is taken: " + policy.word());
    }

    private Done drain(Request request) throws ConsoleException {
        String host = request.argument(0);
        if (host.equalsIgnoreCase("off")) {
            xmpp.drain(null);
            return Done.of("this node takes clients again");
        }
        NodeAddress there = Hosts.parse(host, CLIENT_PORT);
        boolean here = cluster.status().peers().stream()
                .anyMatch(peer -> peer.id().equals(cluster.self())
                        && peer.client().port() == there.port()
                        && peer.client().host().equalsIgnoreCase(there.host()));
        if (here) {
            throw new ConsoleException(host + " is this node; name another one (\"xmpp cluster status\" lists them)");
        }
        xmpp.drain(host);
        return Done.of("clients of this node are sent to " + host + " until \"xmpp drain off\"");
    }

    private static int number(String word) throws ConsoleException {
        try {
            int number = Integer.parseInt(word);
            if (number >= 1) {
                return number;
            }
        } catch (NumberFormatException notANumber) {
            throw new ConsoleException(
                    "\"" + word + "\" is no number; usage: xmpp max_sessions <number>, unlimited or none", notANumber);
        }
        throw new ConsoleException("a user needs at least 1 session, not " + word);
    }

    private Done motd(Request request) throws ConsoleException {
        String message = String.join(" ", request.arguments());
        if (message.length() > MOST_MOTD) {
            throw new ConsoleException(
                    "the message has " + message.length() + " characters; " + MOST_MOTD + " are allowed");
        }
        Await.everywhere(cluster, settings.set(Setting.MOTD, message));
        return Done.of("message set");
    }

    private Done noMotd() throws ConsoleException {
        Await.everywhere(cluster, settings.set(Setting.MOTD, null));
        return Done.of("message removed");
    }
}
