package org.trestle.node.xmpp;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Confirmation;
import org.trestle.node.console.ConsoleRequest;
import org.trestle.node.console.OutputFields;
import org.trestle.node.console.OutputSchema;
import org.trestle.node.console.ReadBarrier;
import org.trestle.node.settings.ClusterWideSettingsStore;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.feature.contact.ContactFeature;
import org.trestle.xmpp.policy.ClusterWideSetting;

/**
 * The {@code xmpp registration} and {@code xmpp contact} commands: in-band registration (XEP-0077) and the server's
 * contact addresses (XEP-0157).
 */
public final class RegistrationAndContactCommands {
    private static final String NO_CONTACTS =
            "no addresses are published; add some with \"xmpp contact set <role> <address>…\"\n";

    private static final OutputFields<Boolean> REGISTRATION =
            OutputFields.<Boolean>of().with("Registration", "registration", OutputSchema.FLAG, open -> open);

    private static final OutputFields<Map<String, String>> CONTACTS = contactFields();

    private static OutputFields<Map<String, String>> contactFields() {
        OutputFields<Map<String, String>> all = OutputFields.of();
        for (String role : ContactFeature.ROLES) {
            all = all.optional(role, role, OutputSchema.TEXT, published -> published.get(role));
        }
        OutputFields<Map<String, String>> roles = all;
        return roles.optional("text", OutputSchema.TEXT, published -> published.isEmpty() ? NO_CONTACTS : null)
                .withText(published -> published.isEmpty() ? NO_CONTACTS : roles.text(published));
    }

    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;

    public RegistrationAndContactCommands(Cluster cluster, ClusterWideSettingsStore settings) {
        this.cluster = cluster;
        this.settings = settings;
    }

    public static List<CommandDefinition<RegistrationAndContactCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp registration",
                        "",
                        "shows whether in-band registration is enabled",
                        REGISTRATION,
                        RegistrationAndContactCommands::show),
                CommandDefinition.change(
                        "xmpp registration enable",
                        "",
                        "allows anyone to register an account from an XMPP client (XEP-0077)",
                        (commands, request) -> commands.registration(true)),
                CommandDefinition.change(
                        "xmpp registration disable",
                        "",
                        "disables in-band registration",
                        (commands, request) -> commands.registration(false)),
                CommandDefinition.change(
                        "xmpp contact set",
                        "<role> <address>…",
                        "publishes contact addresses for a role, such as abuse mailto:abuse@example.com",
                        RegistrationAndContactCommands::setContact),
                CommandDefinition.change(
                        "xmpp contact del",
                        "<role>",
                        "removes the contact addresses of a role",
                        RegistrationAndContactCommands::deleteContact),
                CommandDefinition.readOnly(
                        "xmpp contact list",
                        "",
                        "lists the published contact addresses",
                        CONTACTS,
                        RegistrationAndContactCommands::contacts));
    }

    private boolean show(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return settings.get(ClusterWideSetting.REGISTRATION) != null;
    }

    private Confirmation registration(boolean open) throws ConsoleException {
        Await.appliedEverywhere(cluster, settings.set(ClusterWideSetting.REGISTRATION, open ? true : null));
        return Confirmation.of(
                open
                        ? "registration is enabled: anyone can create an account"
                        : "registration is disabled: only administrators, authorized call bridges and the "
                                + "console can create accounts");
    }

    private Confirmation setContact(ConsoleRequest request) throws ConsoleException {
        String role = role(request);
        List<String> addresses =
                request.arguments().subList(1, request.arguments().size());
        for (String address : addresses) {
            check(address);
        }
        Await.appliedEverywhere(cluster, settings.set(ClusterWideSetting.contact(role), addresses));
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
        Await.appliedEverywhere(cluster, settings.set(ClusterWideSetting.contact(role(request)), null));
        return Confirmation.of("no addresses are published for " + request.argument(0));
    }

    private Map<String, String> contacts(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        Map<String, String> published = new HashMap<>();
        for (String role : ContactFeature.ROLES) {
            List<String> addresses = settings.get(ClusterWideSetting.contact(role));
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
