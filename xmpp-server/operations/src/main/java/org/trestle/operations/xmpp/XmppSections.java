package org.trestle.operations.xmpp;

import static org.trestle.admin.capability.SettingType.DOMAIN;
import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.choice;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Stage;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.feature.domains.CertificateFields;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.feature.domains.DomainArguments;
import org.trestle.feature.domains.SecretRotationCommands;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.policy.ConflictPolicy;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.OpenedAddressStore;

/** Declares the domains, the call bridges and the policies of the XMPP core in the settings file. */
public final class XmppSections {

    private record Domain(HostedDomain hosted, boolean anonymous) {}

    private record Bridge(
            CallBridge bridge,
            boolean managesUsers,
            boolean hasHandover,
            boolean isPool,
            @Nullable Duration gracePeriod) {}

    private XmppSections() {}

    static List<SettingsSection<?>> policies() {
        return List.of(
                SettingsSection.value(
                                "max-sessions",
                                SettingType.of(
                                                "number or unlimited",
                                                text -> XmppCommands.limit(XmppCommands.parseLimit(text)))
                                        .orNone(),
                                tables -> Optional.ofNullable(ClusterWideSetting.MAX_SESSIONS.get(tables))
                                        .map(XmppCommands::limit)
                                        .orElse(null))
                        .change("xmpp max_sessions <max-sessions>"),
                SettingsSection.value(
                                "resource-conflict",
                                choice("replace", "refuse", "rename"),
                                tables -> Optional.ofNullable(ClusterWideSetting.RESOURCE_CONFLICT.get(tables))
                                        .map(ConflictPolicy::settingValue)
                                        .orElse(null))
                        .change("xmpp resource_conflict <resource-conflict>"),
                SettingsSection.value(
                                "motd",
                                SettingType.text(XmppCommands.MAX_MOTD_CHARS).unsetBy(""),
                                ClusterWideSetting.MOTD::get)
                        .change("xmpp motd del")
                        .when("motd", "")
                        .change("xmpp motd add <motd>"));
    }

    static SettingsSection<?> primaryDomain() {
        return SettingsSection.value("domain", DOMAIN, ClusterWideSetting.DOMAIN::get)
                .inStage(Stage.DOMAINS)
                .implies("domains", primary -> List.of(primary.text("domain")))
                .implies("room-services", primary -> List.of("conference." + primary.text("domain")))
                .check(primary -> {
                    String former = primary.node().settings().domain();
                    if (former != null && !primary.prunes()) {
                        throw new ConsoleException("this would remove the primary domain " + former
                                + " and log its users out; add --prune if that is intended");
                    }
                })
                .change("xmpp domain <domain>");
    }

    static SettingsSection<?> domains() {
        SettingsSection<Domain> domains = SettingsSection.named(
                "domains",
                DOMAIN,
                node -> View.of(
                        node.settings().domains().stream()
                                .map(each -> new Domain(each, node.settings().anonymous(each.name())))
                                .toList(),
                        each -> each.hosted().name()));
        return CertificateFields.addTo(domains, domain -> domain.hosted().identity())
                .inStage(Stage.DOMAINS)
                .storedIn(LocalDomains.TABLE, ClusterWideSetting.TABLE)
                .field("anonymous", FLAG, Domain::anonymous)
                .implies("room-services", domain -> List.of("conference." + domain.name()))
                .check(domain -> ComponentArguments.checkNewDomain(
                        domain.node().cluster().tables(), domain.node().callBridges(), domain.name()))
                .put("xmpp multi_domain add <> <key> <certificate>")
                .toggle("anonymous", "xmpp anonymous enable <>", "xmpp anonymous disable <>")
                .remove("xmpp multi_domain del <>")
                .withAccess(access -> access.grant("anonymous", false));
    }

    public static SettingsSection<?> callBridges() {
        SettingsSection<Bridge> bridges = SettingsSection.named(
                        "call-bridges", SettingType.COMPONENT_NAME, XmppSections::bridgesOf)
                .storedIn(
                        "callbridges",
                        "callbridge-grants",
                        "callbridge-handover",
                        "callbridge-pools",
                        "callbridge-grace")
                .field(
                        "secret",
                        SettingType.COMPONENT_SECRET,
                        each -> each.bridge().secret().reveal())
                .field("manages-users", FLAG, Bridge::managesUsers)
                .field("handover", FLAG, Bridge::hasHandover)
                .field("pool", FLAG, Bridge::isPool)
                .field(
                        "grace",
                        SettingType.duration(Duration.ZERO, CallBridges.MAX_GRACE_PERIOD)
                                .unsetBy("default"),
                        Bridge::gracePeriod)
                .check(bridge -> ComponentArguments.checkEntry(bridge, "components"))
                .add("xmpp callbridge add-secret <>");
        return SecretRotationCommands.addRules(
                        bridges,
                        SecretRotationCommands.Kind.CALL_BRIDGE,
                        each -> each.bridge().secrets())
                .toggle("manages-users", "xmpp callbridge grant <>", "xmpp callbridge withdraw <>")
                .toggle("handover", "xmpp callbridge handover <> on", "xmpp callbridge handover <> off")
                .toggle("pool", "xmpp callbridge pool <> on", "xmpp callbridge pool <> off")
                .change("xmpp callbridge grace <> <grace>")
                .remove("xmpp callbridge del <>")
                .withAccess(access -> access.logins().grant("manages-users", false));
    }

    private static View<Bridge> bridgesOf(NodeContext node) {
        CallBridges bridges = node.callBridges();
        return View.of(
                bridges.list().stream()
                        .map(each -> new Bridge(
                                each,
                                bridges.isGranted(each.name()),
                                bridges.hasHandover(each.name()),
                                bridges.isPool(each.name()),
                                bridges.gracePeriod(each.name())))
                        .toList(),
                each -> each.bridge().name());
    }

    static SettingsSection<?> reach() {
        return SettingsSection.named(
                        "reach",
                        SettingType.of("guests or a domain", DomainArguments::canonical),
                        XmppSections::openedAddresses)
                .inStage(Stage.MEMBERSHIPS)
                .field(
                        "addresses",
                        SettingType.of("address", ReachCommands::parseAddress).list(),
                        addresses -> addresses)
                .check(users -> {
                    if (!users.name().equals(OpenedAddressStore.GUESTS) && !users.exists("domains", users.name())) {
                        throw new ConsoleException("the name must be guests, or a domain of this server");
                    }
                })
                .addItems("xmpp reach open <> <addresses>")
                .removeItems("xmpp reach close <> <addresses>");
    }

    private static View<List<String>> openedAddresses(NodeContext node) {
        Map<String, List<String>> opened = new OpenedAddressStore(node.cluster().tables())
                .list().stream()
                        .collect(Collectors.groupingBy(
                                OpenedAddressStore.Entry::users,
                                Collectors.mapping(OpenedAddressStore.Entry::address, Collectors.toList())));
        return new View<>(opened::keySet, users -> opened.getOrDefault(users, List.of()));
    }
}
