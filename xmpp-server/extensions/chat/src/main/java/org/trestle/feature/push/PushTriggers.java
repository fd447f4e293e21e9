package org.trestle.feature.push;

import java.time.Duration;
import java.util.List;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.session.SessionAvailabilityCodec;
import org.trestle.xmpp.session.SessionPushWakeupHook;
import org.trestle.xmpp.session.UserSession;

/**
 * Decides when a device gets a push notification. If the device has a session, the node that hosts the session sends
 * notifications for the messages that it cannot deliver. If the device has no session, the node that stored the message
 * sends the notification.
 */
final class PushTriggers implements SessionPushWakeupHook {
    static final Duration SLEEP_TIMEOUT = Duration.ofDays(3);

    private final PushRegistrationStore store;
    private final PushPublisher publisher;
    private final ClusterSessionDirectory directory;

    PushTriggers(PushRegistrationStore store, PushPublisher publisher, ClusterSessionDirectory directory) {
        this.store = store;
        this.publisher = publisher;
        this.directory = directory;
    }

    @Override
    public Duration sleepTimeout(UserSession session) {
        return registrations(session).isEmpty() ? Duration.ZERO : SLEEP_TIMEOUT;
    }

    @Override
    public void unread(UserSession session, Stanza stanza) {
        notify(session, stanza, false);
    }

    /**
     * Sends a push notification for an incoming call even though the stanza was written to the inactive client's
     * stream. The connection may be dead without the server knowing it, and a call cannot wait for a timeout.
     */
    @Override
    public void sentWhileInactive(UserSession session, Stanza stanza) {
        notify(session, stanza, true);
    }

    private void notify(UserSession session, Stanza stanza, boolean callsOnly) {
        BareJid account = session.address().bareJid();
        List<PushRegistration> registrations = stanza instanceof Message ? registrations(session) : List.of();
        PushEvent event = registrations.isEmpty() ? null : PushEvent.of(stanza, account);
        if (event != null && (event.call() || !callsOnly)) {
            registrations.forEach(each -> publisher.notify(account, each, event));
        }
    }

    private List<PushRegistration> registrations(UserSession session) {
        return store.of(session.address().bareJid()).stream()
                .filter(each -> each.resource().equals(session.address().resource()))
                .toList();
    }

    /**
     * Sends push notifications for a message that was archived or stored offline. Only those of the account's devices
     * are notified that have no session which currently receives messages.
     */
    void stored(BareJid account, Message message) {
        List<PushRegistration> registrations = store.of(account);
        PushEvent event = registrations.isEmpty() ? null : PushEvent.of(message, account);
        if (event == null) {
            return;
        }
        for (PushRegistration registration : registrations) {
            Binding session = directory.binding(account.toString(), registration.resource());
            if (session == null
                    || !(SessionAvailabilityCodec.isAvailable(session)
                            || SessionAvailabilityCodec.wantsCarbons(session))) {
                publisher.notify(account, registration, event);
            }
        }
    }
}
