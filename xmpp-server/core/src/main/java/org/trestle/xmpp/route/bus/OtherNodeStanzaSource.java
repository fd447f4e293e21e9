package org.trestle.xmpp.route.bus;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.budget.Priority;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.StanzaSource;

/** A sender on another node, which is paused and resumed with flow control frames. */
public final class OtherNodeStanzaSource implements StanzaSource {
    private final RoutingFrameSender link;
    private final NodeId node;
    private final Jid address;
    private final String session;
    private final Priority priority;
    private final @Nullable Receipt receipt;

    /**
     * Everything that is needed to send a delivery receipt for a stanza.
     *
     * @param receipts collects and sends the receipts
     * @param queueId the ID of the resend queue on the sending node
     * @param number the stanza's position in that queue
     */
    public record Receipt(ComponentDeliveryAckSender receipts, long queueId, int number) {}

    /**
     * @param session the sender's session ID, or empty if it has none or it is unknown
     * @param receipt null if the sending node wants no receipt
     */
    public OtherNodeStanzaSource(
            RoutingFrameSender link,
            NodeId node,
            Jid address,
            String session,
            Priority priority,
            @Nullable Receipt receipt) {
        this.priority = priority;
        this.link = link;
        this.node = node;
        this.address = address;
        this.session = session;
        this.receipt = receipt;
    }

    /**
     * Returns whether the node that sent this stanza expects a delivery receipt. If the receipt does not arrive, that
     * node resends the stanza to another connection of the component.
     */
    public static boolean isTrackedBySender(Envelope envelope) {
        return envelope.source() instanceof OtherNodeStanzaSource remote && remote.receipt != null;
    }

    @Override
    public void written() {
        if (receipt != null) {
            receipt.receipts.written(node, receipt.queueId, receipt.number);
        }
    }

    @Override
    public Priority priority() {
        return priority;
    }

    String session() {
        return session;
    }

    @Override
    public void pauseReading(Object holder) {
        link.flow(node, new Frame.FlowControl(false, address, name(holder)));
    }

    @Override
    public void resumeReading(Object holder) {
        link.flow(node, new Frame.FlowControl(true, address, name(holder)));
    }

    private static String name(Object holder) {
        return holder instanceof Endpoint endpoint ? endpoint.id() : holder.toString();
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof OtherNodeStanzaSource that && node.equals(that.node) && address.equals(that.address);
    }

    @Override
    public int hashCode() {
        return address.hashCode();
    }
}
