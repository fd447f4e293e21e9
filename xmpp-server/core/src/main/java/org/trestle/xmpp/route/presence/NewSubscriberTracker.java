package org.trestle.xmpp.route.presence;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.base.time.Timers;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.session.ClientSession;

/**
 * The components and remote users that have just become subscribers, and lack the presence of a local session. The node that routes an approval
 * probes the sessions afterwards. It may fail first, so a session that is not probed sends its presence by itself. Thread-safe.
 */
final class NewSubscriberTracker {
    /** The presence should not overtake an approval that waits for a failover. */
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

    private record Subscription(String session, Jid subscriber) {}

    private final Endpoints endpoints;
    private final Timers timers;
    private final Map<Subscription, Long> deadlines = new ConcurrentHashMap<>();

    NewSubscriberTracker(Endpoints endpoints, Timers timers) {
        this.endpoints = endpoints;
        this.timers = timers;
    }

    void add(ClientSession session, Jid subscriber) {
        deadlines.put(new Subscription(session.id(), subscriber), timers.nanos() + PROBE_TIMEOUT.toNanos());
    }

    void remove(ClientSession session, Jid subscriber) {
        deadlines.remove(new Subscription(session.id(), subscriber));
    }

    /** Called about once a second while this node serves. */
    void tick() {
        deadlines.forEach((each, deadline) -> {
            if (timers.nanos() - deadline >= 0
                    && deadlines.remove(each, deadline)
                    && endpoints.get(each.session) instanceof ClientSession session
                    && !session.isSuperseded()) {
                session.runLater(() -> session.handleProbe(
                        Presence.of(Presence.Type.PROBE, each.subscriber, session.address()), null));
            }
        });
    }
}
