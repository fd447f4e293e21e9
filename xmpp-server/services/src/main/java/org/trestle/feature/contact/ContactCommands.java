package org.trestle.feature.contact;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Tables;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp contact} commands, which publish the server's contact addresses (XEP-0157). */
final class ContactCommands {
    private static final String NO_CONTACTS =
            "no addresses are published; add some with \"xmpp contact set <role> <address>…\"\n";

    private static final OutputFields<Map<String, String>> CONTACTS = OutputFields.of(ContactCommands::contactFields);

    private static OutputFields<Map<String, String>> contactFields(OutputFields<Map<String, String>> empty) {
        OutputFields<Map<String, String>> all = empty;
        for (String role : ContactFeature.ROLES) {
            all = all.optional(role, role, OutputSchema.TEXT, published -> published.get(role));
        }
        OutputFields<Map<String, String>> roles = all;
        return roles.optional("text", OutputSchema.TEXT, published -> published.isEmpty() ? NO_CONTACTS : null)
                .withText(published -> published.isEmpty() ? NO_CONTACTS : roles.text(published));
    }

    private final Cluster cluster;

    ContactCommands(Cluster cluster) {
        this.cluster = cluster;
    }

    static List<CommandDefinition<ContactCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp contact set",
                        "<role> <address>…",
                        "publishes contact addresses for a role, such as abuse mailto:abuse@example.com",
                        ContactCommands::setContact),
                CommandDefinition.change(
                        "xmpp contact del",
                        "<role>",
                        "removes the contact addresses of a role",
                        ContactCommands::deleteContact),
                CommandDefinition.readOnly(
                        "xmpp contact list",
                        "",
                        "lists the published contact addresses",
                        CONTACTS,
                        ContactCommands::contacts));
    }

    static List<SettingsSection<?>> settings() {
        SettingType addresses = SettingType.of("URI", address -> {
                    check(address);
                    return address;
                })
                .list();
        SettingsSection<Tables> contact =
                SettingsSection.single("contact", node -> node.cluster().tables());
        for (String role : ContactFeature.ROLES) {
            contact.field(role, addresses, ContactFeature.addresses(role)::get)
                    .change("xmpp contact del " + role)
                    .when(role, "")
                    .change("xmpp contact set " + role + " <" + role + ">");
        }
        return List.of(contact);
    }

    private Confirmation setContact(ConsoleRequest request) throws ConsoleException {
        String role = role(request);
        List<String> addresses =
                request.arguments().subList(1, request.arguments().size());
        for (String address : addresses) {
            check(address);
        }
        Await.appliedEverywhere(cluster, ContactFeature.addresses(role).set(cluster.tables(), addresses));
        return Confirmation.of("published for " + role + ": " + String.join(" ", addresses));
    }

    private static void check(String address) throws ConsoleException {
        try {
            if (new URI(address).isAbsolute()) {
                return;
            }
        } catch (URISyntaxException failure) {
            throw new ConsoleException(notAnAddress(address), failure);
        }
        throw new ConsoleException(notAnAddress(address));
    }

    private static String notAnAddress(String address) {
        return "\"" + address + "\" is not a URI such as mailto:abuse@example.com, xmpp:help@example.com or "
                + "https://example.com/status; nothing was changed";
    }

    private Confirmation deleteContact(ConsoleRequest request) throws ConsoleException {
        Await.appliedEverywhere(cluster, ContactFeature.addresses(role(request)).set(cluster.tables(), null));
        return Confirmation.of("no addresses are published for " + request.argument(0));
    }

    private Map<String, String> contacts(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        Map<String, String> published = new HashMap<>();
        for (String role : ContactFeature.ROLES) {
            List<String> addresses = ContactFeature.addresses(role).get(cluster.tables());
            if (addresses != null) {
                published.put(role, String.join(" ", addresses));
            }
        }
        return published;
    }

    private static String role(ConsoleRequest request) throws ConsoleException {
        String role = request.argument(0);
        if (!ContactFeature.ROLES.contains(role)) {
            throw new ConsoleException(
                    "unknown role \"" + role + "\"; available: " + String.join(", ", ContactFeature.ROLES));
        }
        return role;
    }
}
