package org.trestle.feature.roster;

import java.util.Collections;
import java.util.Iterator;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.session.PacedOutput;
import org.trestle.xmpp.session.UserSession;

/**
 * Brings one client from an earlier state of its shared contacts to the current one, with roster pushes and the presence of
 * the contacts that it gains or loses. Confined to the session's event loop.
 */
final class SharedContactPusher implements PacedOutput.Source {
    private final UserSession session;
    private final RosterStore rosters;
    private final RosterNotifier notifier;

    /** Whether {@link #known} is what the client really has. Otherwise it may keep contacts that have been removed. */
    private final boolean isExact;

    private SharedContacts known;
    private SharedContacts target;
    private SharedContacts latest;
    private Iterator<BareJid> changed = Collections.emptyIterator();
    private int pushes;

    SharedContactPusher(
            UserSession session,
            RosterStore rosters,
            RosterNotifier notifier,
            SharedContacts known,
            SharedContacts latest,
            boolean isExact) {
        this.session = session;
        this.rosters = rosters;
        this.notifier = notifier;
        this.isExact = isExact;
        this.known = known;
        this.target = known;
        this.latest = latest;
    }

    /** Continues to a later state after the present one. */
    void continueTo(SharedContacts later) {
        latest = later;
    }

    @Override
    public boolean sendNext() {
        if (!changed.hasNext()) {
            known = target;
            target = latest;
            changed = target.changedSince(known).iterator();
        }
        BareJid contact = changed.hasNext() ? changed.next() : null;
        boolean isLast = !changed.hasNext() && target.equals(latest);
        if (RosterVersions.isInterested(session)) {
            RosterVersions.setShared(session, isLast && isExact ? target.version() : RosterVersions.UNKNOWN_SHARED);
        }
        if (contact != null) {
            send(contact);
        }
        return !isLast;
    }

    private void send(BareJid contact) {
        Contact stored = rosters.of(target.account()).roster().contact(contact);
        Contact before = known.applyTo(stored);
        Contact after = target.applyTo(stored);
        if (RosterVersions.isInterested(session)) {
            String id = "push" + target.version() + "-" + ++pushes;
            session.pacedOutput().send(notifier.push(session, id, RosterVersions.ofClient(session), after.item()));
        }
        if (known.contains(contact) == target.contains(contact)) {
            return;
        }
        // The stored item may be newer than the groups, so it does not tell whether the client has the presence.
        if (after.state().to()) {
            session.presenceState().contactAdded(contact);
        } else {
            session.presenceState().contactRemoved(contact);
        }
        if (!before.state().to()) {
            notifier.subscribed(session, contact);
        }
        RosterNotifier.sendRequest(session, after);
    }
}
