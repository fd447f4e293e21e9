package org.trestle.server;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ListenerRegistration;

/** Counts the sessions of guests and anonymous users on this node. */
final class GuestSessionCounter implements AutoCloseable {
    private final Set<String> sessions = ConcurrentHashMap.newKeySet();
    private final ListenerRegistration subscription;

    GuestSessionCounter(Cluster cluster, Accounts accounts) {
        this.subscription = cluster.directory().listen(new ClusterSessionDirectory.Listener() {
            @Override
            public void bound(Binding binding) {
                String account = binding.account();
                if (binding.node().equals(cluster.self())
                        && (accounts.isAnonymous(account)
                                || accounts.status(account).expiry() != null)) {
                    sessions.add(binding.session());
                }
            }

            @Override
            public void suspended(Binding before, Binding after) {
                sessions.remove(before.session());
            }

            @Override
            public void moved(Binding before, Binding after) {
                sessions.remove(before.session());
                bound(after);
            }

            @Override
            public void unbound(Binding binding, ClusterSessionDirectory.Cause cause) {
                sessions.remove(binding.session());
            }
        });
    }

    int size() {
        return sessions.size();
    }

    @Override
    public void close() {
        subscription.close();
    }
}
