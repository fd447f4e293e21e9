package org.trestle.feature.muc.model;

import org.jspecify.annotations.Nullable;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;

/** Signals that a room refuses a request. It carries the stanza error for the sender. */
public final class RoomException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient StanzaError error;

    public RoomException(Condition condition, String text) {
        this(StanzaError.of(condition, text));
    }

    public RoomException(StanzaError error) {
        super(error.text(), null, false, false);
        this.error = error;
    }

    public StanzaError error() {
        return error;
    }

    /** Returns the error reply. Clients recognize a failed join by the {@code x} element (XEP-0045 7.2). */
    public @Nullable Stanza errorReply(Stanza to) {
        if (to instanceof Presence presence && presence.type() == Presence.Type.AVAILABLE) {
            Payload content = Payload.of(Element.of("x", MucElements.NAMESPACE).build(), error.element());
            return new Presence(Presence.Type.ERROR, to.from(), to.to(), to.id(), null, content);
        }
        return error.error(to);
    }

    /** Throws a {@code RoomException} with this condition and text if {@code refused} is true. */
    public static void when(boolean refused, Condition condition, String text) throws RoomException {
        if (refused) {
            throw new RoomException(condition, text);
        }
    }

    /** Throws if the error is not null. */
    public static void ifPresent(@Nullable StanzaError reason) throws RoomException {
        if (reason != null) {
            throw new RoomException(reason);
        }
    }

    public static <T> T ifNull(@Nullable T value, Condition condition, String text) throws RoomException {
        if (value == null) {
            throw new RoomException(condition, text);
        }
        return value;
    }
}
