package org.trestle.xmpp.feature.jitsi.token;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.feature.muc.Affiliation;
import org.trestle.xmpp.feature.muc.RoomRules;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.stanza.Payload;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stanza.StanzaError.Condition;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * What the tokens of people mean in meetings. Whoever comes in is looked at on the node of his session, which has his token.
 *
 * @param tenants whose the meetings of a domain are
 */
public record TokenRules(Tables tables, Directory directory, Endpoints endpoints, UnaryOperator<String> tenants)
        implements RoomRules {

    private @Nullable Claims of(Jid who) {
        Binding binding =
                who instanceof FullJid full ? directory.binding(full.bareJid().toString(), full.resource()) : null;
        return binding != null && endpoints.get(binding.session()) instanceof ClientSession session
                ? Claims.of(session.query().token())
                : null;
    }

    @Override
    public @Nullable StanzaError naming(BareJid room, String nick, Jid who) {
        Claims claims = of(who);
        if (claims == null) {
            return null;
        }
        TokenTerms terms = TokenTerms.of(tables, who.domain());
        if (terms != null && terms.tenants() && !claims.isOf(tenants.apply(room.domain()))) {
            return StanzaError.of(Condition.NOT_ALLOWED, "your token is for the meetings of somebody else");
        }
        return claims.isFor(room.local())
                ? null
                : StanzaError.of(Condition.NOT_ALLOWED, "your token is for another meeting");
    }

    @Override
    public @Nullable Affiliation affiliation(BareJid room, Jid who) {
        Claims claims = of(who);
        return claims != null && claims.isModerator() ? Affiliation.OWNER : null;
    }

    /** Nobody says himself who he is, or what he may do. */
    @Override
    public byte[] presence(Jid who, byte[] said) {
        Claims claims = of(who);
        Element identity = claims == null ? null : claims.identity();
        Element permissions = claims == null ? null : claims.permissions();
        Payload payload = Payload.of(said);
        if (identity == null
                && permissions == null
                && !payload.mentions("identity")
                && !payload.mentions(Claims.PERMISSIONS)) {
            return said;
        }
        List<Element> content = new ArrayList<>(payload.elements());
        content.removeIf(
                each -> each.is("identity", Namespaces.CLIENT) || each.name().equals(Claims.PERMISSIONS));
        if (identity != null) {
            content.add(identity);
        }
        if (permissions != null) {
            content.add(permissions);
        }
        return Payload.of(content.toArray(Element[]::new)).bytes();
    }
}
