package org.trestle.xmpp.stream.component;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.connector.ConnectorProtocol;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.connector.StanzaPosition;
import org.trestle.protocol.xml.Element;

/**
 * The attributes of a handshake that asks for the acknowledgements of {@link ConnectorProtocol}.
 *
 * @param link the name that the connections of one link share, or an empty string if the peer has given none
 * @param position the last stanza from the log that the link has received
 * @param isContested see {@link ConnectorProtocol#CONTESTED_ATTRIBUTE}
 */
public record ConnectorHandshake(String link, StanzaPosition position, boolean isContested) {

    /** Returns null for the handshake of a plain component. */
    static @Nullable ConnectorHandshake read(Element handshake) {
        if (!"1".equals(handshake.attribute(ConnectorProtocol.HANDSHAKE_ATTRIBUTE))) {
            return null;
        }
        String link = handshake.attribute(ConnectorProtocol.LINK_ATTRIBUTE);
        return new ConnectorHandshake(
                link != null && LeaseRequest.isName(link) ? link : "",
                StanzaPosition.parse(handshake.attribute(ConnectorProtocol.POSITION_ATTRIBUTE)),
                handshake.attribute(ConnectorProtocol.CONTESTED_ATTRIBUTE) != null);
    }
}
