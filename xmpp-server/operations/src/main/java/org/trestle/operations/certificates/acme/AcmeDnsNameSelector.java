package org.trestle.operations.certificates.acme;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.trestle.admin.capability.Capability.ServerDomains;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.settings.ReservedDomain;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.config.HostName;
import org.trestle.runtime.ports.FloatingAddressStore;
import org.trestle.runtime.ports.NodePublicHostnameStore;

/** Selects the DNS names of the cluster's ACME certificate. All names are in lower-case ASCII. Thread-safe. */
public final class AcmeDnsNameSelector {
    /** The suffixes of Jitsi's Docker images and of Kubernetes, which exist in no DNS zone that a CA can query. */
    private static final List<String> INTERNAL_SUFFIXES = List.of(".jitsi", ".svc", ".svc.cluster.local");

    /** The suffixes of names that only a private CA certifies. */
    private static final List<String> PRIVATE_SUFFIXES =
            List.of(".internal", ".local", ".localhost", ".localdomain", ".lan", ".home", ".corp", ".home.arpa");

    private final AcmeConfig config;
    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;
    private final ServerDomains serverDomains;
    private final List<Supplier<? extends Collection<String>>> contributors = new CopyOnWriteArrayList<>();

    public AcmeDnsNameSelector(
            AcmeConfig config, Cluster cluster, ClusterWideSettingsStore settings, ServerDomains serverDomains) {
        this.serverDomains = serverDomains;
        this.config = config;
        this.cluster = cluster;
        this.settings = settings;
    }

    void add(Supplier<? extends Collection<String>> contributor) {
        contributors.add(contributor);
    }

    /**
     * Returns the DNS names that the certificate should cover. These are the names in {@code trestle.acme.names}. If
     * that option is empty, they are the XMPP domains that have no certificate of their own, and each node's public
     * name or host name, and its relay's name if the nodes have floating addresses. Names that other subsystems have registered are appended in both cases.
     */
    List<String> wanted() {
        Set<String> names = new LinkedHashSet<>(configured());
        if (names.isEmpty()) {
            String primary = settings.domain();
            if (primary == null) {
                return List.of();
            }
            List<String> found = new ArrayList<>(List.of(primary));
            settings.domains().stream()
                    .filter(domain -> domain.identity() == null)
                    .forEach(domain -> found.add(domain.name()));
            // Include the MUC service's domain, because federated servers verify the certificate against that name too.
            serverDomains.of(cluster.tables(), List.copyOf(found), settings.reservedDomains()).stream()
                    .filter(name -> !settings.domainNames().contains(name))
                    .forEach(found::add);
            NodePublicHostnameStore publicNames = new NodePublicHostnameStore(cluster);
            cluster.status().servers().stream()
                    .map(peer -> HostName.configured(
                            publicNames.of(peer.id()), peer.client().host()))
                    .filter(Objects::nonNull)
                    .forEach(found::add);
            List<Peer> servers = cluster.status().servers();
            if (new FloatingAddressStore(cluster.tables()).all().size() >= Math.max(2, servers.size())) {
                servers.forEach(peer -> found.add(HostName.ofRelay(peer.name(), primary)));
            }
            found.stream()
                    .filter(name -> !HostName.isAddress(name) && !isInternal(name))
                    .forEach(name -> names.add(SubjectAltNames.ascii(name)));
        }
        contributors.stream()
                .flatMap(contributor -> contributor.get().stream())
                .filter(name -> !HostName.isAddress(name))
                .forEach(name -> names.add(SubjectAltNames.ascii(name)));
        return List.copyOf(names);
    }

    /**
     * Returns the DNS names that the certificate must contain. These are the explicitly configured names if there are
     * any, and otherwise the primary XMPP domain, provided that it is a public name.
     */
    List<String> required() {
        String primary = settings.domain();
        if (!config.names().isEmpty() || primary == null) {
            return configured();
        }
        return hasSuffix(primary, PRIVATE_SUFFIXES) || isInternal(primary)
                ? List.of()
                : List.of(SubjectAltNames.ascii(primary));
    }

    /**
     * Returns whether a name in the current certificate should be requested again although it is not in
     * {@link #wanted}. This is the case for Jitsi Meet's internal domains and the nodes' host names, because Jicofo and
     * call bridges may still expect them in the certificate.
     */
    boolean isRetained(String name) {
        return config.names().isEmpty()
                && (isReservedForAccounts(name)
                        || cluster.status().servers().stream()
                                .anyMatch(peer -> SubjectAltNames.ascii(
                                                peer.client().host())
                                        .equals(name)));
    }

    /**
     * Returns whether a name is internal, such as a name without a dot or a Kubernetes service name. An internal name
     * is included in the certificate only if it is configured explicitly.
     */
    public boolean isInternal(String name) {
        return name.indexOf('.') < 0 || hasSuffix(name, INTERNAL_SUFFIXES) || isReservedForAccounts(name);
    }

    private boolean isReservedForAccounts(String name) {
        String ascii = SubjectAltNames.ascii(name);
        return settings.reservedDomains().stream()
                .filter(each -> each.use() == ReservedDomain.Use.ACCOUNTS)
                .anyMatch(each -> SubjectAltNames.ascii(each.domain()).equals(ascii));
    }

    private List<String> configured() {
        return config.names().stream().map(SubjectAltNames::ascii).distinct().toList();
    }

    private static boolean hasSuffix(String name, List<String> suffixes) {
        return suffixes.stream().anyMatch(SubjectAltNames.ascii(name)::endsWith);
    }
}
