package org.trestle.feature.federation.policy;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.settings.ReservedDomain;
import org.trestle.auth.callbridge.Gateway;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.domains.MucServiceDomains;

/** Lists the local domains that need DNS records and certificates for other servers. */
public final class FederatedDomains {
    private FederatedDomains() {}

    /**
     * Returns the account domains followed by the domains of their MUC services and federated gateways, or an empty list while federation is
     * off.
     */
    public static List<String> of(Tables tables, List<String> accountDomains, List<ReservedDomain> reserved) {
        if (new FederationStore(tables).mode() == FederationMode.OFF) {
            return List.of();
        }
        // Exclude the guest and service account domains of Jitsi Meet, which are internal and have no DNS records.
        List<String> own = accountDomains.stream()
                .filter(domain -> !isReserved(reserved, domain, ReservedDomain.Use.ACCOUNTS))
                .toList();
        // A gateway that is named by a label may connect below any local domain, but its address is the one below the
        // primary domain.
        ClusterWideSettingsStore settings = new ClusterWideSettingsStore(tables);
        List<String> gateways = Stream.ofNullable(settings.domain())
                .flatMap(primary -> GatewayStore.list(tables).stream()
                        .filter(Gateway::federated)
                        .map(each -> ComponentAddresses.of(each.name(), primary)))
                .filter(address -> own.contains(settings.serverOf(address)))
                .toList();
        return Stream.of(own, MucServiceDomains.all(tables, own), gateways)
                .<String>flatMap(Collection::stream)
                .filter(domain -> !isReserved(reserved, domain, ReservedDomain.Use.MEETINGS))
                .distinct()
                .toList();
    }

    private static boolean isReserved(List<ReservedDomain> reserved, String domain, ReservedDomain.Use use) {
        return reserved.stream()
                .anyMatch(each -> each.use() == use && each.domain().equals(domain));
    }
}
