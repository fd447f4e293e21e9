package org.trestle.node.jitsi;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.Obstacle;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.Secret;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.Capability;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Done;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Freshness;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.console.Verb;
import org.trestle.node.settings.SharedSettings;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.turn.TurnControl;
import org.trestle.node.xmpp.DomainCommands;
import org.trestle.xmpp.feature.jitsi.Setup;
import org.trestle.xmpp.feature.jitsi.Setups;
import org.trestle.xmpp.feature.jitsi.token.TokenTerms;
import org.trestle.xmpp.feature.muc.RoomServices;
import org.trestle.xmpp.session.Setting;

/** Sets up what Jitsi Meet needs of this server, on all nodes at once. */
public final class JitsiCommands implements Capability {
    /** As Jitsi's own images name the domains. */
    private static final String DOCKER = "--docker";

    /** People log in with an account, or as guests at a domain beside. */
    private static final String PASSWORDS = "--passwords";

    private static final List<String> HELPERS = List.of("focus", "jvb");

    /** @param password null when the account was there already */
    private record Helper(String jid, @Nullable String password) {}

    private record Enabled(
            Setup setup, List<Helper> helpers, @Nullable String guests) {}

    private static final Fields<Helper> HELPER = Fields.<Helper>of()
            .with("jid", Schema.TEXT, Helper::jid)
            .optional("password", Schema.TEXT, Helper::password);

    private static final Fields<Enabled> ENABLED = Fields.<Enabled>of()
            .with("domain", Schema.TEXT, enabled -> enabled.setup().domain())
            .with("rooms", Schema.TEXT, enabled -> enabled.setup().rooms())
            .with("bridges", Schema.TEXT, enabled -> enabled.setup().brewery())
            .optional("guests", Schema.TEXT, Enabled::guests)
            .with("accounts", Schema.list(HELPER), Enabled::helpers)
            .said(JitsiCommands::words);

    private final Cluster cluster;
    private final Accounts accounts;
    private final CallBridges callBridges;
    private final SharedSettings settings;
    private final TurnControl turn;
    private final SecureRandom random;

    public JitsiCommands(
            Cluster cluster,
            Accounts accounts,
            CallBridges callBridges,
            SharedSettings settings,
            TurnControl turn,
            SecureRandom random) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.callBridges = callBridges;
        this.settings = settings;
        this.turn = turn;
        this.random = random;
    }

    @Override
    public String name() {
        return "jitsi";
    }

    @Override
    public List<Verb<?>> verbs() {
        List<Verb<?>> verbs = new ArrayList<>(CommandDefinition.bind(ownDefinitions(), this));
        verbs.addAll(new TokenCommands(cluster).verbs());
        return verbs;
    }

    public static List<CommandDefinition<?, ?>> definitions() {
        List<CommandDefinition<?, ?>> definitions = new ArrayList<>(ownDefinitions());
        definitions.addAll(TokenCommands.definitions());
        return definitions;
    }

    private static List<CommandDefinition<JitsiCommands, ?>> ownDefinitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp jitsi enable",
                        "<domain> [--docker] [--passwords]",
                        "sets up Jitsi Meet for a domain; --docker: with the names of Jitsi's images; --passwords: with accounts, and guests",
                        ENABLED,
                        JitsiCommands::enable),
                CommandDefinition.change(
                        "xmpp jitsi disable",
                        "<domain>",
                        "takes that back; the domains and their accounts stay",
                        JitsiCommands::disable),
                CommandDefinition.look(
                        "xmpp jitsi status",
                        "",
                        "says which focus and bridges are there, on which node, and what is missing",
                        JitsiReport.ALL,
                        JitsiCommands::status));
    }

    private Enabled enable(Request request) throws ConsoleException {
        String domain = DomainCommands.hostName(request.argument(0));
        Setup setup = Setup.of(domain, request.has(DOCKER));
        Setup before = Setups.of(cluster.tables(), domain);
        if (before != null && !before.equals(setup)) {
            throw new ConsoleException(
                    Obstacle.CONFLICT,
                    "Jitsi Meet is set up for " + domain + " with its rooms at " + before.rooms()
                            + "; \"xmpp jitsi disable " + domain + "\" first, if they are to be at " + setup.rooms());
        }
        for (String each : List.of(domain, setup.helpers(), setup.alias(), setup.rooms(), setup.breweries())) {
            DomainCommands.notOfACallBridge(callBridges, settings, each);
        }
        Change.Builder change = Change.of();
        // Typed again without the option, it must not let everybody in where the focus trusts all.
        boolean passwords = request.has(PASSWORDS) || (before != null && settings.anonymous(setup.guests()));
        List<String> logins = new ArrayList<>(List.of(domain, setup.helpers()));
        if (passwords) {
            DomainCommands.notOfACallBridge(callBridges, settings, setup.guests());
            logins.add(setup.guests());
            Setting.anonymous(setup.guests()).put(change, true);
            RoomServices.put(change, "conference." + setup.guests(), false);
        }
        settings.serve(change, logins);
        Setting.anonymous(domain).put(change, passwords ? null : true);
        roomsOf(setup)
                .forEach(each ->
                        RoomServices.put(change, each, each.equals(setup.rooms()) || each.equals(setup.breweries())));
        Await.everywhere(
                cluster, cluster.tables().commit(Setups.put(change, setup).build()));
        List<Helper> helpers = new ArrayList<>();
        for (String name : HELPERS) {
            helpers.add(helper(name + "@" + setup.helpers()));
        }
        return new Enabled(setup, helpers, passwords ? setup.guests() : null);
    }

    /** Where it has rooms, and where the server would have some that nobody needs. */
    private static Set<String> roomsOf(Setup setup) {
        return new TreeSet<>(List.of(
                "conference." + setup.domain(), "conference." + setup.helpers(), setup.rooms(), setup.breweries()));
    }

    private Helper helper(String jid) throws ConsoleException {
        if (accounts.exists(jid)) {
            return new Helper(jid, null);
        }
        String password = Secret.random(random).reveal();
        Await.everywhere(cluster, accounts.add(jid, password, false));
        return new Helper(jid, password);
    }

    private static String words(Enabled enabled) {
        Setup setup = enabled.setup();
        StringBuilder text = new StringBuilder("SUCCESS: Jitsi Meet is set up for " + setup.domain() + "\n");
        if (enabled.guests() != null) {
            text.append("People log in there with an account, guests at ")
                    .append(enabled.guests())
                    .append(".\n");
        }
        boolean secrets = false;
        for (Helper each : enabled.helpers()) {
            secrets |= each.password() != null;
            text.append(each.jid())
                    .append(each.password() == null ? " keeps its password" : " has the password " + each.password())
                    .append('\n');
        }
        return text.append(secrets ? "Passwords are shown this once.\n" : "")
                .append("Meetings are at ")
                .append(setup.rooms())
                .append(", bridges report to ")
                .append(setup.brewery())
                .append(".\nWhat goes into the configuration of web, focus and bridges: docs/jitsi.md;")
                .append(" what is missing: \"xmpp jitsi status\"\n")
                .toString();
    }

    private Done disable(Request request) throws ConsoleException {
        String domain = DomainCommands.canonical(request.argument(0));
        Setup setup = Setups.of(cluster.tables(), domain);
        if (setup == null) {
            return Done.of("Jitsi Meet is not set up for " + domain + "; nothing was changed");
        }
        Change.Builder change = Change.of().delete(Setups.TABLE, domain);
        Setting.anonymous(domain).put(change, null);
        if (settings.anonymous(setup.guests())) {
            Setting.anonymous(setup.guests()).put(change, null);
            RoomServices.put(change, "conference." + setup.guests(), null);
        }
        TokenTerms.put(change, domain, null);
        roomsOf(setup).forEach(each -> RoomServices.put(change, each, null));
        Await.everywhere(cluster, cluster.tables().commit(change.build()));
        return Done.of(
                "Jitsi Meet is not set up for " + domain + " any more, and nobody logs in there without an account",
                domain + " and " + setup.helpers() + " are still served, with their accounts; \"xmpp multi_domain del\""
                        + " ends that");
    }

    private List<JitsiReport> status(Request request) {
        Freshness.await(cluster, request);
        boolean relays = !turn.relays().isEmpty();
        return Setups.all(cluster.tables()).stream()
                .map(setup -> JitsiReport.of(setup, cluster, accounts, settings, relays))
                .toList();
    }
}
