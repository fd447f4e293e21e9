package org.trestle.cluster.membership;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.NodeId;

/**
 * The membership status that a cluster reports for a node.
 *
 * @param removed the time of the node's removal; null if it was not removed
 * @param by the node on which the removal was performed
 */
public record MemberStanding(
        boolean member, @Nullable Instant removed, @Nullable NodeId by) {
    private static final ByteFormat FORMAT = new ByteFormat(1);

    /** The node is a member or is joining. */
    public static final MemberStanding MEMBER = new MemberStanding(true, null, null);

    /** The cluster does not know the node. */
    public static final MemberStanding UNKNOWN = new MemberStanding(false, null, null);

    static MemberStanding removed(Instant at, NodeId by) {
        return new MemberStanding(false, at, by);
    }

    /** Encodes the status request of {@code asker}. */
    public static byte[] question(NodeId asker) {
        return FORMAT.write(out -> out.writeUTF(asker.value()));
    }

    static NodeId asker(byte[] question) {
        return FORMAT.read(question, in -> new NodeId(in.readUTF()));
    }

    public byte[] encode() {
        return FORMAT.write(out -> {
            out.writeBoolean(member);
            out.writeLong(removed == null ? 0 : removed.toEpochMilli());
            out.writeUTF(by == null ? "" : by.value());
        });
    }

    public static MemberStanding decode(byte[] answer) {
        return FORMAT.read(answer, in -> {
            boolean member = in.readBoolean();
            long removed = in.readLong();
            String by = in.readUTF();
            return new MemberStanding(
                    member, removed == 0 ? null : Instant.ofEpochMilli(removed), by.isEmpty() ? null : new NodeId(by));
        });
    }

    /** Returns the notice for the operator of a node that is no longer a member. */
    public String notice() {
        String what = removed == null
                ? "the cluster does not know this node any more"
                : "this node was removed from the cluster at " + removed + " (on node " + by + ")";
        return what + ". It refuses connections. To rejoin, print a token on a member with \"xmpp cluster "
                + "invite\" and run \"xmpp cluster join <address> <token>\" here; to make it "
                + "stand-alone, run \"xmpp cluster remove\".";
    }
}
