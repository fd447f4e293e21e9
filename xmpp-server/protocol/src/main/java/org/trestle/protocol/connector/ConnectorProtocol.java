package org.trestle.protocol.connector;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.trestle.base.crypto.Digests;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/**
 * The names in the extensions with which a peer survives the failure of its node; see {@code
 * docs/reference/call-bridges.md}. A peer requests them with attributes.
 */
public final class ConnectorProtocol {
    public static final String NAMESPACE = "urn:trestle:connector:0";

    /** The attribute of a component's handshake that requests, and of the answer that grants, acknowledgements. */
    public static final String HANDSHAKE_ATTRIBUTE = "connector";

    /** The attribute of a handshake's answer that names the component's server, unless that is its parent domain. */
    public static final String SERVER_ATTRIBUTE = "server";

    /** The attribute of a handshake's answer with the connection's log index. The connection with the highest one is active. */
    public static final String INDEX_ATTRIBUTE = "index";

    /** The attribute of a component's handshake which says that the component will not learn of a lost connection. */
    public static final String TRANSPARENT_ATTRIBUTE = "transparent";

    /** The attribute of a transparent handshake that has the same value on all connections which serve one local stream. */
    public static final String LINK_ATTRIBUTE = "link";

    /**
     * The attribute with the position of a stanza that the nodes derive from their log. In {@code <origin/>} it
     * identifies that stanza. In a handshake and in {@code <received/>}, it names the last one that the connector has.
     */
    public static final String POSITION_ATTRIBUTE = "position";

    /**
     * The attribute of {@code <received/>} with the number of stanzas that precede the oldest message which the program has not
     * confirmed. Without it, there is no such message. A node returns these messages if the connector vanishes.
     */
    public static final String CONFIRMED_ATTRIBUTE = "confirmed";

    /** The attribute of {@code <enable/>} and {@code <resume/>} (XEP-0198) that requests heartbeats. */
    public static final String HEARTBEAT_ATTRIBUTE = "heartbeat";

    /** The attribute of a {@link LeaseRequest} that names the connector. */
    public static final String INSTANCE_ATTRIBUTE = "instance";

    /** The attribute of a handshake's answer that grants the lease, and of the link's later handshakes. */
    public static final String LEASE_ATTRIBUTE = "lease";

    /** The attribute of a {@link StandbyAnswer} and of a {@link ProgramState}'s report with the program's {@link PingHabit}. */
    public static final String PINGS_ATTRIBUTE = "pings";

    /** The attribute of a {@link ProgramState}'s report which says that a yielding connector stops its program before it releases the lease. */
    public static final String STOPPING_ATTRIBUTE = "stopping";

    /** How long a connector keeps the lease while it stops its program. */
    public static final Duration STOP_TIMEOUT = Duration.ofSeconds(15);

    /** The attribute of a handshake which says that several programs with this address keep replacing each other at the connector. */
    public static final String CONTESTED_ATTRIBUTE = "contested";

    /** Tells a node that the component has gone, so that its lease ends when this connection closes. */
    public static final Element RELEASE = Element.of("release", NAMESPACE).build();

    /** The attribute of {@link #RELEASE} that says why the program's stream has ended, for the operator. */
    public static final String REASON_ATTRIBUTE = "reason";

    /** Asks the holder's connector to finish its stream and release the lease, because a successor is ready. */
    public static final Element YIELD = Element.of("yield", NAMESPACE).build();

    /**
     * Tells a connector that acknowledgements are late because the node limits its rate, and that its stanzas are being
     * committed. Only a connector that has sent a {@link LeaseRequest} knows this element.
     */
    public static final Element SLOWED = Element.of("slowed", NAMESPACE).build();

    /** The text of the stream error for a session that has lost its lease. */
    public static final String LEASE_ENDED =
            "the cluster has ended this session, because it was unreachable or another instance has taken over; connect again";

    /** The text of the refusal for a connector without a complete {@link LeaseRequest}. */
    public static final String TOO_OLD =
            "this connector is too old for the cluster; upgrade it to the release of the nodes, and restart it";

    private ConnectorProtocol() {}

    /**
     * Returns what the error for a message needs, if a program does not confirm it. Returns null for any other stanza, and for a room's
     * message, because the room would take an error for the departure of its occupant.
     */
    public static @Nullable Message returnable(Stanza stanza) {
        if (!(stanza instanceof Message message)
                || message.isError()
                || message.type() == Message.Type.HEADLINE
                || (message.type() == Message.Type.GROUPCHAT && message.to() instanceof FullJid)
                || message.from() == null
                || message.from() instanceof DomainJid) {
            return null;
        }
        return new Message(message.type(), message.to(), message.from(), message.id(), null, Payload.EMPTY);
    }

    /** Returns the content of a component's handshake (XEP-0114 3). */
    public static String handshake(String streamId, String secret) {
        return Digests.sha1Hex(streamId + secret);
    }
}
