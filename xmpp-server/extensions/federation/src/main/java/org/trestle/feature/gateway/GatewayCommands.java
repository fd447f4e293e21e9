package org.trestle.feature.gateway;

import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.auth.callbridge.Gateway;
import org.trestle.auth.callbridge.GatewayPrivilege;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.auth.callbridge.Secret;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.NodeId;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.feature.domains.ComponentSecretArguments;
import org.trestle.feature.domains.SecretRotationCommands;
import org.trestle.feature.federation.policy.FederatedDomains;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.ReportedConnections;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp component} commands, which manage gateways and other components that are not call bridges. */
final class GatewayCommands {
    private static final String SECRET_FILE = "--secret-file";
    private static final String TO_CALL_BRIDGE = "--to-callbridge";
    private static final String PRIVILEGES =
            Stream.of(GatewayPrivilege.values()).map(GatewayPrivilege::text).collect(Collectors.joining(", "));

    /**
     * @param address null while the server has no domain
     * @param nodes the nodes to which the gateway is connected, the one with the active connection first
     */
    private record View(Gateway gateway, @Nullable String address, boolean showsSecret, List<String> nodes) {
        @Nullable
        String ofOldSecret(Function<Secret, String> text) {
            ComponentSecrets.Old old = gateway.secrets().old();
            return old == null ? null : text.apply(old.secret());
        }
    }

    private static final OutputFields<View> FIELDS = OutputFields.of(fields -> fields.with(
                    "Component",
                    "component",
                    OutputSchema.TEXT,
                    view -> view.gateway().name())
            .with("Address", "address", OutputSchema.TEXT, View::address)
            .optional(
                    "Secret",
                    "secret",
                    OutputSchema.TEXT,
                    view -> view.showsSecret() ? view.gateway().secret().reveal() : null)
            .with(
                    "Fingerprint",
                    "fingerprint",
                    OutputSchema.TEXT,
                    view -> view.gateway().fingerprint())
            .optional(
                    "Old secret",
                    "oldSecret",
                    OutputSchema.TEXT,
                    view -> view.showsSecret() ? view.ofOldSecret(Secret::reveal) : null)
            .optional(
                    "Old fingerprint",
                    "oldFingerprint",
                    OutputSchema.TEXT,
                    view -> view.ofOldSecret(Secret::fingerprint))
            .with(
                    "Privileges",
                    "privileges",
                    OutputSchema.list(OutputSchema.TEXT),
                    view -> view.gateway().privilegeNames())
            .with(
                    "Federated",
                    "federated",
                    OutputSchema.FLAG,
                    view -> view.gateway().federated())
            .optional(
                    "Connected to",
                    "connectedTo",
                    OutputSchema.list(OutputSchema.TEXT),
                    view -> view.nodes().isEmpty() ? null : view.nodes()));
    private static final OutputFields<List<View>> LIST =
            OutputFields.blocks("components", FIELDS, "no components; add one with \"xmpp component add <name>\"");

    private final Cluster cluster;
    private final GatewayStore gateways;
    private final ClusterWideSettingsStore settings;
    private final SecureRandom random;

    GatewayCommands(Cluster cluster, GatewayStore gateways, ClusterWideSettingsStore settings, SecureRandom random) {
        this.cluster = cluster;
        this.gateways = gateways;
        this.settings = settings;
        this.random = random;
    }

    static List<CommandDefinition<GatewayCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp component add",
                        "<name> [--secret-file FILE]",
                        "adds a gateway or another component that is not a call bridge; generates its secret if no file is given",
                        FIELDS,
                        GatewayCommands::add),
                CommandDefinition.needing(
                        SECRET_FILE,
                        CommandDefinition.transaction(
                                "xmpp component set-secret",
                                "<name> [--secret-file FILE]",
                                "replaces all secrets of a component at once, and closes the connections that have used another; keeps its privileges",
                                GatewayCommands::setSecret)),
                CommandDefinition.changing(
                        ChangeScope.tables(GatewayStore.TABLE),
                        CommandDefinition.transaction(
                                "xmpp component convert",
                                "<name> [--to-callbridge]",
                                "turns a call bridge into a component, or back; keeps its secret and closes its connections",
                                GatewayCommands::convert)),
                CommandDefinition.transaction(
                        "xmpp component del",
                        "<name>",
                        "removes a component and closes its connections",
                        GatewayCommands::del),
                CommandDefinition.transaction(
                        "xmpp component grant",
                        "<name> <privilege>…",
                        "allows a component to act for users (XEP-0356): " + PRIVILEGES,
                        GatewayCommands::grant),
                CommandDefinition.transaction(
                        "xmpp component withdraw",
                        "<name> <privilege>…",
                        "revokes privileges of a component",
                        GatewayCommands::withdraw),
                CommandDefinition.transaction(
                        "xmpp component federation",
                        "<name> <enable|disable>",
                        "opens a component to the users of other servers, or closes it",
                        GatewayCommands::federation),
                CommandDefinition.readOnly(
                        "xmpp component list",
                        "[--show-secrets]",
                        "lists the components with their privileges and connections",
                        LIST,
                        GatewayCommands::list));
    }

    /** Only the file that manages a component can prune it, because its deletion ends the users' subscriptions to its contacts. */
    static List<SettingsSection<?>> settings() {
        SettingsSection<Gateway> components = SettingsSection.<Gateway>named(
                        "components",
                        SettingType.COMPONENT_NAME,
                        node -> SettingsSection.View.of(
                                node.callBridges().gateways().list(), Gateway::name))
                .storedIn(GatewayStore.TABLE)
                .field(
                        "secret",
                        SettingType.COMPONENT_SECRET,
                        gateway -> gateway.secret().reveal())
                .field("privileges", SettingType.choice(PRIVILEGES.split(", ")).list(), Gateway::privilegeNames)
                .field("federation", SettingType.FLAG, Gateway::federated)
                .check(gateway -> ComponentArguments.checkEntry(gateway, "call-bridges"))
                .add("xmpp component add <>");
        return List.of(SecretRotationCommands.addRules(
                        components, SecretRotationCommands.Kind.GATEWAY, Gateway::secrets)
                .addItems("xmpp component grant <> <privileges>")
                .removeItems("xmpp component withdraw <> <privileges>")
                .toggle("federation", "xmpp component federation <> enable", "xmpp component federation <> disable")
                .remove("xmpp component del <>")
                .sparing(gateway -> true)
                .withAccess(access -> access.logins().grant("federation", false)));
    }

    private View add(ConsoleRequest request) throws ConsoleException, IOException {
        boolean generated = request.option(SECRET_FILE) == null;
        Secret secret = generated ? Secret.random(random) : secret(request);
        String name = ComponentArguments.newName(cluster, settings, request.argument(0));
        return view(Await.appliedEverywhere(cluster, gateways.add(name, secret)), generated);
    }

    private String name(ConsoleRequest request) {
        return ComponentArguments.name(cluster.tables(), request.argument(0));
    }

    private Secret secret(ConsoleRequest request) throws ConsoleException, IOException {
        Gateway stored = gateways.find(name(request));
        return ComponentSecretArguments.read(request, "component", stored == null ? null : stored.secrets());
    }

    private Confirmation setSecret(ConsoleRequest request) throws ConsoleException, IOException {
        Secret secret = secret(request);
        Gateway gateway = Await.appliedEverywhere(
                cluster, gateways.update(name(request), old -> old.withSecrets(ComponentSecrets.of(secret))));
        return Confirmation.of(
                "component " + gateway.name() + " has the secret with the fingerprint " + gateway.fingerprint());
    }

    private Confirmation convert(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        if (request.has(TO_CALL_BRIDGE)) {
            Gateway former = Await.appliedEverywhere(cluster, gateways.convertToCallBridge(name(request)));
            return Confirmation.of(
                    former.name() + " is a call bridge, and is sent the call IDs and passcodes that guests type");
        }
        Gateway gateway = Await.appliedEverywhere(cluster, gateways.convertFromCallBridge(name(request)));
        return Confirmation.of(
                gateway.name() + " is a component, and is not asked about calls; its secret is unchanged");
    }

    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        String name = name(request);
        Await.appliedEverywhere(cluster, gateways.del(name));
        return Confirmation.of("component " + name + " deleted");
    }

    private Confirmation grant(ConsoleRequest request) throws ConsoleException {
        return changePrivileges(request, true);
    }

    private Confirmation withdraw(ConsoleRequest request) throws ConsoleException {
        return changePrivileges(request, false);
    }

    private Confirmation changePrivileges(ConsoleRequest request, boolean granted) throws ConsoleException {
        List<GatewayPrivilege> named = new ArrayList<>();
        for (String word : request.arguments().subList(1, request.arguments().size())) {
            GatewayPrivilege privilege = GatewayPrivilege.of(word.toLowerCase(Locale.ROOT));
            if (privilege == null) {
                throw new ConsoleException(
                        "\"" + word + "\" is not a privilege; choose from " + PRIVILEGES + "; nothing was changed");
            }
            named.add(privilege);
        }
        Gateway gateway =
                Await.appliedEverywhere(cluster, gateways.update(name(request), old -> old.with(named, granted)));
        return Confirmation.of("component " + gateway.name() + " has "
                + (gateway.privileges().isEmpty()
                        ? "no privileges"
                        : "the privileges " + String.join(", ", gateway.privilegeNames())));
    }

    private Confirmation federation(ConsoleRequest request) throws ConsoleException {
        boolean on = request.argument(1).equals("enable");
        Gateway gateway =
                Await.appliedEverywhere(cluster, gateways.update(name(request), old -> old.withFederation(on)));
        String subject = "component " + gateway.name();
        if (!on) {
            return Confirmation.of(subject + " is closed to other servers");
        }
        return Confirmation.of(
                FederatedDomains.of(cluster.tables(), settings.domainNames(), settings.reservedDomains())
                                .isEmpty()
                        ? subject
                                + " will be open to other servers once federation is on; \"xmpp federation\" shows its state"
                        : subject
                                + " is open to other servers; its address needs a DNS record and a certificate, which \"xmpp doctor\" checks");
    }

    private List<View> list(ConsoleRequest request) {
        ReportedConnections.await(cluster, request);
        return gateways.list().stream()
                .map(gateway -> view(gateway, request.has(Usage.SHOW_SECRETS)))
                .toList();
    }

    private View view(Gateway gateway, boolean showsSecret) {
        Map<NodeId, String> nodeNames = new HashMap<>();
        cluster.status().peers().forEach(peer -> nodeNames.put(peer.id(), peer.name()));
        List<String> nodes = ComponentAddresses.all(gateway.name(), settings.domainNames()).stream()
                .flatMap(address -> new ReportedConnections(cluster).attachments(address).stream())
                .map(connection -> nodeNames.getOrDefault(
                        connection.node(), connection.node().value()))
                .toList();
        String domain = settings.domain();
        return new View(
                gateway, domain == null ? null : ComponentAddresses.of(gateway.name(), domain), showsSecret, nodes);
    }
}
