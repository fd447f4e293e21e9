package org.trestle.cluster.membership;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.NodeId;

/**
 * The membership status that a cluster reports for a node.
 *
 * @param removed the time of the node's removal; null if it was not removed
 * @param by the node on which the removal was performed
 */
public record MembershipStatus(
        boolean member, @Nullable Instant removed, @Nullable NodeId by) {
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The node is a member or is joining. */
    public static final MembershipStatus MEMBER = new MembershipStatus(true, null, null);

    /** The cluster does not know the node. */
    public static final MembershipStatus UNKNOWN = new MembershipStatus(false, null, null);

    static MembershipStatus removed(Instant at, NodeId by) {
        return new MembershipStatus(false, at, by);
    }

    /** Encodes the request with which node {@code requester} asks whether it is still a member. */
    public static byte[] request(NodeId requester) {
        return FORMAT.write(out -> out.writeUTF(requester.value()));
    }

    static NodeId requester(byte[] request) {
        return FORMAT.read(request, in -> new NodeId(in.readUTF()));
    }

    public byte[] encode() {
        return FORMAT.write(out -> {
            out.writeBoolean(member);
            out.writeLong(removed == null ? 0 : removed.toEpochMilli());
            out.writeUTF(by == null ? "" : by.value());
        });
    }

    public static MembershipStatus decode(byte[] answer) {
        return FORMAT.read(answer, in -> {
            boolean member = in.readBoolean();
            long removed = in.readLong();
            String by = in.readUTF();
            return new MembershipStatus(
                    member, removed == 0 ? null : Instant.ofEpochMilli(removed), by.isEmpty() ? null : new NodeId(by));
        });
    }

    /** Returns the message that tells the operator that this node is no longer a member, and how to proceed. */
    public String notice() {
        String summary = removed == null
                ? "the cluster does not know this node any more"
                : "this node was removed from the cluster at " + removed + " (on node " + by + ")";
        return summary + ". It refuses connections. To rejoin, print a token on a member with \"xmpp cluster "
                + "invite\" and run \"xmpp cluster join <address> <token>\" here; to make it "
                + "stand-alone, run \"xmpp cluster remove\".";
    }
}
