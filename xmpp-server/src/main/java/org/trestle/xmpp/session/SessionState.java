package org.trestle.xmpp.session;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Presence;
import org.trestle.xmpp.stanza.StanzaBytes;

/**
 * The part of a session's replicated state that rarely changes.
 *
 * @param seconds the resumption timeout
 * @param uncounted the number of inbound stanzas handled before stream management was enabled (XEP-0198 4)
 * @param roster the roster version that the client has; negative if it has not requested its roster
 * @param greeted whether the message of the day was sent
 * @param marks the flags that features have set on the session
 * @param presence the last broadcast presence; null while the session is not available
 * @param directed the recipients of directed presence
 */
record SessionState(
        long seconds,
        int uncounted,
        long roster,
        boolean greeted,
        Set<String> marks,
        @Nullable Presence presence,
        Set<Jid> directed) {

    byte[] encode() {
        ByteBuf out = Unpooled.buffer(64);
        StanzaBytes.number(out, seconds);
        out.writeInt(uncounted);
        out.writeLong(roster);
        out.writeBoolean(greeted);
        StanzaBytes.number(out, marks.size());
        marks.forEach(mark -> StanzaBytes.text(out, mark));
        StanzaBytes.number(out, directed.size());
        directed.forEach(jid -> StanzaBytes.text(out, jid.toString()));
        if (presence != null) {
            StanzaBytes.write(out, presence);
        }
        return ByteBufUtil.getBytes(out);
    }

    static SessionState decode(byte[] bytes) {
        ByteBuf in = Unpooled.wrappedBuffer(bytes);
        long seconds = StanzaBytes.number(in);
        int uncounted = in.readInt();
        long roster = in.readLong();
        boolean greeted = in.readBoolean();
        Set<String> marks = new LinkedHashSet<>();
        for (long count = StanzaBytes.number(in); count > 0; count--) {
            marks.add(StanzaBytes.text(in));
        }
        Set<Jid> directed = new LinkedHashSet<>();
        for (long count = StanzaBytes.number(in); count > 0; count--) {
            directed.add(Jid.of(StanzaBytes.text(in)));
        }
        Presence presence = in.isReadable() && StanzaBytes.read(in) instanceof Presence said ? said : null;
        return new SessionState(seconds, uncounted, roster, greeted, marks, presence, directed);
    }
}
