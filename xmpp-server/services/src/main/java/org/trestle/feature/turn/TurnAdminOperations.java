package org.trestle.feature.turn;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.relay.RelayCapacity;
import org.trestle.runtime.settings.LocalTurnSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.journal.RelayUsage;
import org.trestle.turn.probe.ProbeTarget.Protocol;
import org.trestle.turn.relay.AllocationView;

/**
 * The interface through which commands inspect and control the node's TURN relay. Settings are stored in the node's
 * state. Methods may block.
 */
public interface TurnAdminOperations {
    /** Starts the relay at node startup if it is enabled. */
    void begin() throws ConsoleException;

    /** Stops the relay at node shutdown, after waiting for allocations for the configured time. */
    void close() throws ConsoleException;

    /** Returns whether the relay is enabled in the node's state or, if that is unset, in its configuration. */
    boolean enabled();

    /** Returns whether the relay is about to run, or will run as soon as this node has a quorum. */
    default boolean isStarting() {
        return false;
    }

    /** Tests the relay, if it is enabled. Blocks. */
    default List<ServiceState> services() {
        return List.of();
    }

    /** Returns the settings that apply only to this node's relay. */
    LocalTurnSettings state();

    /** Saves and applies new settings, which may start the relay, move it or change its certificate. */
    void change(LocalTurnSettings after) throws ConsoleException;

    /** Returns the cluster-wide TURN settings. */
    ReplicatedTurnCredentialStore shared();

    /** Returns the current realm. */
    String realm();

    /**
     * Returns the journal that records the requests that this node's relay has refused, and the use of each shared key.
     */
    RelayEventLogger journal();

    /** Returns the current status of the relay. */
    RelayStatus status();

    /** Returns the capacity of this node's relay, or null if it is not running. */
    @Nullable
    RelayCapacity capacity();

    /**
     * Returns the number of allocations that have ended since the node started because the relay stopped using an
     * address.
     */
    int endedByMoves();

    /** Returns the current usage statistics. */
    RelayUsage usage() throws ConsoleException;

    /** Returns the current allocations. */
    List<AllocationView> allocations() throws ConsoleException;

    /** Returns the cluster's relays and their availability, with this node's relay first. */
    List<ClusterRelayRegistry.KnownRelay> relays();

    /** Refuses new allocations, and stops the relay when none are left or at the deadline. */
    void drain(Duration deadline) throws ConsoleException;

    /** Redirects new allocations to the other relays while {@code on} is true. Existing allocations continue. */
    void setRedirecting(boolean on);

    /** Returns the creation times of the current allocations, oldest first. */
    List<Instant> allocationStartTimes() throws ConsoleException;

    /** Starts the relay if it is not running, and accepts new allocations again. */
    void resume() throws ConsoleException;

    /** Restarts the relay immediately, which ends all allocations. */
    void restart() throws ConsoleException;

    /**
     * Tests connectivity by sending packets from the relay on node {@code from} to the relay on node {@code to}, over
     * each of the given transports. If a node name is empty, suitable nodes are selected automatically.
     */
    List<ClusterRelayProber.ProbeReport> probe(String from, String to, List<Protocol> transports)
            throws ConsoleException;

    Instant now();

    /**
     * The current status of the relay.
     *
     * @param running whether its ports are open
     * @param message the text of the {@code STATUS} field
     * @param listening the listen addresses as the operator specified them
     * @param relayAddress the address of the relayed ports; null while it is unknown
     * @param publicAddress the address advertised instead, or null
     * @param tlsPort 0 if there is none
     * @param sharedPort the port shared with XMPP; 0 if there is none
     * @param relayPorts the port range, such as {@code 24000-29999}
     * @param tlsName the name advertised to TLS clients; empty if the address is advertised
     * @param tlsNameCovered whether the certificate covers that name
     * @param allocations the current number of allocations
     * @param deadline the time at which a draining relay stops; null if it is not draining
     */
    record RelayStatus(
            boolean running,
            String message,
            List<String> listening,
            @Nullable String relayAddress,
            @Nullable String publicAddress,
            int port,
            int tlsPort,
            int sharedPort,
            String relayPorts,
            String tlsName,
            boolean tlsNameCovered,
            String keyFile,
            String certificateFile,
            @Nullable String bundleFile,
            int allocations,
            @Nullable Instant deadline) {}
}
