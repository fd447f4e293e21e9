package org.trestle.xmpp.policy;

import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.Jid;

/**
 * The domains whose accounts this server hosts: the keys of the replicated table {@code domains}, and the configured
 * domains. A lookup costs one volatile read.
 */
public final class LocalDomains implements Predicate<String>, AutoCloseable {
    /** The name of the replicated table whose keys are the hosted domains. */
    public static final String TABLE = "domains";

    private final Object refreshing = new Object();
    private final Tables tables;
    private final Supplier<? extends Collection<String>> configured;
    private final ListenerRegistration subscription;
    private volatile Set<String> domains = Set.of();
    private volatile Consumer<String> removalListener = domain -> {};
    private volatile Runnable changeListener = () -> {};

    public LocalDomains(Tables tables, Supplier<? extends Collection<String>> configured) {
        this.tables = tables;
        this.configured = configured;
        this.subscription = tables.watch(TABLE, (before, after) -> refresh());
        refresh();
    }

    /** Sets the listener for domains that are no longer served. It is called on the thread that applies the log. */
    public void onRemoved(Consumer<String> listener) {
        removalListener = listener;
    }

    /** Sets the listener for every change of the domains. It is called on the thread that applies the log. */
    public void onChanged(Runnable listener) {
        changeListener = listener;
    }

    /** Reads the configuration and the table again. The lock keeps an older reading from replacing a newer one. */
    public void refresh() {
        Set<String> removed;
        synchronized (refreshing) {
            removed = new HashSet<>(domains);
            domains = read();
            removed.removeAll(domains);
        }
        removed.forEach(removalListener);
        changeListener.run();
    }

    private Set<String> read() {
        Set<String> fresh = new HashSet<>();
        for (String domain : configured.get()) {
            fresh.add(Jid.canonicalDomain(domain));
        }
        for (Row row : tables.rows(TABLE)) {
            fresh.add(row.key());
        }
        return Set.copyOf(fresh);
    }

    @Override
    public boolean test(String domain) {
        return domains.contains(domain);
    }

    /** Returns all local domains, in no particular order. */
    public Set<String> all() {
        return domains;
    }

    /** Returns the primary domain, or the first one if none is set. Returns null if no domain is served. */
    public @Nullable String primary() {
        String primary = ClusterWideSetting.DOMAIN.get(tables);
        return primary != null ? primary : domains.stream().sorted().findFirst().orElse(null);
    }

    /** See {@link ComponentAddresses#serverOf}. */
    public String serverOf(String component) {
        return ComponentAddresses.serverOf(component, domains, ClusterWideSetting.DOMAIN.get(tables));
    }

    @Override
    public void close() {
        subscription.close();
    }
}
