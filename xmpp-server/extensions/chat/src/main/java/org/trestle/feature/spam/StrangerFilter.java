package org.trestle.feature.spam;

import io.micrometer.core.instrument.Counter;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.cluster.api.Tables;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.route.RouteHooks;
import org.trestle.xmpp.session.UserSession;

/**
 * Applies the {@link StrangerPolicy}. A stranger is a user who is not in the recipient's roster, and to whom the recipient
 * has not written. The stranger gets an error that says what to do, so that no message disappears unnoticed.
 *
 * <p>Only what a client shows as a message or an invitation is refused. Contact requests, call signaling, receipts and
 * notifications pass, and so does everything from the server's own services and components. Thread-safe.
 *
 * <p>A room on another server can forward an invitation only if it names one of the user's contacts as the inviter, and is in a subdomain of
 * that contact's domain. The refusal is the same for an address without an account, and for a blocked sender.
 */
final class StrangerFilter implements RouteHooks.Filter {
    static final String REFUSED_METER = "xmpp.spam.strangers-refused";

    private static final String MUC_USER = "http://jabber.org/protocol/muc#user";

    /** The namespaces of encrypted text, formatted text, links to files and direct invitations. */
    private static final Set<String> VISIBLE_NAMESPACES = Set.of(
            "urn:xmpp:eme:0",
            "eu.siacs.conversations.axolotl",
            "urn:xmpp:omemo:2",
            "urn:xmpp:openpgp:0",
            "jabber:x:encrypted",
            "http://jabber.org/protocol/xhtml-im",
            "jabber:x:oob",
            "urn:xmpp:sfs:0",
            "jabber:x:conference");

    private static final RouteHooks.Refusal REFUSAL = new RouteHooks.Refusal(new StanzaError(
            StanzaError.Type.CANCEL,
            StanzaError.Condition.POLICY_VIOLATION,
            "this user accepts messages only from contacts; send a contact request, and write again when it is accepted",
            null));

    private final FeatureContext context;
    private final FeatureServices services;
    private final CorrespondentStore correspondents;
    private final Counter refused;

    /** Keeps the first read of the setting from overwriting a concurrent change. */
    private final Object policyUpdate = new Object();

    /** A copy of the setting, because the filter sees every stanza. */
    private volatile StrangerPolicy policy = StrangerPolicy.EVERYONE;

    StrangerFilter(FeatureContext context) {
        this.context = context;
        this.services = context.services();
        this.correspondents = new CorrespondentStore(
                services.cluster().tables(),
                services.accounts(),
                new BackgroundTaskHealth("correspondents", services.registry()));
        this.refused = services.registry().counter(REFUSED_METER);
    }

    void install() {
        Tables tables = services.cluster().tables();
        context.untilClosed(tables.watch(ClusterWideSetting.TABLE, (before, after) -> readPolicy(tables)));
        readPolicy(tables);
        context.route().admissionFilter(this);
        context.route().originatorFilter(this::filterInvitation);
    }

    private void readPolicy(Tables tables) {
        synchronized (policyUpdate) {
            policy = StrangerPolicy.current(tables);
        }
    }

    /** A stanza without a source is the server's own, or was accepted earlier, such as an offline message. */
    @Override
    public RouteHooks.@Nullable Refusal filter(Stanza stanza, @Nullable StanzaSource source) {
        if (policy == StrangerPolicy.EVERYONE || source == null) {
            return null;
        }
        Jid from = stanza.from();
        Jid to = stanza.to();
        if (from == null || to == null) {
            return null;
        }
        boolean visible = stanza instanceof Message message && isVisible(message);
        if (visible && !isRoomMessage(stanza) && isRefused(from, to) && !isInvitationFromContact(stanza, to)) {
            refused.increment();
            return REFUSAL;
        }
        // Directed presence joins a room on another server, whose occupants may then send private messages.
        boolean opensConversation =
                visible || (stanza instanceof Presence presence && presence.type() == Presence.Type.AVAILABLE);
        if (opensConversation
                && source instanceof UserSession
                && from.bare() instanceof BareJid account
                && needsConsent(to, account)
                && !isContact(account, to)) {
            correspondents.add(account, to);
        }
        return null;
    }

    /** A room of this server may hide the inviter from the invitee, so only the room can say who has sent an invitation. */
    private RouteHooks.@Nullable Refusal filterInvitation(Jid inviter, Stanza stanza) {
        Jid to = stanza.to();
        if (policy == StrangerPolicy.EVERYONE || to == null || invitation(stanza) == null || !isRefused(inviter, to)) {
            return null;
        }
        refused.increment();
        return REFUSAL;
    }

    private static boolean isVisible(Message message) {
        return !message.isError()
                && (invitation(message) != null || message.children().stream().anyMatch(StrangerFilter::isVisible));
    }

    private static boolean isVisible(Element child) {
        return child.is("body", Namespaces.CLIENT)
                || child.is("subject", Namespaces.CLIENT)
                || VISIBLE_NAMESPACES.contains(child.namespace());
    }

    /** Such a message is never stored, and clients show it only for rooms that they have joined. */
    private static boolean isRoomMessage(Stanza stanza) {
        return stanza instanceof Message message
                && message.type() == Message.Type.GROUPCHAT
                && message.to() instanceof FullJid;
    }

    private static @Nullable Element invitation(Stanza stanza) {
        Element x = stanza instanceof Message ? stanza.child("x", MUC_USER) : null;
        return x == null ? null : x.child("invite", MUC_USER);
    }

    /** Returns whether a room of another server forwards the invitation of a user whom the recipient knows. */
    private boolean isInvitationFromContact(Stanza stanza, Jid to) {
        Element invite = invitation(stanza);
        String name = invite == null ? null : invite.attribute("from");
        Jid inviter = name == null ? null : Jid.parse(name);
        // Anybody can name an inviter, and would learn from the answer whether the recipient knows that user. The claim
        // therefore counts only from a room below the inviter's own domain, whose server could send as the inviter
        // anyway.
        return inviter != null
                && stanza.from() instanceof BareJid room
                && room.domain().endsWith("." + inviter.domain())
                && to.bare() instanceof BareJid account
                && !inviter.bare().equals(account)
                && isKnown(account, inviter);
    }

    private boolean isRefused(Jid sender, Jid recipient) {
        return recipient.bare() instanceof BareJid account
                && needsConsent(sender, account)
                && !isKnown(account, sender);
    }

    /** Returns whether the policy applies between this sender and this recipient. */
    private boolean needsConsent(Jid sender, BareJid recipient) {
        if (!services.domains().test(recipient.domain()) || sender.bare().equals(recipient)) {
            return false;
        }
        boolean restricted;
        if (!services.domains().test(sender.domain())) {
            restricted = services.delivery().remoteDomains().isRemote(sender.domain());
        } else if (sender.bare() instanceof BareJid user && !context.isInfrastructure(user)) {
            restricted = services.accounts().isTemporary(user.toString())
                    || (policy == StrangerPolicy.NOBODY && !services.accounts().isAdmin(user.toString()));
        } else {
            restricted = false;
        }
        // Guests, anonymous users and the programs of Jitsi Meet have no contacts. An address without an account gets
        // the same refusal as an account, so that the refusal does not reveal which accounts exist.
        return restricted
                && !services.accounts().isTemporary(recipient.toString())
                && !context.isInfrastructure(recipient);
    }

    private boolean isKnown(BareJid account, Jid sender) {
        return isContact(account, sender) || correspondents.contains(account, sender);
    }

    /** A domain in the roster is a gateway, whose addresses all count as contacts. */
    private boolean isContact(BareJid account, Jid peer) {
        return context.presence().get().isInRoster(account, peer)
                || (!services.domains().test(peer.domain())
                        && context.presence().get().isInRoster(account, DomainJid.of(peer.domain())));
    }
}
