package org.trestle.feature.turn;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import java.util.List;
import java.util.function.BooleanSupplier;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.admin.certificates.TlsIdentityArgumentLoader;
import org.trestle.feature.turn.external.ExternalTurnAlarms;
import org.trestle.feature.turn.external.ExternalTurnServerStore;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.relay.RelayHeapLimit;

/** Registers the TURN relay with the node. {@link TurnService} runs the relay. */
public final class TurnCapability {
    public static final String RELAY_STOPPED = "turnStopped";

    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(
                    "turn, probe turn",
                    TurnCommands::definitions,
                    (node, parts) -> new TurnCommands(
                            node.cluster(),
                            parts.turn(),
                            new RelayRefusalCollector(parts.turn().journal(), node.cluster())))
            .commands(
                    "turn",
                    TurnListenerCommands::definitions,
                    (node, parts) -> new TurnListenerCommands(node.cluster(), parts.identities(), parts.turn()))
            .commands(
                    "turn",
                    TurnCredentialCommands::definitions,
                    (node, parts) -> new TurnCredentialCommands(node.cluster(), parts.turn()))
            .install((node, parts) -> node.hooks().add(new TurnSubsystem(parts.turn(), parts.hasEdges())))
            .settings(TurnSections::all)
            .table("turn-users", CONFIGURATION)
            .table("turn-keys", CONFIGURATION)
            .table(".turn-keys", CONFIGURATION)
            .table("turn-settings", CONFIGURATION)
            .table("turn-servers", CONFIGURATION)
            // A rollback must not make a revoked credential valid again.
            .table(".turn-revoked", DURABLE_STATE)
            .table(".turn-revocations", DURABLE_STATE)
            .liveTable(".turn-relays", "Each relay announces itself again. The revocations are saved.")
            .secret(StoredSecret.of(
                    "turn-keys",
                    "run \"turn credentials rotate\", and \"turn credentials retire <epoch>\" when the running calls have ended",
                    "turn-keys",
                    ".turn-keys"))
            .secret(StoredSecret.of(
                    "turn-passwords",
                    "give each static user a new password with \"turn credentials add <username>\"",
                    "turn-users"))
            .secret(StoredSecret.of(
                    "external-turn",
                    "change the secret on each external relay, and in /api/v1/turnServers",
                    "turn-servers"))
            .metric("turn.allocations", "Current TURN allocations, by the client's `transport`.")
            .metric("turn.allocations-opened", "TURN allocations created.")
            .metric("turn.bindings", "STUN Binding requests answered.")
            .metric("turn.bytes-to-client", "Bytes relayed from peers to clients.")
            .metric("turn.bytes-to-peer", "Bytes relayed from clients to peers.")
            .metric("turn.connections", "Open connections to the TURN relay.")
            .metric("turn.dropped", "Packets that the relay dropped, by `reason`.")
            .metric("turn.packets-to-client", "Packets relayed from peers to clients.")
            .metric("turn.packets-to-peer", "Packets relayed from clients to peers.")
            .metric(
                    "turn.refused",
                    "TURN requests refused, by `cause`. The causes challenge and stale-nonce are part of normal authentication.")
            .metric("turn.requests", "TURN requests received.")
            .metric(
                    "turn.sockets",
                    "Events on the relay's sockets, such as refused connections and lost datagrams, by `event`.")
            .alarmCheckedByDoctor(
                    RELAY_STOPPED, Layer.SERVICE, "The TURN relay of a node is enabled but is not running.")
            .alarm(ExternalTurnAlarms.RELAY_UNAVAILABLE, "A TURN server cannot be used. `about` is its ID.")
            .alarm(
                    ExternalTurnAlarms.RELAY_CREDENTIALS_REFUSED,
                    "A TURN server refuses the credentials that the cluster issues or stores for it.")
            .limits(() -> List.of(
                    TurnMeters.TURN_CONNECTIONS,
                    RelayHeapLimit.TURN_BUFFERS,
                    TurnMeters.TURN_ALLOCATIONS,
                    TurnMeters.TURN_FILES))
            .contacts((node, parts) -> new ExternalTurnServerStore(
                            node.cluster().tables())
                    .list().stream()
                            .map(server -> "the TURN server " + server.clientHost() + ", and offers it to clients"))
            .build();

    private TurnCapability() {}

    /** @param hasEdges whether the cluster has edges, which relay for the clients outside */
    public record Parts(TurnAdminOperations turn, TlsIdentityArgumentLoader identities, BooleanSupplier hasEdges) {}
}
