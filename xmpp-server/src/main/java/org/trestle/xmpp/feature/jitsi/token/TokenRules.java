package org.trestle.xmpp.feature.jitsi.token;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.feature.muc.Rooms;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.RoomRules;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * Applies tokens to the meetings, lobbies and breakout rooms of one installation.
 *
 * @param installation the domain that users log in to
 * @param helpers accepts the focus, the bridges and the recorders, which need no token
 * @param meetings returns the meeting that a room belongs to, or null if it belongs to none
 */
public record TokenRules(
        String installation,
        Predicate<Jid> helpers,
        Function<BareJid, @Nullable Meeting> meetings,
        TokenAccess access,
        Rooms rooms)
        implements RoomRules {
    /**
     * A meeting as a token names it.
     *
     * @param subject the value that the claim {@code sub} must have: the tenant, or the domain if there is no tenant
     */
    public record Meeting(BareJid room, String subject) {}

    @Override
    public @Nullable StanzaError naming(BareJid room, String nick, Jid who) {
        if (helpers.test(who)) {
            return null;
        }
        if (!access.admits(installation, who)) {
            return TokenAccess.TOKEN_REQUIRED;
        }
        Claims claims = access.claims(installation, who);
        return claims == null ? null : objection(claims, room);
    }

    private @Nullable StanzaError objection(Claims claims, BareJid room) {
        Meeting meeting = meetings.apply(room);
        TokenTerms terms = access.terms(installation);
        if (meeting != null && terms != null && terms.tenants() && !claims.isOf(meeting.subject())) {
            return StanzaError.of(Condition.NOT_ALLOWED, "your token is for the meetings of another tenant");
        }
        return meeting != null && claims.isFor(meeting.room().local())
                ? null
                : StanzaError.of(Condition.NOT_ALLOWED, "your token is for another meeting");
    }

    private @Nullable Claims claimsFor(BareJid room, Jid who) {
        Claims claims = access.claims(installation, who);
        return claims != null && objection(claims, room) == null ? claims : null;
    }

    @Override
    public @Nullable Affiliation affiliation(BareJid room, Jid who) {
        Claims claims = claimsFor(room, who);
        return claims != null && claims.isModerator() ? Affiliation.OWNER : null;
    }

    /** Adds the identity and the permissions from the token; the sender's own have already been removed. */
    @Override
    public byte[] presence(BareJid room, Jid who, byte[] said) {
        Claims claims = claimsFor(room, who);
        List<@Nullable Element> added = new ArrayList<>();
        if (claims != null) {
            added.add(claims.identity());
            added.add(claims.permissions());
        } else if (who.domain().equals(installation) && access.terms(installation) != null) {
            // Without its permissions a moderator could do everything, so an occupant keeps them if the claims are
            // lost.
            for (Occupant occupant : rooms.in(room)) {
                if (occupant.jid().equals(who)) {
                    Payload before = Payload.of(occupant.presence());
                    added.add(before.child("identity", Namespaces.CLIENT));
                    added.add(before.child(Claims.PERMISSIONS, Claims.JITSI));
                }
            }
        }
        return Payload.of(said)
                .with(added.stream().filter(Objects::nonNull).toArray(Element[]::new))
                .bytes();
    }
}
