package org.trestle.xmpp.endpoint;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.protocol.connector.StanzaPosition;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.xmpp.endpoint.duplicate.LogPosition;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.stream.StreamError;

/**
 * The sessions of components behind connectors. Such a session lasts as long as the component's local stream, and has several
 * connections to the cluster, so its occupants stay in their rooms when a node fails.
 *
 * <p>Every node computes the session's room stanzas from the log, and keeps the latest ones. The node of the newest connection
 * delivers them. When another connection takes that role, its node first delivers those that the connector has not reported.
 * Thread-safe.
 */
public final class ConnectorSessions implements ClusterSessionDirectory.Listener {
    /** Separates the name of the link in the ID of a connection, so that every node can read it from the directory. */
    private static final String LINK_SEPARATOR = ".c";

    /** The size of the stanzas that this node keeps for all sessions together. The largest session loses its oldest first. */
    private static final long MAX_BYTES = 8 << 20;

    /** How long a session with neither a lease nor a connection stays in its rooms. Time in which this node does not serve does not count. */
    private static final int RECONNECT_TIMEOUT_SECONDS = 10;

    /** How long the stanzas of such a session are kept, so that a connector that returns later learns that it has left. */
    private static final int RETENTION_SECONDS = 120;

    private static final StreamError STANZAS_MISSED = StreamError.of(
            StreamError.Condition.UNDEFINED_CONDITION,
            "the cluster no longer has the room stanzas that this component has missed; connect and join again");

    /** A connection of a session. */
    public interface Connection {
        /** Returns the last position that the connector has reported on this connection. Thread-safe. */
        StanzaPosition reportedPosition();
    }

    private record KeptStanza(
            Stanza stanza,
            StanzaPosition position,
            @Nullable Jid author) {}

    private static final class Session {
        final Queue<KeptStanza> kept = new ArrayDeque<>();
        final SharedPayloadCounter sizes = new SharedPayloadCounter();
        long bytes;
        StanzaPosition last = StanzaPosition.START;
        StanzaPosition lastDiscarded = StanzaPosition.START;

        /** The connection on this node that has been given all kept stanzas, if it is the newest one. */
        @Nullable
        Endpoint receiver;

        /** The last connection on this node that the connector has closed deliberately. */
        String endedConnection = "";

        int secondsWithoutConnection;

        Session(int secondsWithoutConnection) {
            this.secondsWithoutConnection = secondsWithoutConnection;
        }
    }

    private final ClusterSessionDirectory directory;
    private final ConnectorLeases leases;
    private final Endpoints endpoints;
    private final Predicate<Stanza> isAllowed;
    private final List<Consumer<String>> endListeners = new CopyOnWriteArrayList<>();
    private final Object lock = new Object();
    private final Map<String, Session> sessions = new HashMap<>();
    private long bytes;

    /** Stops at the timeout. A session of which this node knows nothing may have lost its connections just before the start. */
    private int secondsSinceStart;

    /** @param isAllowed applies the routing filters to a stanza, on its recipient's event loop */
    public ConnectorSessions(
            ClusterSessionDirectory directory,
            ConnectorLeases leases,
            Endpoints endpoints,
            Predicate<Stanza> isAllowed) {

        this.directory = directory;
        this.leases = leases;
        this.endpoints = endpoints;

        this.isAllowed = isAllowed;
    }

    /** Returns the end of the ID of a connector's connection. Without the name of a link, the connection is its own session. */
    public static String connectionIdSuffix(String link) {
        return LINK_SEPARATOR + link;
    }

    public static boolean isConnector(ComponentConnectionEntry connection) {
        return separatorIn(connection.connection()) >= 0;
    }

    /** The ID of a connection is the node's ID, a dot and a random part, which may begin like the separator. */
    private static int separatorIn(String connection) {
        return connection.indexOf(LINK_SEPARATOR, connection.indexOf('.') + 1);
    }

    /** Returns the ID of the session to which a component's connection belongs. */
    public static String sessionOf(String domain, String connection) {
        int separator = separatorIn(connection);
        String link = separator < 0 ? "" : connection.substring(separator + LINK_SEPARATOR.length());
        return link.isEmpty() ? connection : Endpoint.COMPONENT_AUDIENCE + domain + '/' + link;
    }

    /**
     * Identifies the program that receives a component's stanzas, or returns an empty string if none is connected. Each plain
     * connection may be another program, whereas a session outlasts its connections.
     */
    public static String programOf(ClusterSessionDirectory directory, String domain) {
        ComponentConnectionEntry active = directory.active(domain);
        return active == null ? "" : sessionOf(domain, active.connection());
    }

    /** Returns whether an {@linkplain Endpoint#sessionId ID} is that of one of these sessions. */
    public static boolean isSession(String id) {
        return id.startsWith(Endpoint.COMPONENT_AUDIENCE);
    }

    /** Calls the listener with the ID of each session that has lost its last connection for good. */
    public ListenerRegistration onEnded(Consumer<String> listener) {
        endListeners.add(listener);
        return () -> endListeners.remove(listener);
    }

    /** Returns whether the session has a connection, or may still get another one. */
    public boolean isAlive(String id) {
        synchronized (lock) {
            Session session = sessions.get(id);
            return isConnectedOrLeased(id)
                    || (session == null ? secondsSinceStart : session.secondsWithoutConnection)
                            < RECONNECT_TIMEOUT_SECONDS;
        }
    }

    /** Returns the position of the first kept stanza that follows this one, or null if there is none. */
    public @Nullable StanzaPosition firstAfter(String id, StanzaPosition position) {
        synchronized (lock) {
            Session session = sessions.get(id);
            return session == null
                    ? null
                    : session.kept.stream()
                            .map(KeptStanza::position)
                            .filter(each -> each.isAfter(position))
                            .findFirst()
                            .orElse(null);
        }
    }

    /** Returns the endpoint through which this node serves the session of any peer, or null if another node does. */
    public @Nullable Endpoint endpointHere(String id) {
        return isSession(id) ? newestHere(id) : endpoints.get(id);
    }

    private @Nullable Endpoint newestHere(String id) {
        ComponentConnectionEntry newest = newestConnection(id);
        return newest == null ? null : endpoints.get(newest.connection());
    }

    private boolean isConnectedOrLeased(String id) {
        return newestConnection(id) != null || leases.of(domainOf(id), id).isHeldBy(id);
    }

    public static String domainOf(String id) {
        return id.substring(Endpoint.COMPONENT_AUDIENCE.length(), id.indexOf('/'));
    }

    /** Returns the connection that receives the stanzas of the session, or null if it has none. */
    public @Nullable ComponentConnectionEntry newestConnection(String id) {
        return newestConnection(directory, id);
    }

    public static @Nullable ComponentConnectionEntry newestConnection(ClusterSessionDirectory directory, String id) {
        String domain = domainOf(id);
        for (ComponentConnectionEntry connection : directory.attachments(domain)) {
            if (sessionOf(domain, connection.connection()).equals(id)) {
                return connection;
            }
        }
        return null;
    }

    /**
     * Keeps a stanza that results from a log entry, and delivers it if that is this node's task. Every node must call this for
     * every such stanza, on the thread that applies the log.
     *
     * @param author see {@link Outbox#deliverFromLog(Stanza, LogPosition, Jid)}
     */
    public void sendFromLog(String id, Stanza stanza, long entry, @Nullable Jid author) {
        synchronized (lock) {
            Session session = sessions.computeIfAbsent(id, first -> new Session(secondsSinceStart));
            updateReceiver(id, session);
            session.last = session.last.next(entry);
            KeptStanza next = new KeptStanza(stanza, session.last, author);
            session.kept.add(next);
            resize(session, session.sizes.add(stanza));
            if (session.receiver != null) {
                deliver(session.receiver, List.of(next));
            }
            while (bytes > MAX_BYTES) {
                Session largest = Collections.max(sessions.values(), Comparator.comparingLong(each -> each.bytes));
                KeptStanza oldest = largest.kept.remove();
                largest.lastDiscarded = oldest.position;
                resize(largest, -largest.sizes.remove(oldest.stanza));
            }
        }
    }

    private void resize(Session session, long change) {
        session.bytes += change;
        bytes += change;
    }

    /** Lets a connection on this node catch up if it has become the newest one. */
    @SuppressWarnings("ReferenceEquality")
    private void updateReceiver(String id, Session session) {
        Endpoint newest = newestHere(id);
        if (newest != session.receiver && newest instanceof Connection connection) {
            catchUp(session, newest, connection.reportedPosition());
        }
        session.receiver = newest;
    }

    private void catchUp(Session session, Endpoint receiver, StanzaPosition reported) {
        if (session.lastDiscarded.isAfter(reported)) {
            receiver.close(STANZAS_MISSED);
        } else {
            deliver(
                    receiver,
                    session.kept.stream()
                            .filter(each -> each.position.isAfter(reported))
                            .toList());
        }
    }

    private void deliver(Endpoint receiver, List<KeptStanza> stanzas) {
        receiver.runInLogOrder(() -> {
            for (KeptStanza each : stanzas) {
                if (isAllowed.test(each.stanza)) {
                    receiver.outbox()
                            .deliverFromLog(
                                    each.stanza,
                                    new LogPosition(each.position.index(), each.position.count()),
                                    each.author);
                }
            }
        });
    }

    /** Records that the connector has closed this connection deliberately. If it was the last one, the session ends at once. */
    public void endedByPeer(Endpoint connection) {
        synchronized (lock) {
            Session session = sessions.get(connection.sessionId());
            if (session != null) {
                session.endedConnection = connection.id();
            }
        }
    }

    @Override
    public void attached(ComponentConnectionEntry connection) {
        synchronized (lock) {
            String id = sessionOf(connection.domain(), connection.connection());
            if (isSession(id)) {
                Session session = sessions.computeIfAbsent(id, first -> new Session(secondsSinceStart));
                session.secondsWithoutConnection = 0;
                updateReceiver(id, session);
                // A position beyond the log's end comes from a cluster that has since been replaced.
                Endpoint here = endpoints.get(connection.connection());
                if (here instanceof Connection added && added.reportedPosition().index() > connection.index()) {
                    here.close(STANZAS_MISSED);
                }
            }
        }
    }

    @Override
    public void detached(ComponentConnectionEntry connection, ClusterSessionDirectory.Cause cause) {
        String id = sessionOf(connection.domain(), connection.connection());
        if (isSession(id) && removeConnection(id, connection.connection())) {
            endListeners.forEach(listener -> listener.accept(id));
        }
    }

    /** Returns whether the session has ended with this connection. */
    private boolean removeConnection(String id, String connection) {
        synchronized (lock) {
            Session session = sessions.computeIfAbsent(id, first -> new Session(secondsSinceStart));
            updateReceiver(id, session);
            boolean hasEnded = (session.endedConnection.equals(connection)
                            || leases.of(domainOf(id), id).wasHeldBy(id))
                    && newestConnection(id) == null;
            session.secondsWithoutConnection = hasEnded ? RECONNECT_TIMEOUT_SECONDS : 0;
            return hasEnded;
        }
    }

    /** Ends a session that has lost its lease, now or with its last connection. */
    public void onLeaseEnded(String id) {
        if (isSession(id) && newestConnection(id) == null) {
            synchronized (lock) {
                sessions.computeIfAbsent(id, first -> new Session(0)).secondsWithoutConnection =
                        RECONNECT_TIMEOUT_SECONDS;
            }
            endListeners.forEach(listener -> listener.accept(id));
        }
    }

    /** Applies the timeouts. Called about once a second while this node serves. */
    public void tick() {
        countSecond().forEach(id -> endListeners.forEach(listener -> listener.accept(id)));
    }

    /** Returns the sessions whose connectors have not returned in time. */
    private List<String> countSecond() {
        synchronized (lock) {
            secondsSinceStart = Math.min(secondsSinceStart + 1, RECONNECT_TIMEOUT_SECONDS);
            List<String> ended = new ArrayList<>();
            for (Map.Entry<String, Session> each : List.copyOf(sessions.entrySet())) {
                String id = each.getKey();
                Session session = each.getValue();
                if (isConnectedOrLeased(id)) {
                    session.secondsWithoutConnection = 0;
                } else if (++session.secondsWithoutConnection == RECONNECT_TIMEOUT_SECONDS) {
                    ended.add(id);
                } else if (session.secondsWithoutConnection
                        > (session.kept.isEmpty() ? RECONNECT_TIMEOUT_SECONDS : RETENTION_SECONDS)) {
                    resize(session, -session.bytes);
                    sessions.remove(id);
                }
            }
            return ended;
        }
    }
}
