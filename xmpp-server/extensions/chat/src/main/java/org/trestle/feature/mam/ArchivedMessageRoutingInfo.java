package org.trestle.feature.mam;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.NodeId;

/**
 * The routing information that each node needs to deliver an archived message from the replicated log. It is the first
 * operation in the message's log command, and is not stored in the archive.
 *
 * @param submitter identifies the server process that submitted the message, so that a restarted node does not treat
 *     older entries as its own
 * @param node the node of that process, or null in an entry of release 1.0
 * @param recipient whether the recipient archives the message, and gets it from the log
 * @param sender whether the sender archives the message
 * @param sentCarbons whether the sender is a user of this server
 * @param storedOffline whether the same command stores an offline copy
 */
record ArchivedMessageRoutingInfo(
        long submitter,
        @Nullable NodeId node,
        Priority priority,
        boolean recipient,
        boolean sender,
        boolean sentCarbons,
        boolean storedOffline) {
    static final String TOPIC = "chat";

    private static final int NODE_OFFSET = 1 + Long.BYTES;

    private static final int RECIPIENT = 1;
    private static final int SENDER = 2;
    private static final int SENT_CARBONS = 4;
    private static final int STORED_OFFLINE = 8;
    private static final int FROM_ACCOUNT = 16;
    private static final int FROM_RESERVED = 32;

    byte[] encode() {
        int flags = (recipient ? RECIPIENT : 0)
                | (sender ? SENDER : 0)
                | (sentCarbons ? SENT_CARBONS : 0)
                | (storedOffline ? STORED_OFFLINE : 0)
                | (priority == Priority.ACCOUNT ? FROM_ACCOUNT : 0)
                | (priority == Priority.RESERVED ? FROM_RESERVED : 0);
        byte[] nodeId = node == null ? new byte[0] : HexFormat.of().parseHex(node.value());
        return ByteBuffer.allocate(NODE_OFFSET + nodeId.length)
                .put((byte) flags)
                .putLong(submitter)
                .put(nodeId)
                .array();
    }

    static ArchivedMessageRoutingInfo decode(byte[] payload) {
        int flags = payload[0];
        Priority other = (flags & FROM_RESERVED) != 0 ? Priority.RESERVED : Priority.ANONYMOUS;
        return new ArchivedMessageRoutingInfo(
                ByteBuffer.wrap(payload).getLong(1),
                payload.length < NODE_OFFSET + Long.BYTES
                        ? null
                        : new NodeId(HexFormat.of().formatHex(payload, NODE_OFFSET, NODE_OFFSET + Long.BYTES)),
                (flags & FROM_ACCOUNT) != 0 ? Priority.ACCOUNT : other,
                (flags & RECIPIENT) != 0,
                (flags & SENDER) != 0,
                (flags & SENT_CARBONS) != 0,
                (flags & STORED_OFFLINE) != 0);
    }
}
