package org.trestle.protocol.stanza;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.XmlOutputBuffer;

/** Serializes a stanza by writing a new start tag and copying the payload unchanged. */
final class StanzaWriter {
    private static final byte[] DECLARATION = ascii(" xmlns='" + Namespaces.CLIENT + "'");
    private static final byte[] TO = ascii(" to=");
    private static final byte[] FROM = ascii(" from=");
    private static final byte[] ID = ascii(" id=");
    private static final byte[] TYPE = ascii(" type=");
    private static final byte[] LANG = ascii(" xml:lang=");
    private static final byte[] EMPTY = ascii("/>");
    private static final byte[] OPEN = ascii(">");
    private static final int USUAL_TAGS = 96;
    private static final Tags MESSAGE = new Tags("message");
    private static final Tags PRESENCE = new Tags("presence");
    private static final Tags IQ = new Tags("iq");

    private record Tags(byte[] start, byte[] end) {
        Tags(String name) {
            this(ascii("<" + name), ascii("</" + name + ">"));
        }
    }

    private StanzaWriter() {}

    static void write(Stanza stanza, ByteBuf out, boolean standalone) {
        Tags tags = stanza instanceof Message ? MESSAGE : stanza instanceof Presence ? PRESENCE : IQ;
        XmlOutputBuffer xml = XmlOutputBuffer.begin();
        xml.raw(out, tags.start);
        if (standalone) {
            xml.raw(out, DECLARATION);
        }
        SerializedMessage written = stanza.content().written();
        if (written != null && written.matches(stanza)) {
            xml.raw(out, written.prefix());
            address(xml, out, TO, stanza.to());
            xml.raw(out, written.suffix());
        } else {
            address(xml, out, FROM, stanza.from());
            address(xml, out, TO, stanza.to());
            writeSuffix(xml, out, stanza, tags);
        }
        xml.flush(out);
    }

    static SerializedMessage written(Message message) {
        ByteBuf out = Unpooled.buffer(USUAL_TAGS + message.payload().length);
        XmlOutputBuffer xml = XmlOutputBuffer.begin();
        address(xml, out, FROM, message.from());
        xml.flush(out);
        byte[] before = ByteBufUtil.getBytes(out);
        writeSuffix(xml, out.clear(), message, MESSAGE);
        xml.flush(out);
        return new SerializedMessage(message, before, ByteBufUtil.getBytes(out));
    }

    /** Writes everything that follows the recipient's address. */
    private static void writeSuffix(XmlOutputBuffer xml, ByteBuf out, Stanza stanza, Tags tags) {
        byte[] payload = stanza.payload();
        attribute(xml, out, ID, id(stanza));
        attribute(xml, out, TYPE, stanza.typeText());
        attribute(xml, out, LANG, stanza.lang());
        if (payload.length == 0) {
            xml.raw(out, EMPTY);
        } else {
            xml.raw(out, OPEN);
            xml.raw(out, payload);
            xml.raw(out, tags.end);
        }
    }

    static Element element(Stanza stanza) {
        Element.Builder element = Element.of(stanza.name(), Namespaces.CLIENT)
                .attribute("from", text(stanza.from()))
                .attribute("to", text(stanza.to()))
                .attribute("id", id(stanza))
                .attribute("type", stanza.typeText());
        String lang = stanza.lang();
        if (lang != null) {
            element.attribute(new Attribute(Namespaces.XML, "lang", lang));
        }
        for (Element child : stanza.children()) {
            element.child(child);
        }
        return element.build();
    }

    /**
     * Returns the ID to write. An error has the ID of its request, so it has none if the request had none (RFC 6120
     * 8.1.3).
     */
    private static @Nullable String id(Stanza stanza) {
        String id = stanza.id();
        return id == null || id.isEmpty() ? null : id;
    }

    /**
     * Writes an address attribute. The encoding of a full JID is cached, because the addresses of sessions and
     * occupants are written repeatedly.
     */
    private static void address(XmlOutputBuffer xml, ByteBuf out, byte[] name, @Nullable Jid jid) {
        if (jid instanceof FullJid full) {
            xml.raw(out, name);
            xml.raw(out, full.encoded(XmlOutputBuffer::quoted));
        } else {
            attribute(xml, out, name, text(jid));
        }
    }

    private static void attribute(XmlOutputBuffer xml, ByteBuf out, byte[] name, @Nullable String value) {
        if (value != null) {
            xml.raw(out, name);
            xml.quoted(out, value);
        }
    }

    private static @Nullable String text(@Nullable Object value) {
        return value == null ? null : value.toString();
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
