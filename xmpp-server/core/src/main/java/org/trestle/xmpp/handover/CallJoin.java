package org.trestle.xmpp.handover;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Base64;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaCodec;
import org.trestle.protocol.xml.Element;

/**
 * A session's presence in one call, in the form in which it would join that call now.
 *
 * @param instance the instance that has last answered the presence, or else the one to which it was first sent
 * @param occupant the address from which the bridge has confirmed the join, or null if it has not
 * @param hasEnded whether the session has been told that it is not in the call
 */
record CallJoin(
        Presence presence, String instance, @Nullable Jid occupant, boolean hasEnded) {
    private static final String MUC = Muc.NAMESPACE;

    /**
     * Prepares a presence for being repeated. An update lacks the MUC element, which makes it a join and has the password (XEP-0045
     * 7.2.1), so it gets that of the earlier presence. The client has the history already.
     */
    static CallJoin of(Presence sent, @Nullable CallJoin earlier, String instance) {
        Element request = sent.child("x", MUC);
        if (request == null && earlier != null && !earlier.hasEnded) {
            request = earlier.presence.child("x", MUC);
        }
        Payload content = request == null
                ? sent.content()
                : Payload.of(Stream.concat(
                                Stream.of(withoutHistory(request)),
                                sent.children().stream().filter(each -> !each.is("x", MUC)))
                        .toArray(Element[]::new));
        Presence join = new Presence(sent.type(), sent.to(), null, null, sent.lang(), content);
        return earlier == null || earlier.hasEnded
                ? new CallJoin(join, instance, null, false)
                : new CallJoin(join, earlier.instance, earlier.occupant, false);
    }

    static Element withoutHistory(Element request) {
        Element.Builder join = Element.of("x", MUC);
        request.children().stream().filter(each -> !each.is("history", MUC)).forEach(join::child);
        return join.child(Element.of("history", MUC).attribute("maxchars", "0").build())
                .build();
    }

    /** Returns a join with the call's current password, which a participant that has joined earlier may not know. */
    static Presence withPassword(Presence join, String password) {
        Element request = join.child("x", MUC);
        if (password.isEmpty() || request == null) {
            return join;
        }
        Element.Builder changed = Element.of("x", MUC).child("password", password);
        request.children().stream().filter(each -> !each.is("password", MUC)).forEach(changed::child);
        Payload content = Payload.of(join.children().stream()
                .map(each -> each.is("x", MUC) ? changed.build() : each)
                .toArray(Element[]::new));
        return new Presence(join.type(), join.to(), join.from(), join.id(), join.lang(), content);
    }

    Jid address() {
        return Objects.requireNonNull(presence.to());
    }

    /** Returns whether presence for an address replaces this one. In a room, that includes a change of the nickname. */
    boolean isReplacedBy(Jid to) {
        return address().equals(to) || (address().bare().equals(to.bare()) && presence.child("x", MUC) != null);
    }

    /** Returns the state after the session has received a presence from an instance. */
    CallJoin after(Presence received, String sender) {
        Jid from = Objects.requireNonNull(received.from());
        if (received.isError() && occupant != null) {
            // Only an update has been refused, such as a new nickname.
            return from.equals(address())
                    ? new CallJoin(presence.withTo(occupant), instance, occupant, hasEnded)
                    : this;
        }
        if (!isSelfPresence(received, from)) {
            return this;
        }
        return switch (received.type()) {
            case AVAILABLE -> new CallJoin(presence, sender, from, false);
            case UNAVAILABLE, ERROR -> new CallJoin(presence, instance, null, true);
            default -> this;
        };
    }

    /** A room may assign another nickname than the requested one, so the status 110 counts too (XEP-0045 7.2.2). */
    private boolean isSelfPresence(Presence received, Jid from) {
        return from.equals(occupant == null ? address() : occupant)
                || (from.bare().equals(address().bare())
                        && Muc.Status.of(received).isSelfPresence());
    }

    /** Returns one line of text. */
    String encode() {
        ByteBuf out = Unpooled.buffer();
        StanzaCodec.text(out, instance);
        StanzaCodec.text(out, Objects.toString(occupant, ""));
        out.writeBoolean(hasEnded);
        StanzaCodec.write(out, presence);
        return Base64.getEncoder().encodeToString(ByteBufUtil.getBytes(out));
    }

    static CallJoin decode(String line) {
        ByteBuf in = Unpooled.wrappedBuffer(Base64.getDecoder().decode(line));
        String instance = StanzaCodec.text(in);
        String occupant = StanzaCodec.text(in);
        boolean hasEnded = in.readBoolean();
        return new CallJoin(
                (Presence) StanzaCodec.read(in), instance, occupant.isEmpty() ? null : Jid.of(occupant), hasEnded);
    }
}
