package org.trestle.feature.jitsi.token;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.Rooms;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;

/**
 * Applies tokens to the meetings, lobbies and breakout rooms of one installation.
 *
 * <p>The claims {@code moderator} and {@code affiliation} always apply, because the issuer decides what it signs. The
 * claim {@code sub} counts only with tenants, so that tokens which work with Jitsi's images keep working. After a
 * resumption with a new token, its permissions apply at once, its identity with the next presence, and {@code
 * moderator} with the next join.
 *
 * @param installation the domain that users log in to
 * @param serviceAccounts accepts the focus, the bridges and the recorders, which need no token
 * @param meetings returns the meeting that a room belongs to, or null if it belongs to none
 */
public record TokenRoomRules(
        String installation,
        Predicate<Jid> serviceAccounts,
        Function<BareJid, @Nullable Meeting> meetings,
        TokenAccessPolicy access,
        Rooms rooms)
        implements RoomRules {
    /**
     * A meeting room, and the {@code sub} claim that a token needs in order to be valid for that meeting.
     *
     * @param subject the required {@code sub} claim: the meeting's tenant, or the installation's domain if there is no
     *     tenant
     */
    public record Meeting(BareJid room, String subject) {}

    @Override
    public @Nullable StanzaError checkNickname(BareJid room, String nick, Jid user) {
        if (serviceAccounts.test(user)) {
            return null;
        }
        if (!access.admits(installation, user)) {
            return TokenAccessPolicy.TOKEN_REQUIRED;
        }
        TokenClaims claims = access.claims(installation, user);
        return claims == null ? null : check(claims, room);
    }

    private @Nullable StanzaError check(TokenClaims claims, BareJid room) {
        Meeting meeting = meetings.apply(room);
        TokenSettings terms = access.terms(installation);
        if (meeting != null && terms != null && terms.tenants() && !claims.allowsTenant(meeting.subject())) {
            return StanzaError.of(Condition.NOT_ALLOWED, "your token is for the meetings of another tenant");
        }
        return meeting != null && claims.allowsRoom(meeting.room().local())
                ? null
                : StanzaError.of(
                        Condition.NOT_ALLOWED,
                        claims.hasUnsupportedPattern()
                                ? "the room pattern of your token is not supported; it may have " + RoomPattern.SYNTAX
                                : "your token is for another meeting");
    }

    private @Nullable TokenClaims claimsFor(BareJid room, Jid user) {
        TokenClaims claims = access.claims(installation, user);
        return claims != null && check(claims, room) == null ? claims : null;
    }

    @Override
    public @Nullable Affiliation affiliationOnceAdmitted(BareJid room, Jid user) {
        TokenClaims claims = claimsFor(room, user);
        return claims != null && claims.isModerator() ? Affiliation.OWNER : null;
    }

    /**
     * Adds the identity and permissions elements from the token to a presence. Any such elements that the client sent
     * have already been removed.
     */
    @Override
    public byte[] presence(BareJid room, Jid user, byte[] content) {
        TokenClaims claims = claimsFor(room, user);
        List<@Nullable Element> added = new ArrayList<>();
        if (claims != null) {
            added.add(claims.identity());
            added.add(claims.permissions());
        } else if (user.domain().equals(installation) && access.terms(installation) != null) {
            // The token's claims are not available, so copy the identity and permissions elements from the occupant's
            // previous presence. Omitting them is unsafe, because a moderator without a permissions element has all
            // permissions.
            for (Occupant occupant : rooms.occupants(room)) {
                if (occupant.jid().equals(user)) {
                    Payload before = Payload.of(occupant.presence());
                    added.add(before.child("identity", Namespaces.CLIENT));
                    added.add(before.child(TokenClaims.PERMISSIONS, TokenClaims.JITSI));
                }
            }
            if (added.isEmpty() && access.claims(installation, user) != null) {
                // An owner who has left can still promote others. Its token for another meeting permits nothing here.
                added.add(Element.of(TokenClaims.PERMISSIONS, TokenClaims.JITSI).build());
            }
        }
        return Payload.of(content)
                .with(added.stream().filter(Objects::nonNull).toArray(Element[]::new))
                .bytes();
    }
}
