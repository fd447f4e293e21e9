package org.trestle.xmpp.component;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.callbridge.Secret;
import org.trestle.auth.callbridge.SecretRevocation;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.stream.XmppStream;

/** Knows with which secrets the components have logged in to this node. Thread-safe. */
public final class SecretUseTracker {
    /** The peers of one component that are remembered without a connection. A full pool with its standbys has fewer. */
    private static final int MAX_ABSENT_PEERS = 256;

    private record Peer(Secret secret, String host, String instance) {
        static Peer of(Secret secret, XmppStream stream) {
            LeaseRequest request = stream.leaseRequest();
            return new Peer(secret, Lease.Instance.hostOf(stream.peer()), request == null ? "" : request.instance());
        }

        SecretUse use(boolean isConnected) {
            return new SecretUse(secret.fingerprint(), host, instance, isConnected);
        }
    }

    private final Endpoints endpoints;
    private final Timers timers;

    /** When each peer was last seen, by the name of its component. */
    private final Map<String, Map<Peer, Long>> lastSeenNanos = new HashMap<>();

    SecretUseTracker(Endpoints endpoints, Timers timers) {
        this.endpoints = endpoints;
        this.timers = timers;
    }

    /** Records a handshake that has proved a secret, or the end of a connection. A standby repeats its handshake. */
    void onSeen(String name, Secret secret, XmppStream stream) {
        synchronized (lastSeenNanos) {
            lastSeenNanos
                    .computeIfAbsent(name, first -> BoundedMap.lru(MAX_ABSENT_PEERS))
                    .put(Peer.of(secret, stream), timers.nanos());
        }
    }

    void onRevoked(SecretRevocation revocation) {
        synchronized (lastSeenNanos) {
            lastSeenNanos.computeIfPresent(revocation.name(), (name, peers) -> {
                peers.keySet().removeIf(peer -> !revocation.remaining().contains(peer.secret));
                return peers.isEmpty() ? null : peers;
            });
        }
    }

    /** Answers the RPC {@link SecretUse#RPC}. */
    public CompletionStage<List<SecretUse>> answer(String name) {
        Map<Peer, Boolean> isConnected = new LinkedHashMap<>();
        // A connection is recorded as seen before it is removed, so this order misses none.
        for (Endpoint endpoint : endpoints.all()) {
            if (endpoint instanceof ComponentConnection connection
                    && connection.name().equals(name)) {
                Secret secret = connection.secret();
                if (secret != null) {
                    isConnected.merge(Peer.of(secret, connection.stream()), !connection.isClosed(), Boolean::logicalOr);
                }
            }
        }
        synchronized (lastSeenNanos) {
            lastSeenNanos.getOrDefault(name, Map.of()).forEach((peer, nanos) -> {
                if (timers.nanos() - nanos < ConnectorNoteStore.RETENTION.toNanos()) {
                    isConnected.putIfAbsent(peer, false);
                }
            });
        }
        return CompletableFuture.completedFuture(isConnected.entrySet().stream()
                .map(each -> each.getKey().use(each.getValue()))
                .toList());
    }

    /** Returns the fingerprint of the secret of a component's newest connection to this node, or an empty string. */
    public static String fingerprintAt(String domain, ClusterSessionDirectory directory, Endpoints endpoints) {
        for (ComponentConnectionEntry entry : directory.attachments(domain)) {
            Secret secret = endpoints.get(entry.connection()) instanceof ComponentConnection connection
                    ? connection.secret()
                    : null;
            if (secret != null) {
                return secret.fingerprint();
            }
        }
        return "";
    }
}
