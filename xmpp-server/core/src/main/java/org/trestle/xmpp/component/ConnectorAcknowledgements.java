package org.trestle.xmpp.component;

import com.google.common.primitives.Longs;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.cluster.api.NodeId;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.StanzaPosition;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.endpoint.duplicate.StanzaOrigin;
import org.trestle.xmpp.stream.XmppStream;

/**
 * The node's side of {@link ConnectorProtocol} on one component connection. A stanza counts as delivered only when the
 * connector has reported it, so none is lost in the socket of a failing node. The node announces each stanza's origin, by
 * which the connector recognizes one that is resent over another connection. Confined to the connection's event loop.
 */
final class ConnectorAcknowledgements {
    private final XmppStream stream;

    /** The announcements for the stanzas that the stream queues until the handshake is answered; null afterwards. */
    private @Nullable StringBuilder early = new StringBuilder();

    private final boolean announcesPositions;
    private int stanzas;
    private volatile StanzaPosition reportedPosition;

    /** @param announcesPositions whether the connection belongs to one of the {@code ConnectorSessions} */
    ConnectorAcknowledgements(XmppStream stream, StanzaPosition reportedPosition, boolean announcesPositions) {
        this.stream = stream;
        this.reportedPosition = reportedPosition;
        this.announcesPositions = announcesPositions;
    }

    /** Thread-safe. */
    StanzaPosition reportedPosition() {
        return reportedPosition;
    }

    boolean isHandshakeAnswered() {
        return early == null;
    }

    /**
     * Returns the answer to the handshake, followed by the announcements that had to wait for it.
     *
     * @param poolsPings null unless the connection belongs to an instance of a pool
     */
    String answerHandshake(
            NodeId self,
            long index,
            boolean hasLease,
            @Nullable PingHabit poolsPings,
            DomainJid component,
            DomainJid server) {
        boolean isParent = server.domain().equals(ComponentAddresses.parent(component.domain()));
        String answer = "<handshake " + ConnectorProtocol.HANDSHAKE_ATTRIBUTE + "='1'"
                + XmlWriter.attribute("node", self.value())
                + XmlWriter.attribute(ConnectorProtocol.INDEX_ATTRIBUTE, Long.toString(index))
                + (isParent ? "" : XmlWriter.attribute(ConnectorProtocol.SERVER_ATTRIBUTE, server.domain()))
                + (poolsPings == null ? "" : XmlWriter.attribute(ConnectorProtocol.PINGS_ATTRIBUTE, poolsPings.label()))
                + (hasLease ? XmlWriter.attribute(ConnectorProtocol.LEASE_ATTRIBUTE, "1") : "") + "/>" + early;
        early = null;
        return answer;
    }

    /** Must be called before each stanza is written to the stream. */
    void announce(StanzaOrigin origin) {
        stanzas++;
        LogPosition position = origin.logPosition();
        String identity;
        if (origin.sequenceNumber() != 0) {
            identity = XmlWriter.attribute("id", origin.sequenceId() + '/' + origin.sequenceNumber());
        } else if (announcesPositions && position.index() != 0) {
            identity = XmlWriter.attribute(
                    ConnectorProtocol.POSITION_ATTRIBUTE,
                    new StanzaPosition(position.index(), position.indexInEntry()).toString());
        } else {
            return;
        }
        String xml = "<origin xmlns='" + ConnectorProtocol.NAMESPACE + "' stanza='" + Integer.toUnsignedString(stanzas)
                + "'" + identity + "/>";
        if (early == null) {
            stream.sendXml(xml);
        } else {
            early.append(xml);
        }
    }

    /** Returns how many of the {@code received} stanzas of an acknowledgement precede the oldest unconfirmed message. */
    static int confirmedBy(Element acknowledgement, int received) {
        String text = acknowledgement.attribute(ConnectorProtocol.CONFIRMED_ATTRIBUTE);
        Long count = text == null ? null : Longs.tryParse(text);
        return count != null && count.intValue() - received < 0 ? count.intValue() : received;
    }

    /** Returns the number of stanzas that this element acknowledges, or null if it is no valid acknowledgement. */
    @Nullable
    Integer acknowledgedBy(Element element) {
        String text = element.is("received", ConnectorProtocol.NAMESPACE) ? element.attribute("count") : null;
        if (text == null || !text.matches("[0-9]{1,10}")) {
            return null;
        }
        String position = element.attribute(ConnectorProtocol.POSITION_ATTRIBUTE);
        if (position != null) {
            reportedPosition = StanzaPosition.parse(position);
        }
        int count = (int) Long.parseLong(text);
        return count - stanzas <= 0 ? count : null;
    }
}
