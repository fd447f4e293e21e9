package org.trestle.feature.jitsi.admin;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.jitsi.JitsiInstallation;
import org.trestle.feature.jitsi.JitsiSwitch;
import org.trestle.feature.jitsi.filesharing.FileTokenKey;
import org.trestle.feature.jitsi.token.TokenSettings;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReportedConnections;

/**
 * The status of one Jitsi Meet installation.
 *
 * @param tokens the token requirements; null if no token is needed
 * @param focus the nodes to which Jicofo is connected; normally one
 * @param features the optional features that are on
 * @param programs the number of connected instances of Jibri and Jigasi, for each of them that has an account
 * @param missing the remaining problems and their remedies
 */
record JitsiReport(
        JitsiInstallation installation,
        @Nullable TokenSettings tokens,
        List<String> focus,
        List<Bridge> bridges,
        List<String> features,
        List<Program> programs,
        List<String> missing) {
    private static final String COLIBRI = "http://jitsi.org/protocol/colibri";

    /**
     * A Jitsi videobridge, as described by its MUC presence.
     *
     * @param state {@code ready}, {@code draining}, {@code ending}, {@code unhealthy} or {@code silent}; it determines
     *     how Jicofo uses the videobridge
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
            return "bridge " + name + ": " + state + ", connected to " + node
                    + (stress == null ? "" : ", stress " + stress);
        }
    }

    record Program(String name, int connected) {}

    private static final OutputFields<Program> PROGRAM =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, Program::name)
                    .with("connected", OutputSchema.NUMBER, Program::connected));

    private static final OutputFields<Bridge> BRIDGE =
            OutputFields.of(fields -> fields.with("name", OutputSchema.TEXT, Bridge::name)
                    .with("node", OutputSchema.TEXT, Bridge::node)
                    .with("state", OutputSchema.TEXT, Bridge::state)
                    .optional("stress", OutputSchema.TEXT, Bridge::stress));

    private static final OutputFields<JitsiReport> INSTALLATION = OutputFields.of(fields -> fields.with(
                    "domain", OutputSchema.TEXT, report -> report.installation.domain())
            .with("rooms", OutputSchema.TEXT, report -> report.installation.rooms())
            .optional("tokens", OutputSchema.TEXT, report -> report.tokens == null ? null : report.tokens.issuer())
            .with("focus", OutputSchema.list(OutputSchema.TEXT), JitsiReport::focus)
            .with("bridges", OutputSchema.list(BRIDGE), JitsiReport::bridges)
            .with("features", OutputSchema.list(OutputSchema.TEXT), JitsiReport::features)
            .with("programs", OutputSchema.list(PROGRAM), JitsiReport::programs)
            .with("missing", OutputSchema.list(OutputSchema.TEXT), JitsiReport::missing));

    static final OutputFields<List<JitsiReport>> ALL =
            OutputFields.of(fields -> fields.with("installations", OutputSchema.list(INSTALLATION), all -> all)
                    .withText(all -> all.isEmpty()
                            ? "Jitsi Meet is not set up; run \"xmpp jitsi enable <domain>\"\n"
                            : all.stream().map(JitsiReport::format).collect(Collectors.joining("\n"))));

    static JitsiReport of(
            JitsiInstallation installation,
            Cluster cluster,
            Accounts accounts,
            ClusterWideSettingsStore settings,
            boolean relays) {
        List<String> focus = new ReportedConnections(cluster)
                .bindings(installation.focus().toString()).stream()
                        .map(binding -> node(cluster, binding.node()))
                        .toList();
        List<Occupant> brewery = Rooms.occupants(cluster.tables(), installation.brewery());
        List<Bridge> bridges = bridges(cluster, installation);
        List<String> missing = new ArrayList<>();
        for (String each : List.of(installation.domain(), installation.serviceAccountDomain())) {
            if (!settings.domainNames().contains(each)) {
                missing.add("the domain " + each + " is not served: run " + enableCommand(installation));
            }
        }
        for (String each :
                List.of("focus@" + installation.serviceAccountDomain(), "jvb@" + installation.serviceAccountDomain())) {
            if (!accounts.exists(each)) {
                missing.add("there is no account " + each + ": run " + enableCommand(installation));
            }
        }
        if (focus.isEmpty()) {
            missing.add("no focus is connected: start Jicofo, which logs in as " + installation.focus());
        } else if (brewery.stream().noneMatch(each -> installation.isFocus(each.jid()))) {
            missing.add("the focus has not joined the brewery room: configure Jicofo to use " + installation.brewery());
        }
        if (bridges.isEmpty()) {
            missing.add("no videobridge has joined the brewery room: configure the videobridges to use "
                    + installation.brewery());
        } else if (bridges.stream().noneMatch(each -> each.state().equals("ready"))) {
            missing.add("no videobridge accepts meetings: all are draining, shutting down or unhealthy");
        }
        List<Program> programs = new ArrayList<>();
        for (String name : List.of("jibri", "jigasi")) {
            if (accounts.exists(name + "@" + installation.serviceAccountDomain())) {
                int connected = instances(cluster, installation, name).size();
                programs.add(new Program(name, connected));
                if (connected == 0) {
                    missing.add("no " + name + " has joined its brewery room: configure it to use "
                            + installation.brewery(name));
                }
            }
        }
        if (!relays) {
            missing.add("no TURN relay is offered, so users behind restrictive firewalls get no media: run "
                    + "\"turn enable\"");
        }
        return new JitsiReport(
                installation,
                TokenSettings.of(cluster.tables(), installation.domain()),
                focus,
                bridges,
                features(cluster, installation),
                programs,
                missing);
    }

    /** Returns the videobridges in the brewery room. */
    static List<Bridge> bridges(Cluster cluster, JitsiInstallation installation) {
        return instances(cluster, installation, "jvb").stream()
                .map(each -> Bridge.of(each, node(cluster, each.jid())))
                .toList();
    }

    private static List<Occupant> instances(Cluster cluster, JitsiInstallation installation, String program) {
        return Rooms.occupants(cluster.tables(), installation.brewery(program)).stream()
                .filter(each -> !installation.isFocus(each.jid()))
                .toList();
    }

    private static List<String> features(Cluster cluster, JitsiInstallation installation) {
        List<String> features = new ArrayList<>();
        for (JitsiSwitch each : JitsiSwitch.values()) {
            if (each.isOn(cluster.tables(), installation)) {
                features.add(each.id());
            }
        }
        if (FileTokenKey.of(cluster.tables(), installation.domain()) != null) {
            features.add("file-sharing");
        }
        return features;
    }

    private static String enableCommand(JitsiInstallation installation) {
        return "\"xmpp jitsi enable " + installation.domain()
                + (installation.equals(JitsiInstallation.of(installation.domain(), true)) ? " --docker" : "")
                + "\" again";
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
        StringBuilder text =
                new StringBuilder(installation.domain() + ", with meetings at " + installation.rooms() + "\n");
        if (tokens != null) {
            text.append("users need a token issued by ")
                    .append(tokens.describeIssuers())
                    .append(", signed with ")
                    .append(tokens.describeKey())
                    .append(tokens.guests() ? ", or join as guests\n" : "\n");
        }
        focus.forEach(node -> text.append("focus: on ").append(node).append('\n'));
        bridges.forEach(bridge -> text.append(bridge.format()).append('\n'));
        programs.forEach(each ->
                text.append(each.name()).append(": ").append(each.connected()).append(" connected\n"));
        text.append(features.isEmpty() ? "" : "enabled: " + String.join(", ", features) + "\n");
        missing.forEach(each -> text.append("MISSING: ").append(each).append('\n'));
        return text.append(missing.isEmpty() ? "nothing is missing\n" : "").toString();
    }
}
