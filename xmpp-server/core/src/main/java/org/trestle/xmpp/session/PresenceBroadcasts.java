package org.trestle.xmpp.session;

import java.util.function.Predicate;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;

/**
 * Exchanges broadcast presence between the accounts of this server (RFC 6121 4.2 to 4.5). The route package implements
 * it. The methods run on the event loop of their session.
 */
public interface PresenceBroadcasts {

    /** Returns whether an address belongs to a component, which need not be connected. */
    boolean isComponent(Jid address);

    /** Sends a session's available or unavailable presence to its local subscribers. */
    void broadcast(ClientSession session, Presence presence);

    /** Sends a session that has become available the presence of its local contacts, now and whenever it changes. */
    void watch(ClientSession session);

    /** Sends a session that has moved here what it may have missed, and repeats what others may have missed of it. */
    void continueAfterMove(ClientSession session);

    /** Makes a session send its presence to a new subscriber that is not a local account, unless that one probes it soon. */
    void expectProbe(ClientSession session, Jid subscriber);

    void onProbeAnswered(ClientSession session, Jid prober);

    /** Ends {@link #watch}. */
    void unwatch(ClientSession session);

    /** Sends an available session the current presence of an account that has become its contact. */
    void contactAdded(ClientSession session, BareJid contact);

    /** Sends an available session unavailable presence for an account that is no longer its contact. */
    void contactRemoved(ClientSession session, BareJid contact);

    /** Shows a session the affected local contacts as unavailable if its account blocks them now, and otherwise as they are. */
    void blockListChanged(ClientSession session, Predicate<Jid> isAffected);
}
