package org.trestle.cluster.liveness;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.trestle.cluster.api.BrokenLink;
import org.trestle.cluster.api.NodeId;

/**
 * What a member tells all others in every ping round while one of its links fails. Each answers with its own report,
 * so it does not matter which of two members can connect.
 *
 * @param links the members to which its link fails, or because of which it stays out of service
 * @param heard the members from which it has just received something
 * @param withdrawnEpoch the epoch that it has given up, or 0
 * @param epochToEnd the recipient's epoch if the sender leads and wants it to give up its clients, or else 0
 */
@SuppressWarnings("EnumOrdinal") // Fault documents that its ordinals are part of the protocol.
record LinkReport(Map<NodeId, Link> links, List<NodeId> heard, long withdrawnEpoch, long epochToEnd) {
    static final LinkReport EMPTY = new LinkReport(Map.of(), List.of(), Liveness.NONE, Liveness.NONE);

    private static final int LINK_BYTES = 2 * Long.BYTES + 2;

    /** @param causesWithdrawal whether the reporting member stays out of service because of this link */
    record Link(BrokenLink.Fault fault, Duration failingFor, boolean causesWithdrawal) {}

    boolean isWithdrawn() {
        return links.values().stream().anyMatch(Link::causesWithdrawal);
    }

    /** Returns for how long the link to the member has failed, which is zero if it works. */
    Duration failingFor(NodeId member) {
        Link link = links.get(member);
        return link == null ? Duration.ZERO : link.failingFor;
    }

    byte[] encode() {
        ByteBuffer out =
                ByteBuffer.allocate(Integer.BYTES + Long.BYTES * (2 + heard.size()) + LINK_BYTES * links.size());
        out.putLong(withdrawnEpoch).putLong(epochToEnd).putInt(heard.size());
        heard.forEach(member -> putNode(out, member));
        links.forEach((member, link) -> putNode(out, member)
                .put((byte) link.fault.ordinal())
                .putLong(link.failingFor.toMillis())
                .put((byte) (link.causesWithdrawal ? 1 : 0)));
        return out.array();
    }

    static LinkReport decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        long withdrawnEpoch = in.getLong();
        long epochToEnd = in.getLong();
        List<NodeId> heard = new ArrayList<>();
        for (int left = in.getInt(); left > 0; left--) {
            heard.add(getNode(in));
        }
        Map<NodeId, Link> links = new TreeMap<>();
        while (in.hasRemaining()) {
            links.put(
                    getNode(in),
                    new Link(BrokenLink.Fault.values()[in.get()], Duration.ofMillis(in.getLong()), in.get() != 0));
        }
        return new LinkReport(links, heard, withdrawnEpoch, epochToEnd);
    }

    private static ByteBuffer putNode(ByteBuffer out, NodeId node) {
        return out.putLong(HexFormat.fromHexDigitsToLong(node.value()));
    }

    private static NodeId getNode(ByteBuffer in) {
        return new NodeId(HexFormat.of().toHexDigits(in.getLong()));
    }
}
