package org.trestle.auth.callbridge;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ListenerRegistration;

/**
 * The cluster's call bridges, each with a name and a secret that all nodes share. A name is a label
 * such as {@code cb1}, or a full address; see {@link org.trestle.base.address.ComponentAddresses}. Names are case-insensitive. Stages fail with {@link CallBridgeException} or
 * {@link org.trestle.cluster.api.ClusterUnavailableException}. Thread-safe.
 */
public interface CallBridges {
    /** Whack can need 95 s to notice that its stream has ended, and Babbler waits for up to 59 s. */
    Duration DEFAULT_GRACE_PERIOD = Duration.ofMinutes(2);

    Duration MAX_GRACE_PERIOD = Duration.ofHours(1);

    /** Returns the other components. They are not call bridges, but {@link #check} and {@link #onRevoked} cover them too. */
    GatewayStore gateways();

    /** Returns the names of all call bridges, followed by those of all gateways. */
    default List<String> componentNames() {
        return Stream.concat(
                        list().stream().map(CallBridge::name),
                        gateways().list().stream().map(Gateway::name))
                .toList();
    }

    /** Returns whether a call bridge or a gateway has this lower-case name. Cheap enough to be called for every stanza. */
    boolean isComponent(String name);

    /**
     * Checks a handshake (XEP-0114 section 3): {@code digestHex} must be the hexadecimal SHA-1 of the stream ID
     * followed by the secret. Reads only the local replica and does not block.
     *
     * @param name the name of the call bridge or gateway
     */
    HandshakeResult check(String name, String streamId, String digestHex);

    /** Adds a call bridge with a generated secret. Fails if the name is taken. */
    CompletionStage<CallBridge> add(String name);

    /**
     * Adds a call bridge with the given secret. If it already exists, this does nothing for the same secret and fails
     * for a different one.
     */
    CompletionStage<CallBridge> addSecret(String name, Secret secret);

    /**
     * Makes this the only secret of a call bridge, and creates the call bridge if necessary. Connections that have used
     * another secret are closed.
     */
    CompletionStage<CallBridge> replaceSecret(String name, Secret secret);

    /** Returns the secrets of the call bridge or gateway with this name, or null if there is none. */
    @Nullable
    ComponentSecrets secretsOf(String name);

    /**
     * Changes the secrets of a call bridge or gateway. Fails unless they still equal {@code expected}. Only a cluster with
     * the feature level of rotations may store an old secret.
     */
    CompletionStage<Void> changeSecrets(String name, ComponentSecrets expected, ComponentSecrets next);

    /** Deletes a call bridge. Fails if it does not exist. */
    CompletionStage<Void> del(String name);

    /**
     * Grants or revokes a call bridge's permission to manage accounts (XEP-0133). Fails if it does not exist. The grant
     * is deleted with the call bridge.
     */
    CompletionStage<Void> grant(String name, boolean granted);

    /** Whether the call bridge of this name may manage accounts. */
    boolean isGranted(String name);

    /** Sets whether a call bridge's calls are handed over to its next instance. Fails if it does not exist. */
    CompletionStage<Void> setHandover(String name, boolean isEnabled);

    boolean hasHandover(String name);

    /** Sets how long a call bridge's calls outlast its last connection; null restores the default. Fails if it does not exist. */
    CompletionStage<Void> setGracePeriod(String name, @Nullable Duration period);

    /** Returns null if the call bridge has the default. */
    @Nullable
    Duration gracePeriod(String name);

    /** Sets whether all instances of a call bridge are active, and share its calls. Fails if it does not exist. */
    CompletionStage<Void> setPool(String name, boolean isPool);

    boolean isPool(String name);

    /** Returns whether any call bridge is a pool. Cheap enough to be called for every stanza. */
    boolean hasPools();

    /** Returns all call bridges, ordered by name. */
    List<CallBridge> list();

    @Nullable
    CallBridge find(String name);

    /**
     * Reports each call bridge that was deleted or has lost a secret to the listener, so that its connections
     * can be closed. The listener runs on the apply thread and must not block.
     */
    ListenerRegistration onRevoked(Consumer<SecretRevocation> listener);

    /** Runs the listener after a call bridge or gateway was added. It runs on the apply thread and must not block. */
    ListenerRegistration onAdded(Runnable listener);
}
