package org.trestle.feature.mam;

import org.trestle.base.budget.Priority;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.xmpp.component.ComponentNames;
import org.trestle.xmpp.feature.FeatureContext;
import org.trestle.xmpp.feature.FeatureServices;
import org.trestle.xmpp.route.DomainKind;

/**
 * Decides which accounts have an archive, and which conversations it holds. By default these are the conversations with
 * other accounts, users of remote domains, the contacts of gateways and the occupants of rooms. Thread-safe.
 *
 * <p>In preferences, a full JID takes precedence over a bare one, and {@code never} over {@code always}. A gateway's domain stands for all of
 * its contacts. A private message in a room is archived under the occupant's address. Equal copies that a room or a gateway sends to each of a
 * user's devices within 30 s are archived once.
 */
final class ArchivePolicy {
    private final FeatureContext context;
    private final FeatureServices services;
    private final ComponentNames components;
    private final ArchivePreferenceStore preferences;

    ArchivePolicy(FeatureContext context, ArchivePreferenceStore preferences) {
        this.context = context;
        this.services = context.services();
        this.components = services.componentNames();
        this.preferences = preferences;
    }

    /**
     * Returns whether archiving is enabled: every cluster node has an archive store, and the operator has not turned
     * archives off.
     */
    boolean isEnabled() {
        return !preferences.isTurnedOff();
    }

    boolean hasArchive(BareJid account) {
        return isEnabled() && isUser(account);
    }

    /** Returns whether this is a permanent account of a person, as opposed to a guest or a service of Jitsi Meet. */
    private boolean isUser(BareJid account) {
        String name = account.toString();
        return services.accounts().exists(name)
                && services.accounts().status(name).expiry() == null
                && !context.isInfrastructure(account);
    }

    /**
     * Returns whether an archivable message is stored in the archive of its local recipient.
     *
     * @param originator the real sender, which differs from {@code from} if a room has forwarded the message
     */
    boolean recipientArchives(Message message, Jid to, Jid from, Jid originator, Priority sender) {
        if (!(to.bare() instanceof BareJid account) || !services.domains().test(to.domain()) || !isUser(account)) {
            return false;
        }
        if (sender == Priority.ANONYMOUS && services.domains().test(originator.domain())) {
            return false;
        }
        // Do not archive a message to an unbound resource unless it is a chat message. Only chat messages are then
        // redirected to the bare JID (RFC 6121 8.5.3.2.1).
        if (message.type() != Message.Type.CHAT
                && to instanceof FullJid full
                && services.cluster().directory().binding(account.toString(), full.resource()) == null) {
            return false;
        }
        return archives(account, from, sender != Priority.RESERVED || components.isGateway(originator.domain()));
    }

    /**
     * Returns whether an archivable message to {@code to} is stored in the sender's archive.
     *
     * @param toUser true if the caller already knows that the recipient is a user, and not a component or service
     */
    boolean senderArchives(BareJid sender, Jid to, DomainKind kind, boolean toUser) {
        boolean isUser = toUser
                || kind == DomainKind.ANOTHER_SERVER
                || kind == DomainKind.SERVICE
                || (kind == DomainKind.COMPONENT && components.isGateway(to.domain()))
                || (kind == DomainKind.ACCOUNTS && to.bare() instanceof BareJid account && isUser(account));
        return (isUser || kind == DomainKind.COMPONENT)
                && services.accounts().exists(sender.toString())
                && archives(sender, to, isUser);
    }

    private boolean archives(BareJid account, Jid peer, boolean isUser) {
        return preferences
                .of(account)
                .archives(
                        peer,
                        isUser,
                        components::isGateway,
                        () -> context.presence().get().isInRoster(account, peer));
    }
}
