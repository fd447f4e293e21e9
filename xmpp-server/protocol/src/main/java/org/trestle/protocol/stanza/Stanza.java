package org.trestle.protocol.stanza;

import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;

/**
 * An immutable message, presence or IQ (RFC 6120 8). It inherits the default namespace of its stream
 * ({@code jabber:client} or {@code jabber:component:accept}), so it can be forwarded between streams unchanged.
 */
public sealed interface Stanza permits Message, Presence, Iq {

    /** Returns {@code message}, {@code presence} or {@code iq}. */
    String name();

    /** Returns the value of the {@code type} attribute, or null if the attribute is omitted. */
    @Nullable
    String typeText();

    @Nullable
    Jid to();

    @Nullable
    Jid from();

    @Nullable
    String id();

    /** Returns the value of {@code xml:lang}, or null. */
    @Nullable
    String lang();

    /** Returns the content between the stanza's tags. */
    Payload content();

    /** Returns a copy with a different sender. */
    Stanza withFrom(@Nullable Jid from);

    /** Returns a copy with a different recipient. */
    Stanza withTo(@Nullable Jid to);

    /** Whether this is an error stanza, which must never be answered with another (RFC 6120 8.3.1). */
    boolean isError();

    /** Returns the content exactly as it is on the wire. The array is shared and must not be modified. */
    default byte[] payload() {
        return content().bytes();
    }

    /** Returns an estimate of the heap that this stanza takes in a queue, in bytes. The value never changes. */
    default int footprint() {
        return StanzaHeapSizeEstimator.of(this);
    }

    /** Returns the child elements, parsing them on demand. */
    default List<Element> children() {
        return content().elements();
    }

    /** Returns the first child element with this name and namespace, or null. */
    default @Nullable Element child(String name, String namespace) {
        return content().child(name, namespace);
    }

    /** Returns the whole stanza as a tree in {@code jabber:client}. */
    default Element element() {
        return StanzaWriter.element(this);
    }

    /** Appends the stanza as XML without a namespace declaration, for a stream whose header declares it. */
    default void encode(ByteBuf out) {
        StanzaWriter.write(this, out, false);
    }

    /** Appends the stanza as a separate XML document in {@code jabber:client}. */
    default void encodeStandalone(ByteBuf out) {
        StanzaWriter.write(this, out, true);
    }
}
