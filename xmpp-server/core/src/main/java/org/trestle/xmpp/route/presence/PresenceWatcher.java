package org.trestle.xmpp.route.presence;

import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.PacedOutput;
import org.trestle.xmpp.session.SessionAttribute;

/**
 * Keeps one available session up to date with the presence of its local contacts and its account's other resources. While the client keeps up, it gets each
 * change at once. Otherwise the watcher only remembers how far the client has come, and later makes a pass over its contacts
 * to send what has changed since. Confined to the session's event loop.
 */
final class PresenceWatcher implements PacedOutput.Source {
    /** Whether a pass is unfinished. Sequence numbers differ between nodes, so the session's next node sends everything. */
    static final SessionAttribute<Boolean> BEHIND = SessionAttribute.flag("presence-behind");

    /** What a watcher needs from its node. */
    interface Host {
        long sequence();

        List<BareJid> publishers(BareJid account);

        boolean isSubscriber(BareJid account, BareJid watcher);

        /** Asks for the presence of those sessions of an account that the cache lacks. */
        void requestMissing(BareJid account, ClientSession recipient);

        /** @param isLive whether the client gets the presence as it is being broadcast */
        void send(ClientSession session, PresenceChange change, boolean isLive);
    }

    private final ClientSession session;
    private final PresenceCache cache;
    private final Host host;

    /** The first change that could not be queued for the event loop, or 0. Any thread may set it. */
    final AtomicLong firstDropped = new AtomicLong();

    // Passes have sent or will send the changes in this range of sequence numbers, which excludes its start.
    private long coveredAfter;
    private long coveredUpTo;

    // The current pass sends the presence and the departures that follow these sequence numbers.
    private long availableAfter;
    private long departedAfter;

    private Iterator<BareJid> contacts = Collections.emptyIterator();
    private Map<FullJid, Long> sentEarly = Map.of();
    private volatile boolean behind;
    private boolean needsNextPass;
    private boolean checksForMissing;
    private boolean resetsContacts;
    private boolean hasLostContact;
    private boolean stopped;

    PresenceWatcher(ClientSession session, PresenceCache cache, Host host) {
        this.session = session;
        this.cache = cache;
        this.host = host;
    }

    ClientSession session() {
        return session;
    }

    /** Thread-safe. */
    boolean isBehind() {
        return behind;
    }

    /** Sends the presence and the departures that follow these sequence numbers, and requests what the cache lacks. */
    void start(long presenceAfter, long departuresAfter, long upTo) {
        checksForMissing = true;
        fallBehind(presenceAfter, departuresAfter, upTo);
    }

    /** Reports each contact as unavailable before sending its presence, because the client's departures are not known. */
    void startOver(long upTo) {
        resetsContacts = true;
        start(0, 0, upTo);
    }

    /** From now on, a change may have been queued for a subscription that has ended. */
    void contactRemoved() {
        hasLostContact = true;
    }

    void stop() {
        stopped = true;
    }

    /** Handles a change of a contact's presence. Changes of different contacts may arrive in any order. */
    void changed(PresenceChange change) {
        if (stopped
                || (hasLostContact
                        && change.isAvailable()
                        && !host.isSubscriber(change.jid().bareJid(), account()))) {
            return;
        }
        if (change.sequence() <= coveredAfter) {
            if (cache.isCurrent(change)) {
                host.send(session, change, true);
            }
        } else if (change.sequence() > coveredUpTo
                && !behind
                && session.pacedOutput().isReady()) {
            host.send(session, change, true);
        } else {
            missed(change.sequence());
        }
    }

    /** Arranges for a pass to cover this change and all later ones. */
    void missed(long sequence) {
        if (stopped || sequence <= coveredUpTo) {
            return;
        }
        if (behind) {
            needsNextPass = true;
        } else {
            fallBehind(sequence - 1, sequence - 1, host.sequence());
        }
    }

    private void fallBehind(long presenceAfter, long departuresAfter, long upTo) {
        behind = true;
        coveredAfter = presenceAfter;
        departedAfter = departuresAfter;
        beginPass(presenceAfter, upTo);
        session.pacedOutput().add(this);
        if (behind) {
            session.set(BEHIND, true);
        }
    }

    private void beginPass(long after, long upTo) {
        availableAfter = after;
        coveredUpTo = upTo;
        needsNextPass = false;
        contacts = host.publishers(account()).iterator();
    }

    private BareJid account() {
        return session.address().bareJid();
    }

    @Override
    public boolean sendNext() {
        if (!stopped && contacts.hasNext()) {
            visit(contacts.next());
        } else if (!stopped && needsNextPass) {
            checksForMissing = false;
            departedAfter = Math.max(departedAfter, coveredUpTo);
            beginPass(coveredUpTo, host.sequence());
        } else {
            behind = false;
            checksForMissing = false;
            contacts = Collections.emptyIterator();
            sentEarly = Map.of();
            session.set(BEHIND, false);
        }
        return behind;
    }

    private void visit(BareJid contact) {
        if (resetsContacts && checksForMissing) {
            session.pacedOutput().send(Presence.of(Presence.Type.UNAVAILABLE, contact, session.address()));
            Presence own = session.presence();
            if (own != null && contact.equals(account())) {
                session.pacedOutput().send(own.withTo(session.address()));
            }
            sentEarly = Map.of();
        }
        for (PresenceChange change : cache.of(contact)) {
            if (change.sequence() <= coveredUpTo) {
                sendIfMissed(change);
            }
        }
        if (checksForMissing) {
            host.requestMissing(contact, session);
        }
    }

    private boolean sendIfMissed(PresenceChange change) {
        boolean isMissed = change.sequence() > (change.isAvailable() ? availableAfter : departedAfter)
                && sentEarly.getOrDefault(change.jid(), 0L) != change.sequence()
                && host.isSubscriber(change.jid().bareJid(), account());
        if (isMissed) {
            host.send(session, change, false);
        }
        return isMissed;
    }

    @Override
    public void sendBefore(FullJid sender) {
        PresenceChange change = stopped ? null : cache.of(sender);
        if (change != null && sendIfMissed(change)) {
            sentEarly = sentEarly.isEmpty() ? new HashMap<>() : sentEarly;
            sentEarly.put(sender, change.sequence());
        }
    }

    /** Sends the departures that the client still lacks, because they cannot wait any longer. They are in order. */
    void flushDepartures(List<PresenceChange> departures) {
        if (behind && !stopped) {
            departures.forEach(this::sendIfMissed);
            departedAfter = Math.max(departedAfter, departures.getLast().sequence());
        }
    }
}
