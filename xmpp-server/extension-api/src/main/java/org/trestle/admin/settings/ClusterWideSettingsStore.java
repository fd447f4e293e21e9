package org.trestle.admin.settings;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.policy.LocalDomains;
import org.trestle.xmpp.policy.OpenedAddressStore;

/**
 * The cluster-wide settings other than call bridges and users: the domains and each {@link ClusterWideSetting}. Reads are local;
 * writes can fail with {@link org.trestle.cluster.api.ClusterUnavailableException}.
 */
public final class ClusterWideSettingsStore {
    private final Tables tables;
    private final Function<Tables, List<ReservedDomain>> reserved;

    /** Creates a store that knows no {@linkplain #reservedDomains reserved domains}. */
    public ClusterWideSettingsStore(Tables tables) {
        this(tables, any -> List.of());
    }

    public ClusterWideSettingsStore(Tables tables, Function<Tables, List<ReservedDomain>> reserved) {
        this.tables = tables;
        this.reserved = reserved;
    }

    /** Returns the domains that capabilities use for their own purposes. */
    public List<ReservedDomain> reservedDomains() {
        return reserved.apply(tables);
    }

    /** Returns the value of a setting, or null if it is not set. */
    public <T> @Nullable T get(ClusterWideSetting<T> setting) {
        return setting.get(tables);
    }

    /** Sets a value; null clears the setting. */
    public <T> CompletionStage<Tables.Outcome> set(ClusterWideSetting<T> setting, @Nullable T value) {
        return setting.set(tables, value);
    }

    /** Returns the primary domain, or null if it is not set. */
    public @Nullable String domain() {
        return get(ClusterWideSetting.DOMAIN);
    }

    /** Makes {@code domain} the primary domain. The previous primary domain is no longer served. */
    public CompletionStage<Tables.Outcome> domain(String domain) {
        Change.Builder change = putDomain(Change.of(), domain);
        String former = domain();
        if (former != null && !former.equals(domain)) {
            addRemoval(change, former);
        }
        if (tables.get(LocalDomains.TABLE, domain) == null) {
            change.put(LocalDomains.TABLE, domain, new HostedDomain(domain, null).encode());
        }
        return tables.commit(change.build());
    }

    /**
     * Adds to {@code change} the writes that make the cluster serve these domains. The first domain becomes the primary
     * domain if there is none yet.
     */
    public void serve(Change.Builder change, List<String> domains) {
        for (String each : domains) {
            if (tables.get(LocalDomains.TABLE, each) == null) {
                change.put(LocalDomains.TABLE, each, new HostedDomain(each, null).encode());
            }
        }
        if (domain() == null) {
            putDomain(change, domains.get(0));
        }
    }

    /** A cluster without a domain has not been used yet, so it also gets the defaults that an upgrade must not change. */
    private Change.Builder putDomain(Change.Builder change, String domain) {
        if (domain() == null) {
            ClusterWideSetting.CISCO_PAGE_SIZES.put(change, true);
        }
        return ClusterWideSetting.DOMAIN.put(change, domain);
    }

    /** Returns the sorted names of all served domains. */
    public List<String> domainNames() {
        return tables.rows(LocalDomains.TABLE).stream().map(Row::key).toList();
    }

    /** See {@link ComponentAddresses#serverOf}. */
    public String serverOf(String component) {
        return ComponentAddresses.serverOf(component, domainNames(), domain());
    }

    /** Returns whether the domain allows anonymous login (XEP-0175). */
    public boolean anonymous(String domain) {
        return ClusterWideSetting.anonymous(domain).get(tables) != null;
    }

    public CompletionStage<Tables.Outcome> anonymous(String domain, boolean allowed) {
        return ClusterWideSetting.anonymous(domain).set(tables, allowed ? true : null);
    }

    /** Returns all served domains, including the primary one, sorted by name. */
    public List<HostedDomain> domains() {
        return tables.rows(LocalDomains.TABLE).stream()
                .map(row -> HostedDomain.decode(row.key(), row.value()))
                .toList();
    }

    public CompletionStage<Tables.Outcome> add(HostedDomain domain) {
        return tables.commit(Change.of()
                .put(LocalDomains.TABLE, domain.name(), domain.encode())
                .build());
    }

    public CompletionStage<Tables.Outcome> remove(String domain) {
        return tables.commit(addRemoval(Change.of(), domain).build());
    }

    private Change.Builder addRemoval(Change.Builder change, String domain) {
        ClusterWideSetting.anonymous(domain).put(change.delete(LocalDomains.TABLE, domain), null);
        return new OpenedAddressStore(tables).closeAll(change, domain);
    }

    /**
     * Calls {@code changed} once immediately, so that the caller misses no earlier change, and then after each change
     * of the settings. The callback runs on the thread that applies the Raft log and must not block.
     */
    public ListenerRegistration watch(Runnable changed) {
        ListenerRegistration domains = tables.watch(LocalDomains.TABLE, (before, after) -> changed.run());
        ListenerRegistration settings = tables.watch(ClusterWideSetting.TABLE, (before, after) -> changed.run());
        changed.run();
        return () -> {
            domains.close();
            settings.close();
        };
    }
}
