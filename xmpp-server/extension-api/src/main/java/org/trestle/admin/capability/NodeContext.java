package org.trestle.admin.capability;

import io.micrometer.core.instrument.MeterRegistry;
import java.security.SecureRandom;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.settings.LocalNodeSettingsManager;
import org.trestle.store.Store;

/**
 * The services that every capability may use when it is installed. A capability that needs more, such as the TURN relay,
 * names that as the type of its {@linkplain Capability#builder(Class) parts}.
 *
 * @param settings the domains and other settings of the whole cluster
 * @param localSettings what operators have set for this node only
 * @param capabilities the declarations of all capabilities of the node
 * @param hooks receives the running parts of the capability
 */
public record NodeContext(
        NodeConfig config,
        Options options,
        Cluster cluster,
        Store store,
        Accounts accounts,
        CallBridges callBridges,
        ClusterWideSettingsStore settings,
        LocalNodeSettingsManager localSettings,
        HttpsOrigin origin,
        Timers timers,
        MeterRegistry metrics,
        SecureRandom random,
        List<Capability<?>> capabilities,
        NodeHooks hooks) {

    /** Returns the cluster's primary domain, or the one in the configuration file while the cluster has none. */
    public @Nullable String primaryDomain() {
        String domain = settings.domain();
        return domain == null ? config.domain() : domain;
    }
}
