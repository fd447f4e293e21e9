package org.trestle.xmpp.server;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.component.ComponentMoves;
import org.trestle.xmpp.component.Components;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.session.Endpoint;
import org.trestle.xmpp.session.Endpoints;
import org.trestle.xmpp.session.Sessions;
import org.trestle.xmpp.stream.Referrals;

/**
 * Empties this node of its streams, in small steps, so that the others are not asked for all logins at once. Who comes is told
 * where to go. The steps are on the thread of the timers.
 */
final class Evacuation implements AutoCloseable {
    private static final Duration STEP = Duration.ofMillis(250);
    /** In so many steps all people have been asked to go: half a minute. */
    private static final int STEPS = 120;

    private static final int LEAST = 5;
    /** A client that does not say in this time what it has is not waited for. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final Timers timers;
    private final Endpoints endpoints;
    private final Sessions sessions;
    private final Components components;
    private final Referrals people;
    private final ComponentMoves moves;
    private final Map<String, Long> asked = new HashMap<>();
    private volatile boolean open = true;

    Evacuation(
            Cluster cluster,
            Timers timers,
            Endpoints endpoints,
            Sessions sessions,
            Components components,
            Elsewhere elsewhere) {
        this.timers = timers;
        this.endpoints = endpoints;
        this.sessions = sessions;
        this.components = components;
        this.people = new Referrals(elsewhere::forClients);
        Referrals bridges = new Referrals(port -> elsewhere.forComponents());
        this.moves = new ComponentMoves(cluster, endpoints, timers, bridges);
        sessions.refer(people);
        components.refer(bridges);
    }

    void begin() {
        if (open) {
            moves.step();
            if (people.isAnywhere()) {
                ask();
            }
            timers.after(STEP, this::begin);
        }
    }

    /** The component that is on its way to another node, or null. Any thread. */
    @Nullable
    String moving() {
        return moves.moving();
    }

    private void ask() {
        long now = timers.nanos();
        int most = Math.max(LEAST, sessions.size() / STEPS);
        asked.keySet().removeIf(id -> endpoints.get(id) == null);
        for (Endpoint endpoint : endpoints.all()) {
            if (!(endpoint instanceof ClientSession session) || session.isParting()) {
                continue;
            }
            Long since = asked.get(session.id());
            if (since == null && most > 0) {
                most--;
                since = now;
                asked.put(session.id(), now);
            }
            if (since != null) {
                session.leave(
                        () -> people.leave(
                                session.stream().peer(), session.stream().port()),
                        now - since > PATIENCE.toNanos());
            }
        }
    }

    /** Takes people and components again. */
    @Override
    public void close() {
        open = false;
        sessions.refer(null);
        components.refer(null);
    }
}
