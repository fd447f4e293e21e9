package org.trestle.operations.xmpp;

import java.util.List;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.DomainArguments;
import org.trestle.feature.domains.MucServiceDomains;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.OpenedAddressStore;
import org.trestle.xmpp.policy.OpenedAddressStore.Entry;

/** The {@code xmpp reach} commands, which open addresses to guests and anonymous users. */
public final class ReachCommands {
    private static final OutputFields<Entry> ENTRY = OutputFields.of(fields ->
            fields.with("users", OutputSchema.TEXT, Entry::users).with("address", OutputSchema.TEXT, Entry::address));

    private static final OutputFields<List<Entry>> ENTRIES = OutputFields.lines(
            "opened",
            ENTRY,
            entry -> users(entry) + " may reach " + address(entry),
            "nothing is opened: guests reach only their calls, Jitsi visitors only their meetings, and other anonymous users nothing");

    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;
    private final OpenedAddressStore opened;

    public ReachCommands(Cluster cluster, ClusterWideSettingsStore settings) {
        this.cluster = cluster;
        this.settings = settings;
        this.opened = new OpenedAddressStore(cluster.tables());
    }

    public static List<CommandDefinition<ReachCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp reach open",
                        "<users> <address>",
                        "lets guests, or a domain's anonymous users, reach a domain, a room or an account, relays, or all",
                        ReachCommands::open),
                CommandDefinition.change(
                        "xmpp reach close",
                        "<users> <address>",
                        "closes an address that was opened to guests or anonymous users, and removes them from its rooms",
                        ReachCommands::close),
                CommandDefinition.readOnly(
                        "xmpp reach list",
                        "",
                        "lists the addresses that are opened to guests and anonymous users",
                        ENTRIES,
                        ReachCommands::list));
    }

    private Confirmation open(ConsoleRequest request) throws ConsoleException {
        Entry entry = parse(request);
        List<String> domains = settings.domainNames();
        if (!entry.users().equals(OpenedAddressStore.GUESTS) && !domains.contains(entry.users())) {
            throw new ConsoleException("the users must be \"guests\" or a domain of this server, but " + entry.users()
                    + " is not served; \"xmpp anonymous list\" lists the domains with anonymous users");
        }
        if (!isKeyword(entry.address())) {
            String domain = Jid.of(entry.address()).domain();
            if (!domains.contains(domain)
                    // This also covers the built-in services directly below a domain.
                    && GatewayStore.componentAt(cluster.tables(), domain) == null
                    && !MucServiceDomains.all(cluster.tables(), domains).contains(domain)) {
                throw new ConsoleException(
                        entry.address() + " is not an address of this server; name one of its domains,"
                                + " services, rooms or accounts, or else relays or all");
            }
        }
        Await.appliedEverywhere(cluster, settings.set(entry.setting(), true));
        return Confirmation.of(users(entry) + " may now reach " + address(entry));
    }

    private Confirmation close(ConsoleRequest request) throws ConsoleException {
        Entry entry = parse(request);
        if (!opened.isOpen(entry.users(), entry.address())) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    entry.address() + " was not opened to " + users(entry) + "; \"xmpp reach list\" shows what is");
        }
        Await.appliedEverywhere(cluster, settings.set(entry.setting(), null));
        return Confirmation.of(entry.address() + " is no longer opened to " + users(entry));
    }

    private List<Entry> list(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return opened.list();
    }

    static String parseAddress(String typed) throws ConsoleException {
        Jid address = Jid.parse(typed);
        if (address == null || address.resource() != null) {
            throw new ConsoleException(
                    "\"" + typed
                            + "\" is not an address such as conference.example.com or help@conference.example.com, nor relays or all");
        }
        return address.toString();
    }

    private Entry parse(ConsoleRequest request) throws ConsoleException {
        Entry entry = new Entry(DomainArguments.canonical(request.argument(0)), parseAddress(request.argument(1)));
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        return entry;
    }

    private static boolean isKeyword(String address) {
        return address.equals(OpenedAddressStore.ALL) || address.equals(OpenedAddressStore.RELAYS);
    }

    private static String users(Entry entry) {
        return entry.users().equals(OpenedAddressStore.GUESTS) ? "guests" : "the anonymous users of " + entry.users();
    }

    private static String address(Entry entry) {
        return switch (entry.address()) {
            case OpenedAddressStore.ALL -> "all addresses of this server";
            case OpenedAddressStore.RELAYS -> "the TURN relays";
            default -> entry.address();
        };
    }
}
