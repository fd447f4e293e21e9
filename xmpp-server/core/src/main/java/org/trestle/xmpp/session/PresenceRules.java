package org.trestle.xmpp.session;

import java.util.List;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;

/** The roster-dependent part of presence handling (RFC 6121 3 and 4). Implementations must not block. */
public interface PresenceRules {

    /**
     * Sends broadcast presence to the subscribers that are not local accounts (RFC 6121 4.2.2, 4.4.2, 4.5.2). Called on the
     * session's event loop after the presence has taken effect and was sent to the account's own resources.
     *
     * @param presence available or unavailable presence from the session's full JID
     * @param initial whether the session was not available before
     */
    void broadcast(UserSession session, Presence presence, boolean initial);

    /** Returns the local accounts that are subscribed to the presence of the account. Thread-safe. */
    List<BareJid> localSubscribers(BareJid account);

    /** Returns the local accounts to whose presence the account is subscribed, according to its own roster. Thread-safe. */
    List<BareJid> localPublishers(BareJid account);

    /**
     * Handles a client's subscription stanza (RFC 6121 3). Runs on the session's event loop.
     *
     * @param sent the stanza, with bare JIDs as both addresses
     */
    void subscription(UserSession session, Presence sent);

    /**
     * Called on the session's event loop after it has migrated here. Its client may have missed changes that were
     * committed during the migration.
     */
    default void migrated(UserSession session) {}

    /** Returns the recent changes of an account's roster that this node has seen. Thread-safe. */
    default List<ContactChange> recentChanges(BareJid account) {
        return List.of();
    }

    /** Sends a migrated session the current state of these contacts. Runs on the session's event loop. */
    default void catchUp(UserSession session, List<ContactChange> changes) {}

    /** Returns the subscribers of the account that are not local accounts. Thread-safe. */
    default List<Jid> otherSubscribers(BareJid account) {
        return List.of();
    }

    /** Returns whether a bare or full JID is subscribed to the presence of the account. Thread-safe. */
    boolean isSubscriber(BareJid account, Jid watcher);

    /** Returns whether the account is subscribed to a contact that is not a local account. Thread-safe. */
    default boolean isSubscribedTo(BareJid account, Jid contact) {
        return false;
    }

    /** Returns whether the bare JID of an address is an item of the account's roster. Thread-safe. */
    boolean isInRoster(BareJid account, Jid contact);

    /** Returns the installed extension, or {@link PresenceExtension#NONE}. Thread-safe. */
    PresenceExtension extension();

    /** Installs the extension while the features are being installed. Only one feature may do so. */
    void extend(PresenceExtension extension);
}
