package org.trestle.feature.domains;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.muc.store.MucServiceDomains;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.config.DomainName;
import org.trestle.runtime.shell.ConsoleException;

/** Parses the domain names in commands, and keeps domains, room services and call bridges from sharing an address. */
public final class DomainArguments {
    private DomainArguments() {}

    /** Parses a domain name that is valid both in JIDs and in certificates. */
    public static String hostName(String text) throws ConsoleException {
        try {
            return DomainName.of(text);
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(
                    "\"" + text + "\" is not a domain name such as example.com" + invalid.getMessage(), invalid);
        }
    }

    public static String canonical(String text) throws ConsoleException {
        Jid jid = Jid.parse(text);
        if (jid instanceof DomainJid) {
            return jid.domain();
        }
        throw new ConsoleException("\"" + text + "\" is not a domain name such as example.com");
    }

    /**
     * Rejects a domain that is the address of a call bridge, because the server would then answer in place of the
     * bridge.
     */
    public static void checkNotCallBridgeAddress(
            CallBridges callBridges, ClusterWideSettingsStore settings, String domain) throws ConsoleException {
        for (String name : callBridges.componentNames()) {
            for (HostedDomain served : settings.domains()) {
                if (domain.equals(name + "." + served.name())) {
                    boolean gateway = callBridges.gateways().exists(name);
                    throw new ConsoleException(
                            ErrorCategory.CONFLICT,
                            domain + " is the address of the " + (gateway ? "component " : "call bridge ") + name
                                    + "; choose another domain, or run \"xmpp " + (gateway ? "component" : "callbridge")
                                    + " del " + name + "\" first");
                }
            }
        }
    }

    /** Rejects a call bridge name whose address would collide with a served domain or a MUC service. */
    public static void checkAddressIsFree(Cluster cluster, ClusterWideSettingsStore settings, String name)
            throws ConsoleException {
        List<String> domains =
                settings.domains().stream().map(HostedDomain::name).toList();
        Set<String> rooms = MucServiceDomains.all(cluster.tables(), domains);
        for (String domain : domains) {
            String address = name.toLowerCase(Locale.ROOT) + "." + domain;
            if (domains.contains(address)) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        address + " is a domain of this server; choose another name, or run \"xmpp multi_domain del "
                                + address + "\" first");
            }
            if (rooms.contains(address)) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        address + " is the domain of a MUC service; choose another name, or run \"xmpp muc del "
                                + address + "\" first");
            }
        }
    }

    /** Rejects a call bridge or gateway of a settings file whose name is in {@code otherSection} too, or whose address is in use. */
    public static void checkComponent(SettingsSection.Draft<?> entry, String otherSection) throws ConsoleException {
        if (entry.stored() != null) {
            return;
        }
        if (entry.declares(otherSection, entry.name())
                || entry.node().callBridges().componentNames().contains(entry.name())) {
            throw new ConsoleException(
                    "this name is in use in " + otherSection + "; \"xmpp component convert\" moves an existing entry");
        }
        String address = entry.name() + "." + entry.text("domain", "", "domain");
        if (entry.declares("domains", address) || hostsRooms(entry, address)) {
            throw new ConsoleException(address + " is a domain or a MUC service; choose another name");
        }
    }

    /** Returns whether a domain is a MUC service once the settings file of this entry has been applied. */
    public static boolean hostsRooms(SettingsSection.Draft<?> entry, String domain) {
        String enabled = entry.text("room-services", domain, "enabled");
        return enabled.isEmpty() ? entry.declares("room-services", domain) : Boolean.parseBoolean(enabled);
    }
}
