package org.trestle.cluster.membership;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.NodeAddress;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.pki.ClusterCa;
import org.trestle.cluster.pki.StoredInvite;
import org.trestle.cluster.transport.ClockWatch;

/**
 * The member's side of the membership protocol. It admits nodes that hold an invitation, reports which data a joining
 * node would lose, informs returning nodes that they were removed, and removes members. Only the leader admits nodes,
 * because it knows best which members are alive; followers forward the request.
 */
public final class JoinRequests {
    private static final ByteFormat FORMAT = new ByteFormat(1);
    private static final String AGAIN = " Print a new one on a member with \"xmpp cluster invite\".";

    /** The logger keeps the name that operators know from existing logs. */
    private static final Logger LOG = LoggerFactory.getLogger("org.trestle.cluster.membership.FrontDesk");

    /** The RPC with which a follower forwards an admission request to the leader. */
    public static final String RELAY = "member.hello";

    /** The RPC with which a member requests its own removal. */
    public static final String REMOVE = "member.remove";

    /** The RPC with which a node, which need not be a member, queries its membership status. */
    public static final String STANDING = "member.standing";

    /** The RPC with which the initial nodes ask each other whether a cluster already exists. */
    public static final String CLUSTERED = "member.clustered";

    /** The time within which an admitted node must become a member. */
    private static final Duration ADMISSION = Duration.ofHours(1);

    /** The RPC with which a member reports its new address before it can do so through the log. */
    public static final String MOVED = "member.moved";

    private final Host host;
    private final Removal removal;

    public JoinRequests(Host host, CrashPoint crashes) {
        this.host = host;
        this.removal = new Removal(host, crashes);
    }

    /** An admission request in the form in which a follower forwards it. */
    private record Question(boolean trusted, byte[] binding, byte[] proven) {}

    /**
     * Returns whether a non-member may connect: an invited node, or a removed node that does not know of its removal.
     */
    public boolean expectsGuests() {
        return !MembershipRows.invitations(host.tables()).isEmpty()
                || !MembershipRows.removed(host.tables()).isEmpty();
    }

    /**
     * Handles {@link Hello#SUBJECT} from a joining node.
     *
     * @param binding the SHA-256 of the certificate that this node presented to it
     * @param trusted whether it presented a certificate from the trust bundle and therefore needs no invitation
     */
    public CompletionStage<byte[]> hello(byte[] proven, byte[] binding, boolean trusted) {
        NodeId leader = host.log().status().leader();
        if (leader == null) {
            return answer(later("the cluster currently has no leader, so it cannot admit a node"));
        }
        byte[] relayed = FORMAT.write(out -> {
            out.writeBoolean(trusted);
            ByteFormat.bytes(out, binding);
            ByteFormat.bytes(out, proven);
        });
        return leader.equals(host.self()) ? relayed(relayed) : host.ask(leader, RELAY, relayed);
    }

    /** Handles {@link #RELAY} from a member. */
    public CompletionStage<byte[]> relayed(byte[] message) {
        Question asked =
                FORMAT.read(message, in -> new Question(in.readBoolean(), ByteFormat.bytes(in), ByteFormat.bytes(in)));
        if (!host.log().status().leading()) {
            return answer(later("the leader is changing"));
        }
        Hello.Proven proven = Hello.Proven.decode(asked.proven());
        Hello.Request request = Hello.Request.decode(proven.question());
        return host.tables()
                .barrier()
                .thenComposeAsync(read -> admit(request, proven, asked), host.files())
                .exceptionally(failure -> later(Failures.words(failure)))
                .thenApply(Hello.Answer::encode);
    }

    private CompletionStage<Hello.Answer> admit(Hello.Request request, Hello.Proven proven, Question asked) {
        Row row = MembershipRows.invitationRow(host.tables(), request.invitation());
        String refusal = asked.trusted() ? null : invitation(row, request.id(), proven, asked.binding());
        if (refusal != null) {
            return done(Hello.Answer.no(Hello.Verdict.REFUSED, refusal));
        }
        List<Peer> peers = host.status().peers();
        String against = Verdicts.join(peers, request.id(), request.cluster());
        Peer holder = Verdicts.holder(peers, request.id(), request.cluster());
        if (against != null) {
            boolean mayDie = holder != null && holder.up();
            return done(Hello.Answer.no(mayDie ? Hello.Verdict.LATER : Hello.Verdict.REFUSED, against));
        }
        CompletionStage<Void> cleared = CompletableFuture.completedFuture(null);
        if (holder != null) {
            LOG.info(
                    "{} is down, and node={} takes its place at {}",
                    Verdicts.named(holder),
                    request.id(),
                    request.cluster());
            cleared = removal.takeOut(holder.id(), holder.name());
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
    private @Nullable String unproven(@Nullable Row row, Hello.Proven proven, byte[] binding) {
        if (row == null) {
            return "this cluster knows no such invitation: it expired long ago or was issued by another " + "cluster."
                    + AGAIN;
        }
        MembershipRows.Invitation invitation = invitation(row);
        Instant now = host.timers().now();
        if (!now.isBefore(invitation.expires())) {
            return "the invitation expired at " + invitation.expires() + ", "
                    + ClockWatch.about(invitation.expires(), now) + " ago by the clock of node " + host.name()
                    + ", which decides (" + now
                    + "). If it was printed a moment ago, either this clock or that of the member that "
                    + "printed it is wrong: \"timedatectl\" shows them." + AGAIN;
        }
        StoredInvite stored = new StoredInvite(invitation.id(), invitation.digest(), invitation.expires());
        return stored.accepts(proven.proof(), proven.question(), binding, now)
                ? null
                : "the token does not match the invitation." + AGAIN;
    }

    private static MembershipRows.Invitation invitation(Row row) {
        return MembershipRows.Invitation.decode(row.key().substring(row.key().indexOf('/') + 1), row.value());
    }

    /** Returns the reason why an invitation cannot be used, or null if it can. */
    private @Nullable String invitation(@Nullable Row row, NodeId asker, Hello.Proven proven, byte[] binding) {
        String unproven = unproven(row, proven, binding);
        if (unproven != null || row == null) {
            return unproven;
        }
        MembershipRows.Invitation invitation = invitation(row);
        NodeId usedBy = invitation.usedBy();
        if (usedBy != null && !usedBy.equals(asker)) {
            return "the invitation was used by node " + usedBy + " already, and an invitation admits only one node."
                    + AGAIN;
        }
        return null;
    }

    private Change admission(@Nullable Row row, Hello.Request request) {
        Instant now = host.timers().now();
        MembershipRows.Joining joining = new MembershipRows.Joining(
                request.id(), request.name(), request.cluster(), request.client(), now.plus(ADMISSION));
        Change.Builder change =
                Change.of().put(MembershipRows.TABLE, MembershipRows.joiningKey(request.id()), joining.encode());
        if (row != null) {
            MembershipRows.Invitation used = MembershipRows.Invitation.decode(request.invitation(), row.value());
            change.put(
                    MembershipRows.TABLE, row.key(), used.usedBy(request.id()).encode(), row.version());
        }
        for (MembershipRows.Invitation old : MembershipRows.invitations(host.tables())) {
            if (!old.id().equals(request.invitation())
                    && old.expires().plus(ADMISSION).isBefore(now)) {
                change.delete(MembershipRows.TABLE, MembershipRows.invitationKey(old.id()));
            }
        }
        for (MembershipRows.Joining old : MembershipRows.joining(host.tables())) {
            boolean replaced = old.cluster().equals(request.cluster()) && !removal.inLog(old.id());
            if (!old.id().equals(request.id()) && (replaced || old.until().isBefore(now))) {
                change.delete(MembershipRows.TABLE, MembershipRows.joiningKey(old.id()));
            }
        }
        return change.build();
    }

    private Hello.Answer certified(Hello.Request request) {
        Row authority = host.tables().get(MembershipRows.TABLE, MembershipRows.CA);
        if (authority == null) {
            return later("the cluster has no certificate authority yet");
        }
        try {
            ClusterCa ca = ClusterCa.decode(authority.value());
            byte[] certificate =
                    ca.issue(request.id(), request.request(), host.timers().now());
            List<Hello.Member> members = new ArrayList<>();
            for (Peer peer : host.status().peers()) {
                if (!peer.id().equals(request.id())) {
                    members.add(new Hello.Member(peer.id(), peer.name(), peer.cluster(), peer.client()));
                }
            }
            return new Hello.Answer(Hello.Verdict.ADMITTED, "", certificate, ca.certificatePem(), members);
        } catch (IOException malformed) {
            return Hello.Answer.no(Hello.Verdict.REFUSED, String.valueOf(malformed.getMessage()));
        }
    }

    /** Handles {@link Compare#SUBJECT} from a joining node. */
    public CompletionStage<byte[]> compare(byte[] message, byte[] binding, boolean trusted) {
        Hello.Proven proven = Hello.Proven.decode(message);
        Compare.Question question = Compare.Question.decode(proven.question());
        Row row = MembershipRows.invitationRow(host.tables(), question.invitation());
        if (question.table().equals(MembershipRows.TABLE)) {
            return Steps.refuse("the table \"" + MembershipRows.TABLE + "\" is internal to the cluster");
        }
        String unproven = trusted ? null : unproven(row, proven, binding);
        if (unproven != null) {
            return Steps.refuse(unproven);
        }
        // Run off the thread that applies the log, because a request may cover a whole table.
        return host.tables()
                .barrier()
                .thenApplyAsync(read -> Compare.encode(Compare.missing(question, host.tables())), host.files());
    }

    /** Handles {@link #STANDING} from a node that may not be a member. */
    public CompletionStage<byte[]> standing(byte[] message) {
        NodeId asker = MemberStanding.asker(message);
        return host.tables().barrier().thenApply(read -> {
            boolean member = removal.inLog(asker);
            boolean coming = MembershipRows.joining(host.tables()).stream()
                    .anyMatch(joining -> joining.id().equals(asker));
            MembershipRows.Removed removed = MembershipRows.removed(host.tables(), asker);
            if (member || coming) {
                return MemberStanding.MEMBER.encode();
            }
            return removed == null
                    ? MemberStanding.UNKNOWN.encode()
                    : MemberStanding.removed(removed.at(), removed.by()).encode();
        });
    }

    /** Handles {@link #CLUSTERED} from a node that holds a certificate from the trust bundle. */
    public CompletionStage<byte[]> clustered(boolean trusted) {
        return trusted
                ? CompletableFuture.completedFuture(Gathering.answer(MembershipRows.clustered(host.tables())))
                : Steps.refuse("this request needs a certificate from the trust bundle");
    }

    /** Handles {@link #REMOVE}, with which a member requests its own removal. */
    public CompletionStage<byte[]> remove(NodeId from) {
        Peer peer = Verdicts.find(host.status().peers(), from);
        return removal.takeOut(from, peer == null ? from.value() : peer.name()).thenApply(done -> new byte[0]);
    }

    /**
     * Encodes a member's new address. The member reports it directly, because the others cannot reach it and it
     * therefore cannot commit the change itself.
     */
    public static byte[] moved(Hello.Member self) {
        return FORMAT.write(out -> {
            out.writeUTF(self.name());
            out.writeUTF(self.cluster().toString());
            out.writeUTF(self.client().toString());
        });
    }

    /** Handles {@link #MOVED}. */
    public CompletionStage<byte[]> moved(NodeId from, byte[] where) {
        Instant until = host.timers().now().plus(ADMISSION);
        MembershipRows.Joining row = FORMAT.read(
                where,
                in -> new MembershipRows.Joining(
                        from,
                        in.readUTF(),
                        NodeAddress.parse(in.readUTF(), 1),
                        NodeAddress.parse(in.readUTF(), 1),
                        until));
        return host.tables()
                .commit(Change.of()
                        .put(MembershipRows.TABLE, MembershipRows.joiningKey(from), row.encode())
                        .build())
                .thenApply(outcome -> new byte[0]);
    }

    private static Hello.Answer later(String words) {
        return Hello.Answer.no(Hello.Verdict.LATER, words);
    }

    private static CompletionStage<Hello.Answer> done(Hello.Answer answer) {
        return CompletableFuture.completedFuture(answer);
    }

    private static CompletionStage<byte[]> answer(Hello.Answer answer) {
        return CompletableFuture.completedFuture(answer.encode());
    }
}
