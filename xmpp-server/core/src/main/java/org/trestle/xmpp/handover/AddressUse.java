package org.trestle.xmpp.handover;

import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;

/**
 * What a stanza in either direction means for the state that a bridge has at one of its addresses.
 *
 * <p>A join is available presence with a resource or a MUC element. A Jingle session lasts until either side refuses or terminates it or the
 * user leaves, and at most 12 hours for a user of another server.
 */
public enum AddressUse {
    /** An answer, an error or a departure, which creates no state. */
    NONE,
    QUERY,
    /** A stanza that can leave state behind, but is no sign of a call. */
    NOTICE,
    /** A request or a message that may belong to a call in a protocol that the cluster does not know. */
    EXCHANGE,
    /** A request that changes the configuration, affiliations or roles of a room. */
    ADMINISTRATION,
    JINGLE_INITIATION,
    JOIN;

    static final String JINGLE = "urn:xmpp:jingle:1";

    private static final Set<String> FAILURES = Set.of(
            "service-unavailable",
            "internal-server-error",
            "resource-constraint",
            "recipient-unavailable",
            "remote-server-not-found",
            "remote-server-timeout",
            "undefined-condition");

    /** Classifies a stanza for the address. */
    public static AddressUse of(Stanza stanza) {
        if (stanza instanceof Iq iq) {
            return iq.type() == Iq.Type.SET ? ofChange(iq) : iq.isRequest() ? QUERY : NONE;
        }
        if (stanza instanceof Presence presence) {
            return switch (presence.type()) {
                case ERROR, UNAVAILABLE -> NONE;
                case PROBE -> QUERY;
                case AVAILABLE -> Muc.isJoin(presence) ? JOIN : NOTICE;
                default -> NOTICE;
            };
        }
        return switch (((Message) stanza).type()) {
            case ERROR -> NONE;
            case GROUPCHAT, HEADLINE -> NOTICE;
            default -> EXCHANGE;
        };
    }

    /** Classifies a stanza from the address. */
    public static AddressUse ofOutput(Stanza stanza) {
        AddressUse use = of(stanza);
        return switch (use) {
            case NONE -> stanza instanceof Iq && !stanza.isError() ? NOTICE : NONE;
            case QUERY, NOTICE, ADMINISTRATION, JOIN -> NOTICE;
            case EXCHANGE, JINGLE_INITIATION -> use;
        };
    }

    private static AddressUse ofChange(Iq request) {
        String namespace = request.content().firstNamespace();
        if (Muc.ADMIN.equals(namespace) || Muc.OWNER.equals(namespace)) {
            return ADMINISTRATION;
        }
        Element jingle = jingleOf(request);
        return jingle != null && "session-initiate".equals(jingle.attribute("action")) ? JINGLE_INITIATION : EXCHANGE;
    }

    static @Nullable Element jingleOf(Stanza stanza) {
        return stanza instanceof Iq iq
                        && iq.type() == Iq.Type.SET
                        && JINGLE.equals(iq.content().firstNamespace())
                ? iq.child("jingle", JINGLE)
                : null;
    }

    /** Returns whether an answer blames the bridge, and not the request or its sender. */
    public static boolean isFailure(Stanza answer) {
        return hasCondition(answer, FAILURES);
    }

    static boolean hasCondition(Stanza answer, Set<String> conditions) {
        return answer.isError()
                && answer.children().stream()
                        .filter(each -> each.name().equals("error"))
                        .flatMap(error -> error.children().stream())
                        .anyMatch(condition -> conditions.contains(condition.name()));
    }

    public boolean beginsCall() {
        return this == JOIN || this == JINGLE_INITIATION;
    }

    public boolean needsPlacement() {
        return beginsCall() || this == EXCHANGE || this == ADMINISTRATION;
    }
}
