package org.trestle.feature.federation.admin;

import static org.trestle.admin.capability.SettingType.CERTIFICATES;
import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.choice;
import static org.trestle.admin.capability.SettingType.number;

import io.netty.util.NetUtil;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Draft;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.base.address.IpNetwork;
import org.trestle.feature.federation.policy.DomainRule;
import org.trestle.feature.federation.policy.FederationLimit;
import org.trestle.feature.federation.policy.FederationPolicy;
import org.trestle.feature.federation.policy.FederationStore;
import org.trestle.runtime.shell.ConsoleException;

/** Declares federation in the settings file. The mode comes last, so that the rules are in force when the port opens. */
final class FederationSections {

    private static final String TABLE = "federation";

    private FederationSections() {}

    static List<SettingsSection<?>> all() {
        return List.of(rules(), authorities(), limits(), federation());
    }

    private static FederationPolicy policy(NodeContext node) {
        return new FederationStore(node.cluster().tables()).read();
    }

    private static SettingsSection<?> rules() {
        return SettingsSection.<DomainRule>named(
                        "federation-rules",
                        SettingType.of("domain", FederationCommands::domain),
                        node -> View.of(policy(node).rules().values(), DomainRule::domain))
                .storedIn(TABLE)
                .field("allow", FLAG.required(), DomainRule::allowed)
                .field(
                        "route",
                        SettingType.of("host:port", text -> address(FederationCommands.route(text, false)))
                                .unsetBy(""),
                        rule -> rule.route() == null ? null : address(rule.route()))
                .field(
                        "direct-tls",
                        FLAG,
                        rule -> rule.route() != null && rule.route().directTls())
                .field("any-certificate", FLAG, rule -> !rule.verifyCertificate())
                .field("no-bidi", FLAG, rule -> !rule.bidirectional())
                .check(FederationSections::checkRule)
                .put("xmpp federation allow <>")
                .when("allow", true)
                .put("xmpp federation deny <>")
                .when("allow", false)
                .remove("xmpp federation remove <>")
                .withAccess(access -> access.grant("any-certificate", false));
    }

    private static String address(DomainRule.Route route) {
        return NetUtil.toSocketAddressString(route.host(), route.port());
    }

    private static void checkRule(Draft<DomainRule> rule) throws ConsoleException {
        if (rule.exists("domains", rule.name())) {
            throw new ConsoleException("this is a domain of this server; name the domain of the other server");
        }
        if (rule.text("direct-tls").equals("true") && rule.text("route").isEmpty()) {
            throw new ConsoleException("direct-tls needs a route");
        }
        if (rule.text("allow").equals("false")
                && Stream.of("route", "any-certificate", "no-bidi")
                        .anyMatch(
                                field -> rule.gives(field) && !rule.text(field).equals("false"))) {
            throw new ConsoleException("a rule with allow = false has no other settings");
        }
    }

    private static SettingsSection<?> authorities() {
        return SettingsSection.<Map.Entry<String, String>>named(
                        "federation-cas",
                        SettingType.of("name", FederationCommands::authorityName),
                        node -> View.of(policy(node).authorities().entrySet(), Map.Entry::getKey))
                .storedIn(TABLE)
                .field("ca", CERTIFICATES.required(), Map.Entry::getValue)
                .put("xmpp federation ca add <> <ca>")
                .remove("xmpp federation ca remove <>");
    }

    private static SettingsSection<?> limits() {
        SettingsSection<FederationPolicy> limits =
                SettingsSection.single("federation-limits", FederationSections::policy);
        for (FederationLimit limit : FederationLimit.values()) {
            limits.field(limit.label(), number(limit.min(), limit.max()), policy -> policy.limit(limit))
                    .change("xmpp federation limit " + limit.label() + " <" + limit.label() + ">");
        }
        return limits.storedIn(TABLE);
    }

    private static SettingsSection<?> federation() {
        return SettingsSection.single("federation", FederationSections::policy)
                .storedIn(TABLE)
                .field(
                        "mode",
                        choice("off", "allow-list", "open"),
                        policy -> policy.mode().label())
                .field(
                        "networks",
                        SettingType.of("network", text -> IpNetwork.of(text).toString())
                                .list()
                                .orNone(),
                        FederationPolicy::networks)
                .field("outbound", choice("direct", "edge"), policy -> policy.throughEdge() ? "edge" : "direct")
                .change("xmpp federation networks <networks>")
                .change("xmpp federation outbound <outbound>")
                .change("xmpp federation mode <mode>")
                .withAccess(access -> access.grant("mode", "off").grant("networks", null));
    }
}
