package org.trestle.xmpp.route.presence;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.FederationGateway;
import org.trestle.xmpp.endpoint.StanzaRouter;
import org.trestle.xmpp.route.delivery.RouterDependencies;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.SessionAvailabilityCodec;

/**
 * Brings another server up to date after its link has lost the queue, and with it the record of who has whose presence. The recipients follow from
 * the rosters and the sessions' directed presence. Each node repeats the presence of its own sessions, and all departures that it has cached. The caller serializes all calls.
 */
final class RemotePresenceRepeater {
    /** Within this time, each session of a failed node has continued on another one, or has ended. */
    private static final int FAILOVER_TICKS = 60;

    private final RouterDependencies dependencies;
    private final PresenceCache cache;
    private final PresenceFanOut watchers;
    private final PresenceAudience audience;
    private final BiPredicate<Jid, Jid> blocks;
    private final StanzaRouter router;
    private final Set<String> requested = new HashSet<>();

    /** The domains that are being repaired, with the remaining ticks. */
    private final Map<String, Integer> repairing = new HashMap<>();

    private long repeatedUpTo;

    RemotePresenceRepeater(
            RouterDependencies dependencies,
            PresenceCache cache,
            PresenceFanOut watchers,
            PresenceAudience audience,
            BiPredicate<Jid, Jid> blocks,
            StanzaRouter router) {
        this.dependencies = dependencies;
        this.cache = cache;
        this.watchers = watchers;
        this.audience = audience;
        this.blocks = blocks;
        this.router = router;
    }

    void request(String domain) {
        requested.add(domain);
    }

    void onMovedHere(ClientSession session) {
        if (!repairing.isEmpty()) {
            Set<String> domains = Set.copyOf(repairing.keySet());
            repeatPresence(session, domains);
            restoreDirectedPresence(session, domains);
        }
    }

    /** Called about once a second while this node serves. {@code loop} routes the departures. */
    void tick(Executor loop) {
        if (!requested.isEmpty()) {
            Set<String> domains = Set.copyOf(requested);
            requested.clear();
            domains.forEach(domain -> repairing.put(domain, FAILOVER_TICKS));
            watchers.all().forEach(watcher -> repeatPresence(watcher.session(), domains));
            for (Endpoint each : dependencies.endpoints().all()) {
                if (each instanceof ClientSession session) {
                    restoreDirectedPresence(session, domains);
                }
            }
            repeatedUpTo = 0;
        }
        if (!repairing.isEmpty()) {
            Set<String> domains = Set.copyOf(repairing.keySet());
            cache.departures(repeatedUpTo, cache.sequence())
                    .forEach(each -> loop.execute(() -> repeatDeparture(each, domains)));
            repeatedUpTo = cache.sequence();
            repairing.replaceAll((domain, ticks) -> ticks - 1);
            repairing.values().removeIf(ticks -> ticks == 0);
        }
    }

    private void repeatPresence(ClientSession session, Set<String> domains) {
        FullJid jid = session.address();
        session.runLater(() -> subscribers(jid, domains).forEach(each -> router.refreshPresence(jid, each)));
    }

    /**
     * Makes the link announce a session's end to remote rooms and other recipients of its directed presence. That presence is not
     * sent again, because its content is unknown, and a room could take it for a join.
     */
    private void restoreDirectedPresence(ClientSession session, Set<String> domains) {
        if (session.priority() == Priority.ANONYMOUS) {
            return;
        }
        Presence record = new Presence(
                Presence.Type.AVAILABLE,
                null,
                session.address(),
                FederationGateway.PRESENCE_RECORD_ID,
                null,
                Payload.EMPTY);
        session.runLater(() -> List.copyOf(session.presenceState().directed()).stream()
                .filter(to -> domains.contains(to.domain()))
                .forEach(to -> router.route(record.withTo(to), null)));
    }

    private void repeatDeparture(PresenceChange departure, Set<String> domains) {
        FullJid jid = departure.jid();
        Binding now = audience.directory().binding(jid.bareJid().toString(), jid.resource());
        if (now == null || !SessionAvailabilityCodec.isAvailable(now)) {
            Presence unavailable =
                    Objects.requireNonNullElse(departure.presence(), Presence.of(Presence.Type.UNAVAILABLE, jid, null));
            subscribers(jid, domains).forEach(each -> router.route(unavailable.withTo(each), null));
        }
    }

    private Stream<Jid> subscribers(FullJid jid, Set<String> domains) {
        return audience.subscriptions().otherSubscribers(jid.bareJid()).stream()
                .filter(each -> domains.contains(each.domain()) && !blocks.test(jid, each));
    }
}
