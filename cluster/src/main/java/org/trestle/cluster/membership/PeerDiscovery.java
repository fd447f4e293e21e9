package org.trestle.cluster.membership;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.NodeRole;
import org.trestle.cluster.formation.ConfiguredPeers;
import org.trestle.cluster.formation.PeerState;
import org.trestle.cluster.formation.PeerState.Stage;
import org.trestle.cluster.formation.PeerSurvey;
import org.trestle.cluster.membership.AdmissionProtocol.SignedRequest;
import org.trestle.cluster.pki.ClusterSecret;
import org.trestle.cluster.transport.PeerException;

/**
 * Asks the configured peers for their states, and answers their requests. Both sides prove that they know the secret. The
 * response names the CA of the peer's cluster, which then authenticates that peer during a join.
 */
public final class PeerDiscovery {
    /** The RPC subject. The request is a nonce, and the response a {@link PeerState}. */
    public static final String SUBJECT = "member.discover";

    private static final int NONCE_BYTES = 16;

    private final JoinLeaveNodeOperations host;
    private final NonMemberClient client;
    private final ConfiguredPeers peers;
    private final BooleanSupplier changingMembership;
    private final long process;

    /** The digest of a waiting node's data, which cannot change. Accessed on the file I/O thread. */
    private @Nullable String dataDigest;

    PeerDiscovery(
            JoinLeaveNodeOperations host,
            NonMemberClient client,
            ConfiguredPeers peers,
            BooleanSupplier changingMembership) {
        this.host = host;
        this.client = client;
        this.peers = peers;
        this.changingMembership = changingMembership;
        this.process = host.random().nextLong();
    }

    /** Returns this node's state. Runs on the file I/O thread. */
    PeerState ownState() {
        ClusterStatus status = host.status();
        Stage stage = stage(status);
        return new PeerState(
                process,
                stage,
                status.servers().stream().noneMatch(peer -> peer.id().equals(status.self())),
                stage == Stage.STANDALONE ? dataDigest() : "",
                host.caFingerprint(),
                peers.addresses(),
                stage == Stage.SERVING
                        ? status.peers().stream()
                                .map(ClusterStatus.Peer::cluster)
                                .toList()
                        : List.of());
    }

    private Stage stage(ClusterStatus status) {
        if (status.clustered() && status.role() != NodeRole.JOINING) {
            return status.role() == NodeRole.NO_QUORUM ? Stage.NO_QUORUM : Stage.SERVING;
        }
        if (status.clustered() || changingMembership.getAsBoolean()) {
            return Stage.JOINING;
        }
        if (!host.hasValidLease()) {
            return Stage.STARTING;
        }
        // The status is read again, because only the lease shows that the whole log has been applied.
        ClusterStatus current = host.status();
        if (!current.awaitsCluster()) {
            return current.clustered() ? Stage.STARTING : Stage.LEFT;
        }
        return dataDigest().isEmpty() ? Stage.NEW : Stage.STANDALONE;
    }

    private String dataDigest() {
        if (dataDigest == null) {
            dataDigest = JoinDataLossCheck.digest(host.tables(), host.tableNames());
        }
        return dataDigest;
    }

    /** Queries all peers concurrently. */
    CompletionStage<PeerSurvey> survey(PeerState own, ClusterSecret secret) {
        List<PeerSurvey.Answer> answers = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        CompletionStage<?> collected = CompletableFuture.completedFuture(null);
        for (NodeAddress peer : peers.addresses()) {
            // A configured address may be unreachable from its own host, as behind a NAT. Any other must be tested,
            // because it may have passed to another machine.
            boolean isOwn = !peers.advertisesListedAddress() && peer.equals(host.cluster());
            CompletionStage<PeerState> answer = isOwn ? CompletableFuture.completedFuture(own) : query(peer, secret);
            collected = collected.thenCompose(earlier -> answer.handle((state, failure) -> failure == null
                    ? answers.add(new PeerSurvey.Answer(peer, state))
                    : failures.add(describe(peer, FailureCauses.cause(failure)))));
        }
        return collected.thenApply(all -> new PeerSurvey(own, answers, failures));
    }

    private CompletionStage<PeerState> query(NodeAddress peer, ClusterSecret secret) {
        byte[] nonce = new byte[NONCE_BYTES];
        host.random().nextBytes(nonce);
        return client.callUnverified(
                        peer,
                        SUBJECT,
                        binding -> new SignedRequest(secret.proveRequest(nonce, binding), nonce).encode())
                .thenApply(SignedRequest::decode)
                .thenCompose(response -> secret.acceptsResponse(response.proof(), response.body(), nonce)
                        ? CompletableFuture.completedFuture(PeerState.decode(response.body()))
                        : MembershipStepRunner.refuse("it has not proved that it knows the secret"));
    }

    private static String describe(NodeAddress peer, Throwable failure) {
        String node = "the node at " + peer + ": ";
        if (failure instanceof PeerException rejected && rejected.isClosedToJoiningNodes()) {
            return node + "it closes the connection, as a node does that was started without trestle.cluster.peers";
        }
        String message = FailureCauses.describe(failure);
        return message.startsWith(node) ? message : node + message;
    }

    /** Handles {@link #SUBJECT}. */
    CompletionStage<byte[]> answer(byte[] message, byte[] binding) {
        return CompletableFuture.supplyAsync(() -> answer(SignedRequest.decode(message), binding), host.files())
                .thenCompose(response -> response);
    }

    private CompletionStage<byte[]> answer(SignedRequest request, byte[] binding) {
        ClusterSecret secret = secretOrNull();
        if (secret == null) {
            return MembershipStepRunner.refuse("its trestle.cluster.secret-file is missing, unreadable or invalid");
        }
        if (!secret.acceptsRequest(request.proof(), request.body(), binding)) {
            return MembershipStepRunner.refuse("it has another secret in its trestle.cluster.secret-file");
        }
        if (host.caFingerprint().isEmpty()) {
            return MembershipStepRunner.refuse("it is opening its log");
        }
        byte[] state = ownState().encode();
        return CompletableFuture.completedFuture(
                new SignedRequest(secret.proveResponse(state, request.body()), state).encode());
    }

    /** Completes with whether a joining node's request proves that the node knows the secret. */
    CompletionStage<Boolean> authenticate(byte[] message, byte[] binding) {
        return CompletableFuture.supplyAsync(
                () -> {
                    SignedRequest request = SignedRequest.decode(message);
                    ClusterSecret secret = secretOrNull();
                    return secret != null && secret.acceptsRequest(request.proof(), request.body(), binding);
                },
                host.files());
    }

    /** Drops the cause of a failure, which an unauthenticated requester must neither learn nor get into the log. */
    private @Nullable ClusterSecret secretOrNull() {
        try {
            return peers.secret().read();
        } catch (IOException unusable) {
            return null;
        }
    }
}
