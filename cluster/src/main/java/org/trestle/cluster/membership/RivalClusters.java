package org.trestle.cluster.membership;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.pki.SignedStatement;
import org.trestle.cluster.takeover.Takeover;
import org.trestle.cluster.takeover.TakeoverNotice;
import org.trestle.cluster.transport.TransportIdentity;

/**
 * Finds former members that have taken over themselves. Such a rival has a new CA, so no notice reaches it. Each new
 * cluster therefore keeps the CA of the superseded one, and shows anybody an {@linkplain Takeover#announce announcement}
 * of its takeover that this CA vouches for. Thread-safe.
 */
public final class RivalClusters {
    /** The RPC with which anybody asks a cluster for the announcement of its takeover. */
    public static final String SUBJECT = "takeover.announcement";

    private static final Logger LOG = LoggerFactory.getLogger(RivalClusters.class);
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final String KEY = "predecessor";

    /** The row that links a cluster to the one that its takeover has superseded. */
    private record Predecessor(byte[] authorities, byte[] announcement) {
        Takeover verify(byte[] signedAnnouncement) throws IOException {
            return Takeover.ofAnnouncement(SignedStatement.verify(signedAnnouncement, authorities));
        }
    }

    private record Answer(byte[] announcement, long entries) {}

    private record Rival(Takeover own, Takeover other, long entries) {}

    private final JoinLeaveNodeOperations host;
    private final NonMemberClient client;
    private final Map<NodeId, Rival> byFormerMember = new ConcurrentHashMap<>();

    RivalClusters(JoinLeaveNodeOperations host, NonMemberClient client) {
        this.host = host;
        this.client = client;
    }

    /** Returns the row for the new cluster that {@code takeover} starts. */
    static Row predecessorRow(Takeover takeover, TransportIdentity oldIdentity) throws IOException {
        byte[] announcement = takeover.announce(oldIdentity);
        byte[] value = FORMAT.write(out -> {
            VersionedEncoding.bytes(out, SignedStatement.encodeAuthorities(oldIdentity.authorities()));
            VersionedEncoding.bytes(out, announcement);
        });
        return new Row(MembershipMetadataTable.TABLE, KEY, value, 0);
    }

    private static @Nullable Predecessor predecessor(JoinLeaveNodeOperations host) {
        Row row = host.tables().get(MembershipMetadataTable.TABLE, KEY);
        // A node that has left by force supersedes nothing until it becomes a cluster.
        return row == null || !MembershipMetadataTable.clustered(host.tables())
                ? null
                : FORMAT.read(
                        row.value(), in -> new Predecessor(VersionedEncoding.bytes(in), VersionedEncoding.bytes(in)));
    }

    /** Handles {@link #SUBJECT}. The answer is empty unless this cluster began with a takeover. */
    static byte[] answer(JoinLeaveNodeOperations host) {
        Predecessor predecessor = predecessor(host);
        return predecessor == null
                ? new byte[0]
                : FORMAT.write(out -> {
                    VersionedEncoding.bytes(out, predecessor.announcement());
                    out.writeLong(host.log().status().commitIndex());
                });
    }

    /** Asks a former member whether it has taken over. The stage fails if it has not, or does not answer. */
    CompletionStage<Void> ask(FormerMemberRow former) {
        Predecessor predecessor = predecessor(host);
        if (predecessor == null) {
            return MembershipStepRunner.refuse("this cluster did not begin with a takeover");
        }
        return client.callUnverified(former.address(), SUBJECT, binding -> new byte[0])
                .thenAcceptAsync(response -> record(former, predecessor, response), host.files());
    }

    private void record(FormerMemberRow former, Predecessor predecessor, byte[] response) {
        Answer answer = FORMAT.read(response, in -> new Answer(VersionedEncoding.bytes(in), in.readLong()));
        Rival rival;
        try {
            rival = new Rival(
                    predecessor.verify(predecessor.announcement()),
                    predecessor.verify(answer.announcement()),
                    answer.entries());
        } catch (IOException foreign) {
            forget(former.id());
            return;
        }
        if (rival.other().successor().equals(rival.own().successor())) {
            forget(former.id());
        } else if (byFormerMember.put(former.id(), rival) == null) {
            LOG.warn(
                    "former member {} at {} has taken over too, so there are two clusters: {}",
                    former.name(),
                    former.address(),
                    HistoryFork.REMEDY);
        }
    }

    /** Returns the fingerprint of the CA of the rival to which a former member belongs, or null if none is known. */
    @Nullable
    String rivalOf(FormerMemberRow former) {
        Rival rival = former.joinsAtOnce() ? null : byFormerMember.get(former.id());
        return rival == null ? null : rival.other().successor();
    }

    void forget(NodeId formerMember) {
        byFormerMember.remove(formerMember);
    }

    void retainOnly(List<NodeId> formerMembers) {
        byFormerMember.keySet().retainAll(formerMembers);
    }

    /** Returns the fork between this cluster and its rivals, or null if it knows none against which nobody has decided. */
    @Nullable
    HistoryFork fork(ClusterStatus status) {
        if (byFormerMember.isEmpty()) {
            return null;
        }
        List<FormerMemberRow> rivals = FormerMemberRow.all(host.tables()).stream()
                .filter(former -> rivalOf(former) != null)
                .toList();
        Rival rival = rivals.isEmpty() ? null : byFormerMember.get(rivals.get(0).id());
        return rival == null
                ? null
                : new HistoryFork(
                        HistoryFork.Cause.TAKEOVERS,
                        new HistoryFork.Branch(
                                status.peers().stream()
                                        .collect(Collectors.toMap(ClusterStatus.Peer::id, ClusterStatus.Peer::name)),
                                status.commitIndex(),
                                rival.own().at()),
                        new HistoryFork.Branch(
                                rivals.stream().collect(Collectors.toMap(FormerMemberRow::id, FormerMemberRow::name)),
                                rival.entries(),
                                rival.other().at()));
    }

    /**
     * Returns the takeover of a rival whose history an operator has kept, or null if the notice is not from one. Only
     * such a rival sends its proof to a node with this cluster's CA. If both histories were kept at the same time, the
     * CA with the lower fingerprint prevails. Blocks.
     */
    @Nullable
    Takeover prevailing(TakeoverNotice notice) {
        Predecessor predecessor = predecessor(host);
        if (predecessor == null || !notice.joinNow()) {
            return null;
        }
        try {
            Takeover other = Takeover.of(SignedStatement.verify(notice.proof(), predecessor.authorities()));
            int order =
                    predecessor.verify(predecessor.announcement()).successor().compareTo(other.successor());
            boolean keptToo = FormerMemberRow.all(host.tables()).stream()
                    .anyMatch(former ->
                            former.joinsAtOnce() && former.caFingerprint().equals(other.successor()));
            return order == 0 || (keptToo && order < 0) ? null : other;
        } catch (IOException notARival) {
            return null;
        }
    }
}
