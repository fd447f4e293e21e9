package org.trestle.feature.domains;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.settings.ReservedDomain;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Parses the names of call bridges and gateways in commands and settings files, and keeps components, domains and services
 * from sharing an address. {@link ComponentAddresses} defines the names.
 */
public final class ComponentArguments {
    private ComponentArguments() {}

    /**
     * Returns the name that an operator means, whether or not a component has it. The operator may type a name, an address,
     * or the two labels that precede the primary domain.
     */
    public static String name(Tables tables, String typed) {
        if (!(Jid.parse(typed) instanceof DomainJid jid)
                || jid.resource() != null
                || !ComponentAddresses.isFullAddress(jid.domain())) {
            return typed;
        }
        String address = jid.domain();
        ClusterWideSettingsStore settings = new ClusterWideSettingsStore(tables);
        List<String> domains = settings.domainNames();
        String primary = settings.domain();
        String owner = GatewayStore.componentAt(tables, address);
        if (owner != null
                && (GatewayStore.isComponent(tables, owner)
                        || ComponentAddresses.parent(address).equals(primary))) {
            return owner;
        }
        boolean isRelative = !ComponentAddresses.isFullAddress(ComponentAddresses.parent(address))
                && !domains.contains(settings.serverOf(address))
                && domains.stream().noneMatch(domain -> domain.endsWith("." + address));
        return isRelative && primary != null ? name(tables, address + "." + primary) : address;
    }

    /** Returns the {@link #name} for a new component, and rejects it if one of its addresses is unusable or in use. */
    public static String newName(Cluster cluster, ClusterWideSettingsStore settings, String typed)
            throws ConsoleException {
        Tables tables = cluster.tables();
        String name = name(tables, ComponentAddresses.isFullAddress(typed) ? DomainArguments.hostName(typed) : typed);
        String key = name.toLowerCase(Locale.ROOT);
        List<String> domains = settings.domainNames();
        Set<String> rooms = MucServiceDomains.all(tables, domains);
        for (String address : ComponentAddresses.all(key, domains)) {
            if (domains.contains(address)) {
                throw conflict(address + " is a domain of this server; choose another name"
                        + (address.equals(settings.domain())
                                ? ""
                                : ", or run \"xmpp multi_domain del " + address + "\" first"));
            }
            if (rooms.contains(address)) {
                throw conflict(address + " is the domain of a MUC service; choose another name, or run \"xmpp muc del "
                        + address + "\" first");
            }
            if (!address.equals(key) && GatewayStore.isComponent(tables, address)) {
                throw inUse(tables, address, address, "name");
            }
        }
        if (ComponentAddresses.isFullAddress(key) && !GatewayStore.isComponent(tables, key)) {
            checkFullAddress(settings, key, domains);
        }
        return name;
    }

    private static void checkFullAddress(ClusterWideSettingsStore settings, String address, Collection<String> domains)
            throws ConsoleException {
        if (domains.isEmpty()) {
            throw conflict("a full address such as " + address
                    + " must be below or beside a domain of this server; run \"xmpp domain <domain-name>\" first");
        }
        if (!domains.contains(ComponentAddresses.serverOf(address, domains, null))) {
            throw new ConsoleException(address + " is neither below nor beside a domain of this server ("
                    + String.join(", ", domains)
                    + "); correct it, or add a domain with \"xmpp multi_domain add <domain>\"");
        }
        for (ReservedDomain each : settings.reservedDomains()) {
            if (each.domain().equals(address)
                    || (each.use() == ReservedDomain.Use.MEETINGS && isTenantOf(each.domain(), address))) {
                throw conflict(each.user() + " uses the address " + address + "; choose another name");
            }
        }
    }

    /** A tenant's room service has the tenant's name after the first label of the main one. */
    private static boolean isTenantOf(String meetings, String address) {
        return ComponentAddresses.label(address).equals(ComponentAddresses.label(meetings))
                && ComponentAddresses.parent(ComponentAddresses.parent(address))
                        .equals(ComponentAddresses.parent(meetings));
    }

    /** Rejects a domain that is the address of a component, because the server would then answer in its place. */
    public static void checkNotComponentAddress(Tables tables, String domain) throws ConsoleException {
        // The owner of an address that is served already is the server, so ask for the names themselves.
        String name = ComponentAddresses.presumedNameOf(domain, each -> GatewayStore.isComponent(tables, each));
        if (GatewayStore.isComponent(tables, name)
                && ComponentAddresses.all(name, new ClusterWideSettingsStore(tables).domainNames())
                        .contains(domain)) {
            throw inUse(tables, domain, name, "domain");
        }
    }

    /** Rejects a domain if serving it would give the address of a component to the server or to another component. */
    public static void checkNewDomain(Tables tables, CallBridges callBridges, String domain) throws ConsoleException {
        checkNotComponentAddress(tables, domain);
        if (new ClusterWideSettingsStore(tables).domainNames().contains(domain)) {
            return;
        }
        List<String> names = callBridges.componentNames();
        Set<String> rooms = MucServiceDomains.all(tables, List.of(domain));
        for (String name : names) {
            String address = ComponentAddresses.of(name, domain);
            if (!address.equals(name) && names.contains(address)) {
                throw conflict("with the domain " + domain + ", " + name + " would get the address of " + address
                        + "; choose another domain, or delete one of these components first");
            }
            if (address.equals(name) && rooms.contains(address)) {
                throw conflict("the MUC service of " + domain + " would get the address of " + name
                        + "; choose another domain, or delete that component first");
            }
        }
    }

    /** Rejects a room service for meetings if one of its tenants would get the address of a component. */
    public static void checkTenants(Tables tables, CallBridges callBridges, String meetings) throws ConsoleException {
        for (String name : callBridges.componentNames()) {
            if (isTenantOf(meetings, name)) {
                throw inUse(tables, name, name, "domain");
            }
        }
    }

    /** Returns a warning for each component that cannot connect, because no served domain is above or beside it. */
    public static List<String> strandedWarnings(CallBridges callBridges, ClusterWideSettingsStore settings) {
        List<String> domains = settings.domainNames();
        return callBridges.componentNames().stream()
                .filter(name -> ComponentAddresses.isFullAddress(name) && !domains.contains(settings.serverOf(name)))
                .map(name -> name + " cannot connect until a domain above or beside it is served")
                .toList();
    }

    /** Rejects a new call bridge or gateway of a settings file whose name is in {@code otherSection} too, or whose address is in use. */
    public static void checkEntry(SettingsSection.Draft<?> entry, String otherSection) throws ConsoleException {
        if (entry.stored() != null) {
            return;
        }
        String name = entry.name();
        if (entry.declares(otherSection, name)
                || entry.node().callBridges().componentNames().contains(name)) {
            throw new ConsoleException(
                    "this name is in use in " + otherSection + "; \"xmpp component convert\" moves an existing entry");
        }
        String primary = entry.text("domain", "", "domain");
        String address = ComponentAddresses.of(name, primary);
        if (entry.exists("domains", address) || DomainArguments.hostsRooms(entry, address)) {
            throw new ConsoleException(address + " is a domain or a MUC service; choose another name");
        }
        List<String> domains = domainsAfter(entry, primary);
        if (ComponentAddresses.isFullAddress(name)) {
            checkFullAddressEntry(entry, primary, domains);
        }
        Set<String> others = new HashSet<>(entry.node().callBridges().componentNames());
        others.addAll(entry.declaredNames("call-bridges"));
        others.addAll(entry.declaredNames("components"));
        others.remove(name);
        List<String> own = ComponentAddresses.all(name, domains);
        for (String other : others) {
            if (ComponentAddresses.all(other, domains).stream().anyMatch(own::contains)) {
                throw new ConsoleException("this entry would share an address with " + other + "; choose another name");
            }
        }
    }

    /** A file must have the stored form of a name, because each later run compares the two. */
    private static void checkFullAddressEntry(SettingsSection.Draft<?> entry, String primary, List<String> domains)
            throws ConsoleException {
        String name = entry.name();
        String parent = ComponentAddresses.parent(name);
        String canonical = DomainArguments.hostName(name);
        if (parent.equals(primary) || !canonical.equals(name)) {
            throw new ConsoleException(
                    "write this name as " + (parent.equals(primary) ? ComponentAddresses.label(name) : canonical));
        }
        if (!primary.isEmpty()
                && !ComponentAddresses.isFullAddress(parent)
                && !domains.contains(ComponentAddresses.serverOf(name, domains, primary))) {
            throw new ConsoleException("write the full address, such as \"" + name + "." + primary + "\"");
        }
        checkFullAddress(entry.node().settings(), name, domains);
    }

    /** Returns the domains that are served once the settings file of this entry has been applied. */
    private static List<String> domainsAfter(SettingsSection.Draft<?> entry, String primary) {
        return Stream.of(
                        List.of(primary),
                        entry.declaredNames("domains"),
                        entry.node().settings().domainNames())
                .flatMap(Collection::stream)
                .filter(domain -> !domain.isEmpty() && entry.exists("domains", domain))
                .distinct()
                .toList();
    }

    private static ConsoleException inUse(Tables tables, String address, String name, String choice) {
        boolean isGateway = GatewayStore.find(tables, name) != null;
        return conflict(address + " is the address of " + (isGateway ? "the component " : "the call bridge ") + name
                + "; choose another " + choice + ", or run \"xmpp " + (isGateway ? "component" : "callbridge")
                + " del " + name + "\" first");
    }

    private static ConsoleException conflict(String message) {
        return new ConsoleException(ErrorCategory.CONFLICT, message);
    }
}
