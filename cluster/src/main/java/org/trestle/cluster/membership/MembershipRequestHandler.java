package org.trestle.cluster.membership;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.StoredInvite;
import org.trestle.cluster.takeover.StaleStateGuard;
import org.trestle.cluster.transport.ClockSkewDetector;

/**
 * The member's side of the membership protocol. It admits nodes that hold an invitation, reports which data a joining
 * node would lose, informs returning nodes that they were removed, and removes members. Only the leader admits nodes,
 * because it knows best which members are alive; followers forward the request.
 */
public final class MembershipRequestHandler {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final String REMEDY = " Print a new one on a member with \"xmpp cluster invite\".";

    /** The logger name differs from the class name, so that operators' existing log filters keep working. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.membership.FrontDesk");

    /** The RPC with which a follower forwards an admission request to the leader. */
    public static final String FORWARDED_ADMISSION = "member.hello";

    /** The RPC with which a member requests its own removal. */
    public static final String REMOVE = "member.remove";

    /** The RPC with which a node, which need not be a member, queries its membership status. */
    public static final String STATUS_QUERY = "member.standing";

    /** The RPC with which the initial nodes ask each other whether a cluster already exists. */
    public static final String CLUSTERED = "member.clustered";

    /** The time within which an admitted node must become a member. */
    private static final Duration ADMISSION_TIMEOUT = Duration.ofHours(1);

    /**
     * The RPC with which a member tells the other members its new address directly. It cannot commit the address to the
     * log until they can reach it.
     */
    public static final String MOVED = "member.moved";

    private static final AdmissionProtocol.Response OLDER_RELEASE = AdmissionProtocol.Response.refusal(
            AdmissionProtocol.Verdict.REFUSED,
            "this node runs an older release than the cluster, and would not understand its data. Install the newest "
                    + "release that \"xmpp cluster status\" shows on a member, and join again.");

    private final JoinLeaveNodeOperations host;
    private final MemberRemover removal;
    private final JoinInterlock interlock;
    private volatile @Nullable PeerDiscovery peers;
    private volatile Function<byte[], CompletionStage<byte[]>> takeoverNotices =
            request -> MembershipStepRunner.refuse("this node is starting");

    public MembershipRequestHandler(JoinLeaveNodeOperations host, CrashPoint crashes) {
        this.host = host;
        this.removal = new MemberRemover(host, crashes);
        this.interlock = new JoinInterlock(() -> host.timers().nanos());
    }

    JoinInterlock interlock() {
        return interlock;
    }

    /** An admission request in the form in which a follower forwards it. */
    private record ForwardedRequest(boolean trusted, byte[] binding, byte[] signedRequest) {}

    /**
     * Returns whether this node accepts connections from non-members. It does while an invitation exists. It also does
     * while any removal is recorded, because the removed node may still connect to learn that it was removed. With
     * other members or former ones, it always does, because the notice of a takeover comes from a non-member. So does
     * a node with configured peers.
     */
    public boolean expectsNonMembers() {
        StaleStateGuard guard = host.staleStateGuard();
        return peers != null
                || !MembershipMetadataTable.invitations(host.tables()).isEmpty()
                || !MembershipMetadataTable.removed(host.tables()).isEmpty()
                || !FormerMemberRow.all(host.tables()).isEmpty()
                || (guard != null && guard.expectsNotices());
    }

    /** Lets the nodes that know the configured secret query this node and join its cluster. */
    public void admitPeers(PeerDiscovery discovery) {
        peers = discovery;
    }

    /** Handles {@link PeerDiscovery#SUBJECT}. */
    public CompletionStage<byte[]> handleDiscovery(byte[] request, byte[] binding) {
        PeerDiscovery discovery = peers;
        return discovery == null
                ? MembershipStepRunner.refuse("it was started without trestle.cluster.peers")
                : discovery.answer(request, binding);
    }

    /** Completes with whether a joining node needs no invitation, because it is in the trust bundle or knows the secret. */
    public CompletionStage<Boolean> isTrusted(byte[] signedRequest, byte[] binding, boolean inTrustBundle) {
        PeerDiscovery discovery = peers;
        return inTrustBundle || discovery == null
                ? CompletableFuture.completedFuture(inTrustBundle)
                : discovery.authenticate(signedRequest, binding);
    }

    /** Sets the handler of {@link TakeoverNotice#SUBJECT}. */
    public void onTakeoverNotice(Function<byte[], CompletionStage<byte[]>> handler) {
        takeoverNotices = handler;
    }

    public CompletionStage<byte[]> handleTakeoverNotice(byte[] request) {
        return takeoverNotices.apply(request);
    }

    /** Handles {@link RivalClusters#SUBJECT}. */
    public CompletionStage<byte[]> handleRivalQuery() {
        return CompletableFuture.completedFuture(RivalClusters.answer(host));
    }

    /**
     * Handles {@link AdmissionProtocol#SUBJECT} from a joining node.
     *
     * @param binding the SHA-256 of the certificate that this node presented to it
     * @param trusted the result of {@link #isTrusted}
     */
    public CompletionStage<byte[]> handleAdmission(byte[] signedRequest, byte[] binding, boolean trusted) {
        // The leader may run the previous release, which admits a node of its own release.
        if (isOlder(AdmissionProtocol.Request.decode(
                AdmissionProtocol.SignedRequest.decode(signedRequest).body()))) {
            return answer(OLDER_RELEASE);
        }
        NodeId leader = host.log().status().leader();
        if (leader == null) {
            return answer(later("the cluster currently has no leader, so it cannot admit a node"));
        }
        byte[] relayed = FORMAT.write(out -> {
            out.writeBoolean(trusted);
            VersionedEncoding.bytes(out, binding);
            VersionedEncoding.bytes(out, signedRequest);
        });
        return leader.equals(host.self()) ? relayed(relayed) : host.callMember(leader, FORWARDED_ADMISSION, relayed);
    }

    /** Handles an admission request that a follower has forwarded to the leader ({@link #FORWARDED_ADMISSION}). */
    public CompletionStage<byte[]> relayed(byte[] message) {
        ForwardedRequest forwarded = FORMAT.read(
                message,
                in -> new ForwardedRequest(in.readBoolean(), VersionedEncoding.bytes(in), VersionedEncoding.bytes(in)));
        if (!host.log().status().leading()) {
            return answer(later("the leader is changing"));
        }
        AdmissionProtocol.SignedRequest signedRequest =
                AdmissionProtocol.SignedRequest.decode(forwarded.signedRequest());
        AdmissionProtocol.Request request = AdmissionProtocol.Request.decode(signedRequest.body());
        if (isOlder(request)) {
            return answer(OLDER_RELEASE);
        }
        return host.tables()
                .barrier()
                .thenComposeAsync(read -> admit(request, signedRequest, forwarded), host.files())
                .exceptionally(failure -> later(FailureCauses.describe(failure)))
                .thenApply(AdmissionProtocol.Response::encode);
    }

    /** The previous release is refused even during an upgrade, because the level may rise before it has joined. */
    private static boolean isOlder(AdmissionProtocol.Request request) {
        return request.level() < Cluster.CURRENT_LEVEL;
    }

    private CompletionStage<AdmissionProtocol.Response> admit(
            AdmissionProtocol.Request request,
            AdmissionProtocol.SignedRequest signedRequest,
            ForwardedRequest forwarded) {
        Row row = MembershipMetadataTable.invitationRow(host.tables(), request.invitation());
        String refusal = forwarded.trusted() ? null : invitation(row, request.id(), signedRequest, forwarded.binding());
        if (refusal != null) {
            return done(AdmissionProtocol.Response.refusal(AdmissionProtocol.Verdict.REFUSED, refusal));
        }
        List<Peer> peers = host.status().peers();
        String policyError = MembershipPolicy.join(peers, request.id(), request.cluster());
        Peer holder = MembershipPolicy.holder(peers, request.id(), request.cluster());
        if (policyError != null) {
            boolean mayDie = holder != null && holder.up();
            return done(AdmissionProtocol.Response.refusal(
                    mayDie ? AdmissionProtocol.Verdict.LATER : AdmissionProtocol.Verdict.REFUSED, policyError));
        }
        if (!interlock.tryAdmit(request.id(), request.name(), host.caFingerprint())) {
            return done(AdmissionProtocol.Response.refusal(
                    AdmissionProtocol.Verdict.REFUSED,
                    "node " + host.name() + " is itself joining another cluster, so it admits no node. This node is "
                            + "unchanged. When that join has ended, run \"xmpp cluster invite\" there again."));
        }
        CompletionStage<Void> cleared = CompletableFuture.completedFuture(null);
        if (holder != null) {
            LOG.info(
                    "{} is down, and node={} takes its place at {}",
                    MembershipPolicy.describe(holder),
                    request.id(),
                    request.cluster());
            cleared = removal.remove(holder.id(), holder.name());
        }
        return cleared.thenCompose(free -> host.tables().commit(admission(row, request)))
                .thenApply(outcome -> {
                    if (!outcome.applied()) {
                        return later("another node used the invitation at the same moment");
                    }
                    LOG.info("admitted node={} name={} address={}", request.id(), request.name(), request.cluster());
                    return certified(request);
                });
    }

    /** Returns the reason why a proof is invalid, or null if it is valid. */
    private @Nullable String proofError(
            @Nullable Row row, AdmissionProtocol.SignedRequest signedRequest, byte[] binding) {
        if (row == null) {
            return "this cluster knows no such invitation: it expired long ago or was issued by another " + "cluster."
                    + REMEDY;
        }
        MembershipMetadataTable.Invitation invitation = invitation(row);
        Instant now = host.timers().now();
        if (!now.isBefore(invitation.expires())) {
            return "the invitation expired at " + invitation.expires() + ", "
                    + ClockSkewDetector.formatApproximately(invitation.expires(), now) + " ago by the clock of node "
                    + host.name()
                    + ", which decides (" + now
                    + "). If it was printed a moment ago, either this clock or that of the member that "
                    + "printed it is wrong: \"timedatectl\" shows them." + REMEDY;
        }
        StoredInvite stored = new StoredInvite(invitation.id(), invitation.digest(), invitation.expires());
        return stored.accepts(signedRequest.proof(), signedRequest.body(), binding, now)
                ? null
                : "the token does not match the invitation." + REMEDY;
    }

    private static MembershipMetadataTable.Invitation invitation(Row row) {
        return MembershipMetadataTable.Invitation.decode(
                row.key().substring(row.key().indexOf('/') + 1), row.value());
    }

    /** Returns the reason why an invitation cannot be used, or null if it can. */
    private @Nullable String invitation(
            @Nullable Row row, NodeId requester, AdmissionProtocol.SignedRequest signedRequest, byte[] binding) {
        String proofError = proofError(row, signedRequest, binding);
        if (proofError != null || row == null) {
            return proofError;
        }
        MembershipMetadataTable.Invitation invitation = invitation(row);
        NodeId usedBy = invitation.usedBy();
        if (usedBy != null && !usedBy.equals(requester)) {
            return "the invitation was used by node " + usedBy + " already, and an invitation admits only one node."
                    + REMEDY;
        }
        return null;
    }

    private Change admission(@Nullable Row row, AdmissionProtocol.Request request) {
        Instant now = host.timers().now();
        MembershipMetadataTable.Joining joining = new MembershipMetadataTable.Joining(
                request.id(), request.name(), request.cluster(), request.client(), now.plus(ADMISSION_TIMEOUT));
        Change.Builder change = Change.of()
                .put(MembershipMetadataTable.TABLE, MembershipMetadataTable.joiningKey(request.id()), joining.encode());
        if (row != null) {
            MembershipMetadataTable.Invitation used =
                    MembershipMetadataTable.Invitation.decode(request.invitation(), row.value());
            change.put(
                    MembershipMetadataTable.TABLE,
                    row.key(),
                    used.usedBy(request.id()).encode(),
                    row.version());
        }
        for (MembershipMetadataTable.Invitation old : MembershipMetadataTable.invitations(host.tables())) {
            if (!old.id().equals(request.invitation())
                    && old.expires().plus(ADMISSION_TIMEOUT).isBefore(now)) {
                change.delete(MembershipMetadataTable.TABLE, MembershipMetadataTable.invitationKey(old.id()));
            }
        }
        for (MembershipMetadataTable.Joining old : MembershipMetadataTable.joining(host.tables())) {
            // The row of a member has its new address, which stays valid until the member starts its next epoch.
            boolean obsolete =
                    old.cluster().equals(request.cluster()) || old.until().isBefore(now);
            if (obsolete && !old.id().equals(request.id()) && !removal.inConfiguration(old.id())) {
                change.delete(MembershipMetadataTable.TABLE, MembershipMetadataTable.joiningKey(old.id()));
            }
        }
        return change.build();
    }

    private AdmissionProtocol.Response certified(AdmissionProtocol.Request request) {
        Row caRow = host.tables().get(MembershipMetadataTable.TABLE, MembershipMetadataTable.CA);
        if (caRow == null) {
            return later("the cluster has no certificate authority yet");
        }
        try {
            ClusterCa ca = ClusterCa.decode(caRow.value());
            byte[] certificate =
                    ca.issue(request.id(), request.request(), host.timers().now());
            List<AdmissionProtocol.Member> members = new ArrayList<>();
            for (Peer peer : host.status().peers()) {
                if (!peer.id().equals(request.id())) {
                    members.add(new AdmissionProtocol.Member(peer.id(), peer.name(), peer.cluster(), peer.client()));
                }
            }
            return new AdmissionProtocol.Response(
                    AdmissionProtocol.Verdict.ADMITTED, "", certificate, ca.certificatePem(), members);
        } catch (IOException malformed) {
            return AdmissionProtocol.Response.refusal(
                    AdmissionProtocol.Verdict.REFUSED, String.valueOf(malformed.getMessage()));
        }
    }

    /**
     * Handles a joining node's request to compare its rows with the cluster's rows ({@link TableDiffProtocol#SUBJECT}).
     */
    public CompletionStage<byte[]> compare(byte[] message, byte[] binding, boolean trusted) {
        AdmissionProtocol.SignedRequest signedRequest = AdmissionProtocol.SignedRequest.decode(message);
        TableDiffProtocol.DiffRequest diffRequest = TableDiffProtocol.DiffRequest.decode(signedRequest.body());
        Row row = MembershipMetadataTable.invitationRow(host.tables(), diffRequest.invitation());
        if (diffRequest.table().equals(MembershipMetadataTable.TABLE)) {
            return MembershipStepRunner.refuse(
                    "the table \"" + MembershipMetadataTable.TABLE + "\" is internal to the cluster");
        }
        String proofError = trusted ? null : proofError(row, signedRequest, binding);
        if (proofError != null) {
            return MembershipStepRunner.refuse(proofError);
        }
        // Do not use the thread that applies the log, because a request may cover a whole table.
        return host.tables()
                .barrier()
                .thenApplyAsync(
                        read -> TableDiffProtocol.encode(TableDiffProtocol.missing(diffRequest, host.tables())),
                        host.files());
    }

    /** Handles {@link #STATUS_QUERY} from a node that may not be a member. */
    public CompletionStage<byte[]> handleStatusQuery(byte[] message) {
        NodeId requester = MembershipStatus.requester(message);
        return host.tables().barrier().thenApply(read -> {
            boolean member = removal.inConfiguration(requester);
            boolean isJoining = MembershipMetadataTable.joining(host.tables()).stream()
                    .anyMatch(joining -> joining.id().equals(requester));
            MembershipMetadataTable.Removed removed = MembershipMetadataTable.removed(host.tables(), requester);
            if (member || isJoining) {
                return MembershipStatus.MEMBER.encode();
            }
            return removed == null
                    ? MembershipStatus.UNKNOWN.encode()
                    : MembershipStatus.removed(removed.at(), removed.by()).encode();
        });
    }

    /**
     * Tells another node whether this node already belongs to a cluster ({@link #CLUSTERED}). The other node must have
     * presented a certificate from the trust bundle.
     */
    public CompletionStage<byte[]> clustered(boolean trusted) {
        return trusted
                ? CompletableFuture.completedFuture(
                        BootstrapDiscovery.answer(host.status().clustered()))
                : MembershipStepRunner.refuse("this request needs a certificate from the trust bundle");
    }

    /** Handles {@link #REMOVE}, with which a member requests its own removal. */
    public CompletionStage<byte[]> remove(NodeId from) {
        Peer peer = MembershipPolicy.find(host.status().peers(), from);
        return removal.remove(from, peer == null ? from.value() : peer.name()).thenApply(done -> new byte[0]);
    }

    /**
     * Encodes a member's new address for the {@link #MOVED} request. The member sends it directly to the others,
     * because it cannot commit the change to the log while they still try to reach it at its old address.
     */
    public static byte[] moved(AdmissionProtocol.Member self) {
        return FORMAT.write(out -> {
            out.writeUTF(self.name());
            out.writeUTF(self.cluster().toString());
            out.writeUTF(self.client().toString());
        });
    }

    /** Decodes the result of {@link #moved(AdmissionProtocol.Member)}. */
    public static AdmissionProtocol.Member movedMember(NodeId from, byte[] encodedMember) {
        return FORMAT.read(
                encodedMember,
                in -> new AdmissionProtocol.Member(
                        from, in.readUTF(), NodeAddress.parse(in.readUTF(), 1), NodeAddress.parse(in.readUTF(), 1)));
    }

    /**
     * Handles a member's notification of its new address ({@link #MOVED}) by committing that address to the membership
     * table.
     */
    public CompletionStage<byte[]> moved(NodeId from, byte[] encodedMember) {
        Instant until = host.timers().now().plus(ADMISSION_TIMEOUT);
        AdmissionProtocol.Member member = movedMember(from, encodedMember);
        MembershipMetadataTable.Joining row =
                new MembershipMetadataTable.Joining(from, member.name(), member.cluster(), member.client(), until);
        return host.tables()
                .commit(Change.of()
                        .put(MembershipMetadataTable.TABLE, MembershipMetadataTable.joiningKey(from), row.encode())
                        .build())
                .thenApply(outcome -> new byte[0]);
    }

    private static AdmissionProtocol.Response later(String reason) {
        return AdmissionProtocol.Response.refusal(AdmissionProtocol.Verdict.LATER, reason);
    }

    private static CompletionStage<AdmissionProtocol.Response> done(AdmissionProtocol.Response answer) {
        return CompletableFuture.completedFuture(answer);
    }

    private static CompletionStage<byte[]> answer(AdmissionProtocol.Response answer) {
        return CompletableFuture.completedFuture(answer.encode());
    }
}
