package org.trestle.feature.devices;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.fast.FastTokenSlots;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.jid.BareJid;
import org.trestle.runtime.console.ReportedConnections;
import org.trestle.xmpp.session.DeviceNames;

/** Finds the devices of an account by their FAST tokens, sessions and push registrations, and logs them out. Thread-safe. */
public final class AccountDevices {
    /** Returns the devices of an account that get push notifications, each with the resource that it last used. */
    @FunctionalInterface
    public interface PushDevices {
        Map<String, String> of(Cluster cluster, BareJid account);
    }

    private final Cluster cluster;
    private final Accounts accounts;
    private final PushDevices pushDevices;

    public AccountDevices(Cluster cluster, Accounts accounts, PushDevices pushDevices) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.pushDevices = pushDevices;
    }

    /** Returns the devices, ordered by name. */
    public List<Device> list(BareJid account) {
        Map<String, String> push = pushDevices.of(cluster, account);
        Map<String, String> descriptions = new TreeMap<>(push);
        Map<String, List<String>> resources = new HashMap<>();
        for (Binding session : new ReportedConnections(cluster).bindings(account.toString())) {
            String name = DeviceNames.of(session);
            descriptions.put(name, session.resource());
            resources.computeIfAbsent(name, first -> new ArrayList<>()).add(session.resource());
        }
        Map<String, Instant> issued = new HashMap<>();
        for (FastTokenSlots client : accounts.tokens().list(account.toString())) {
            descriptions.merge(
                    client.client(),
                    client.description(),
                    (resource, software) -> software.isEmpty() ? resource : software);
            issued.put(client.client(), client.tokens().get(0).issued());
        }
        List<Device> devices = new ArrayList<>();
        descriptions.forEach((name, description) -> devices.add(new Device(
                name, description, resources.getOrDefault(name, List.of()), issued.get(name), push.containsKey(name))));
        return devices;
    }

    /** Logs out these devices, or all devices if {@code names} is null. Completes when their sessions have left the directory. */
    public CompletionStage<Void> logOut(BareJid account, @Nullable Collection<String> names) {
        List<Binding> sessions = cluster.directory().bindings(account.toString()).stream()
                .filter(session -> names == null || names.contains(DeviceNames.of(session)))
                .toList();
        // The revocation ends the sessions by itself, except on a node that has failed and is not declared lost yet.
        return accounts.revocations()
                .revoke(account.toString(), names)
                .thenCompose(revoked -> CompletableFuture.allOf(sessions.stream()
                        .map(session -> cluster.directory()
                                .unbind(session.account(), session.resource(), session.session())
                                .toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new)));
    }
}
