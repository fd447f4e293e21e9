package org.trestle.xmpp.replication;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.xmpp.session.SessionAttributes;

/**
 * The part of a session's replicated state that rarely changes.
 *
 * @param resumptionSeconds the resumption timeout
 * @param uncounted the number of inbound stanzas handled before stream management was enabled (XEP-0198 4)
 * @param rosterVersion the roster version that the client has; negative if it has not requested its roster
 * @param motdSent whether the message of the day was sent
 * @param attributes the encoded entries of all other session attributes
 * @param presence the last broadcast presence; null while the session is not available
 * @param directed the recipients of directed presence
 */
record SessionState(
        long resumptionSeconds,
        int uncounted,
        long rosterVersion,
        boolean motdSent,
        Set<String> attributes,
        @Nullable Presence presence,
        Set<Jid> directed) {

    /** @param texts the new text of each attribute, which is empty if the attribute is removed */
    SessionState withAttributes(Map<String, String> texts) {
        SessionAttributes changed = new SessionAttributes();
        texts.forEach((name, text) -> changed.putText(name, text.isEmpty() ? null : text));
        Set<String> entries = new LinkedHashSet<>(attributes);
        entries.removeIf(entry -> texts.containsKey(SessionAttributes.nameOf(entry)));
        entries.addAll(changed.entriesExcept());
        return new SessionState(resumptionSeconds, uncounted, rosterVersion, motdSent, entries, presence, directed);
    }

    byte[] encode() {
        ByteBuf out = Unpooled.buffer(64);
        StanzaCodec.number(out, resumptionSeconds);
        out.writeInt(uncounted);
        out.writeLong(rosterVersion);
        out.writeBoolean(motdSent);
        StanzaCodec.number(out, attributes.size());
        attributes.forEach(entry -> StanzaCodec.text(out, entry));
        StanzaCodec.number(out, directed.size());
        directed.forEach(jid -> StanzaCodec.text(out, jid.toString()));
        if (presence != null) {
            StanzaCodec.write(out, presence);
        }
        return ByteBufUtil.getBytes(out);
    }

    static SessionState decode(byte[] bytes) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        long resumptionSeconds = StanzaCodec.number(in);
        int uncounted = in.readInt();
        long rosterVersion = in.readLong();
        boolean motdSent = in.readBoolean();
        Set<String> attributes = new LinkedHashSet<>();
        for (long count = StanzaCodec.number(in); count > 0; count--) {
            attributes.add(StanzaCodec.text(in));
        }
        Set<Jid> directed = new LinkedHashSet<>();
        for (long count = StanzaCodec.number(in); count > 0; count--) {
            directed.add(Jid.of(StanzaCodec.text(in)));
        }
        Presence presence = in.isReadable() && StanzaCodec.read(in) instanceof Presence decoded ? decoded : null;
        return new SessionState(resumptionSeconds, uncounted, rosterVersion, motdSent, attributes, presence, directed);
    }
}
