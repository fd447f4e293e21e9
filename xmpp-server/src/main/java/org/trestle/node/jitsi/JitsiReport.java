package org.trestle.node.jitsi;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.node.console.Fields;
import org.trestle.node.console.Schema;
import org.trestle.node.settings.SharedSettings;
import org.trestle.xmpp.feature.jitsi.JitsiInstallation;
import org.trestle.xmpp.feature.jitsi.token.TokenSettings;
import org.trestle.xmpp.feature.muc.Rooms;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.xml.Element;

/**
 * The status of one Jitsi Meet installation.
 *
 * @param tokens the token requirements; null if no token is needed
 * @param focus the nodes to which Jicofo is connected; normally one
 * @param missing the remaining problems and their remedies
 */
record JitsiReport(
        JitsiInstallation setup,
        @Nullable TokenSettings tokens,
        List<String> focus,
        List<Bridge> bridges,
        List<String> missing) {
    private static final String COLIBRI = "http://jitsi.org/protocol/colibri";

    /**
     * A videobridge, as described by its presence.
     *
     * @param state one word that determines how Jicofo uses the bridge
     */
    record Bridge(
            String name,
            String node,
            String state,
            @Nullable String stress) {

        static Bridge of(Occupant occupant, String node) {
            Element stats = Payload.of(occupant.presence()).child("stats", COLIBRI);
            String state = stats == null
                    ? "silent"
                    : "false".equals(stat(stats, "healthy"))
                            ? "unhealthy"
                            : "true".equals(stat(stats, "shutting_down"))
                                            || "true".equals(stat(stats, "graceful_shutdown"))
                                    ? "ending"
                                    : "false".equals(stat(stats, "drain")) ? "ready" : "draining";
            return new Bridge(occupant.nick(), node, state, stat(stats, "stress_level"));
        }

        private static @Nullable String stat(@Nullable Element stats, String name) {
            if (stats != null) {
                for (Element each : stats.children()) {
                    if (name.equals(each.attribute("name"))) {
                        return each.attribute("value");
                    }
                }
            }
            return null;
        }

        private String format() {
            return "bridge " + name + ": " + state + ", on " + node + (stress == null ? "" : ", stress " + stress);
        }
    }

    private static final Fields<Bridge> BRIDGE = Fields.<Bridge>of()
            .with("name", Schema.TEXT, Bridge::name)
            .with("node", Schema.TEXT, Bridge::node)
            .with("state", Schema.TEXT, Bridge::state)
            .optional("stress", Schema.TEXT, Bridge::stress);

    private static final Fields<JitsiReport> INSTALLATION = Fields.<JitsiReport>of()
            .with("domain", Schema.TEXT, report -> report.setup.domain())
            .with("rooms", Schema.TEXT, report -> report.setup.rooms())
            .optional("tokens", Schema.TEXT, report -> report.tokens == null ? null : report.tokens.issuer())
            .with("focus", Schema.list(Schema.TEXT), JitsiReport::focus)
            .with("bridges", Schema.list(BRIDGE), JitsiReport::bridges)
            .with("missing", Schema.list(Schema.TEXT), JitsiReport::missing);

    static final Fields<List<JitsiReport>> ALL = Fields.<List<JitsiReport>>of()
            .with("installations", Schema.list(INSTALLATION), all -> all)
            .withText(all -> all.isEmpty()
                    ? "Jitsi Meet is not set up; run \"xmpp jitsi enable <domain>\"\n"
                    : all.stream().map(JitsiReport::format).collect(Collectors.joining("\n")));

    static JitsiReport of(
            JitsiInstallation setup, Cluster cluster, Accounts accounts, SharedSettings settings, boolean relays) {
        List<String> focus = cluster.directory().bindings(setup.focus().toString()).stream()
                .map(binding -> node(cluster, binding.node()))
                .toList();
        List<Occupant> brewery = Rooms.occupants(cluster.tables(), setup.brewery());
        List<Bridge> bridges = brewery.stream()
                .filter(each -> !setup.isFocus(each.jid()))
                .map(each -> Bridge.of(each, node(cluster, each.jid())))
                .toList();
        List<String> missing = new ArrayList<>();
        for (String each : List.of(setup.domain(), setup.serviceAccountDomain())) {
            if (!settings.domainNames().contains(each)) {
                missing.add("the domain " + each + " is not served: run " + enableCommand(setup));
            }
        }
        for (String each : List.of("focus@" + setup.serviceAccountDomain(), "jvb@" + setup.serviceAccountDomain())) {
            if (!accounts.exists(each)) {
                missing.add("there is no account " + each + ": run " + enableCommand(setup));
            }
        }
        if (focus.isEmpty()) {
            missing.add("no focus is connected: start Jicofo, which logs in as " + setup.focus());
        } else if (brewery.stream().noneMatch(each -> setup.isFocus(each.jid()))) {
            missing.add("the focus has not joined the brewery room: configure Jicofo to use " + setup.brewery());
        }
        if (bridges.isEmpty()) {
            missing.add(
                    "no videobridge has joined the brewery room: configure the videobridges to use " + setup.brewery());
        } else if (bridges.stream().noneMatch(each -> each.state().equals("ready"))) {
            missing.add("no videobridge accepts meetings: all are draining, shutting down or unhealthy");
        }
        if (!relays) {
            missing.add("no TURN relay is offered, so users behind restrictive firewalls get no media: run "
                    + "\"turn enable\"");
        }
        return new JitsiReport(setup, TokenSettings.of(cluster.tables(), setup.domain()), focus, bridges, missing);
    }

    private static String enableCommand(JitsiInstallation setup) {
        return "\"xmpp jitsi enable " + setup.domain()
                + (setup.equals(JitsiInstallation.of(setup.domain(), true)) ? " --docker" : "") + "\" again";
    }

    private static String node(Cluster cluster, Jid occupant) {
        Binding binding = occupant instanceof FullJid full
                ? cluster.directory().binding(full.bareJid().toString(), full.resource())
                : null;
        return binding == null ? "an unknown node" : node(cluster, binding.node());
    }

    private static String node(Cluster cluster, NodeId id) {
        return cluster.status().peers().stream()
                .filter(peer -> peer.id().equals(id))
                .map(peer -> peer.name())
                .findFirst()
                .orElse(id.toString());
    }

    private String format() {
        StringBuilder text = new StringBuilder(setup.domain() + ", with meetings at " + setup.rooms() + "\n");
        if (tokens != null) {
            text.append("users need a token issued by ")
                    .append(tokens.issuer())
                    .append(", signed with ")
                    .append(tokens.describeKey())
                    .append(tokens.guests() ? ", or join as guests\n" : "\n");
        }
        focus.forEach(node -> text.append("focus: on ").append(node).append('\n'));
        bridges.forEach(bridge -> text.append(bridge.format()).append('\n'));
        missing.forEach(each -> text.append("MISSING: ").append(each).append('\n'));
        return text.append(missing.isEmpty() ? "nothing is missing\n" : "").toString();
    }
}
