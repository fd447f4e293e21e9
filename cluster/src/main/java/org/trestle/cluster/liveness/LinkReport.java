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
 * What a member tells all others in every ping round while one of its links fails.
 *
 * @param links the members that do not answer its probes, or because of which it stays out of service
 */
@SuppressWarnings("EnumOrdinal") // Fault documents that its ordinals are part of the protocol.
record LinkReport(Map<NodeId, Link> links) {
    private static final int LINK_BYTES = 2 * Long.BYTES + 2;

    /** @param causesWithdrawal whether the reporting member stays out of service because of this link */
    record Link(BrokenLink.Fault fault, Duration failingFor, boolean causesWithdrawal) {}

    /**
     * The answer to a report.
     *
     * @param epochToEnd the reporting member's epoch if the leader wants it to give up its clients, or else 0
     * @param heard the members from which the answering one has just received something
     */
    record Answer(long epochToEnd, List<NodeId> heard) {
        byte[] encode() {
            ByteBuffer out =
                    ByteBuffer.allocate(Long.BYTES * (1 + heard.size())).putLong(epochToEnd);
            heard.forEach(member -> putNode(out, member));
            return out.array();
        }

        static Answer decode(byte[] bytes) {
            ByteBuffer in = ByteBuffer.wrap(bytes);
            long epochToEnd = in.getLong();
            List<NodeId> heard = new ArrayList<>();
            while (in.hasRemaining()) {
                heard.add(getNode(in));
            }
            return new Answer(epochToEnd, heard);
        }
    }

    boolean isWithdrawn() {
        return links.values().stream().anyMatch(Link::causesWithdrawal);
    }

    /** Returns for how long the member has not answered, which is zero if its link works. */
    Duration failingFor(NodeId member) {
        Link link = links.get(member);
        return link == null ? Duration.ZERO : link.failingFor;
    }

    byte[] encode() {
        ByteBuffer out = ByteBuffer.allocate(LINK_BYTES * links.size());
        links.forEach((member, link) -> putNode(out, member)
                .put((byte) link.fault.ordinal())
                .putLong(link.failingFor.toMillis())
                .put((byte) (link.causesWithdrawal ? 1 : 0)));
        return out.array();
    }

    static LinkReport decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        Map<NodeId, Link> links = new TreeMap<>();
        while (in.hasRemaining()) {
            links.put(
                    getNode(in),
                    new Link(BrokenLink.Fault.values()[in.get()], Duration.ofMillis(in.getLong()), in.get() != 0));
        }
        return new LinkReport(links);
    }

    private static ByteBuffer putNode(ByteBuffer out, NodeId node) {
        return out.putLong(HexFormat.fromHexDigitsToLong(node.value()));
    }

    private static NodeId getNode(ByteBuffer in) {
        return new NodeId(HexFormat.of().toHexDigits(in.getLong()));
    }
}
