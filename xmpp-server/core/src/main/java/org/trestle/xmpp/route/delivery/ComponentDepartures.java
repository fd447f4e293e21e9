package org.trestle.xmpp.route.delivery;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.connector.SequenceId;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.PresenceSenderIdentity;

/**
 * The addresses that have recently become unavailable to components. Every node derives them from the log, and repeats them when a
 * component changes its connection, because the previous one may have failed unnoticed. Thread-safe.
 *
 * <p>The repetition covers the component's absence and the time for which its previous connection may have been dead: 180 s, or 30 s behind a
 * connector. A departure from a call is left out if its sender has joined that call again.
 */
final class ComponentDepartures {
    /** Beyond this limit, the senders with the oldest departures are forgotten. */
    private static final long MAX_BYTES = 8 << 20;

    /** A sender that joins and leaves many addresses replaces its own departures, and not those of others. */
    private static final int MAX_PER_SENDER = 2_000;

    private static final int ENTRY_BYTES = 300;

    /** A presence that a connection on this node has received. */
    private record Position(String connection, String sequenceId, int number, boolean isAvailable) {}

    private static final class Departure {
        @Nullable
        Position latest;

        String session = "";

        /** The log entry that has withdrawn the presence or ended the session, or 0 if this node has not applied it yet. */
        long logIndex;

        boolean hasSessionEnded;
        boolean isDelivered;

        /** The connection on this node whose last presence from the sender is unavailable. */
        String deliveredOn = "";

        /** The session whose latest presence is unavailable, and was withheld because this node did not know that session. */
        @Nullable
        String withheldOf;

        int seconds;
    }

    /** The departures by sender and recipient. The map guards all state. */
    private final Map<Jid, Map<Jid, Departure>> recent = new LinkedHashMap<>();

    /** The components whose departures were forgotten early, with the seconds since that last happened. */
    private final Map<String, Integer> incomplete = new HashMap<>();

    private long bytes;

    /**
     * Returns the presence for a sender that a log entry has ended. Every node gives it the same sequence number. With an index of
     * 0, it is not taken for the duplicate of an earlier one.
     */
    static Envelope of(Jid from, Jid to, long logIndex) {
        Presence unavailable = Presence.of(Presence.Type.UNAVAILABLE, from, to);
        return new Envelope(
                unavailable, null, 0, SequenceId.ofDepartures(from, to).text(), (int) logIndex);
    }

    /** @param hasSessionEnded false if the session sends its unavailable presence itself */
    void add(PresenceSenderIdentity from, Jid to, long logIndex, boolean hasSessionEnded) {
        synchronized (recent) {
            Departure departure = renew(from.jid(), to);
            departure.isDelivered &= departure.session.equals(from.session());
            departure.session = from.session();
            departure.logIndex = logIndex;
            departure.hasSessionEnded = hasSessionEnded;
        }
    }

    void remove(Jid from, Jid to) {
        synchronized (recent) {
            recent.computeIfPresent(from, (same, byRecipient) -> {
                bytes -= byRecipient.remove(to) == null ? 0 : footprint(from, to);
                return byRecipient.isEmpty() ? null : byRecipient;
            });
        }
    }

    /**
     * Forgets a sender's departures from a room that it has entered again under another nickname. A room service knows an occupant by
     * the sender's address, so their repetition would remove the new occupant.
     */
    void removeOtherNicknames(Jid from, Jid occupant) {
        synchronized (recent) {
            recent.getOrDefault(from, Map.of()).keySet().stream()
                    .filter(to -> isOtherNickname(to, occupant))
                    .toList()
                    .forEach(to -> remove(from, to));
        }
    }

    static boolean isOtherNickname(Jid address, Jid occupant) {
        return occupant.local() != null
                && !address.equals(occupant)
                && address.bare().equals(occupant.bare());
    }

    /** Returns the recipients from which a session has recently departed. */
    List<Jid> recipientsOf(PresenceSenderIdentity from) {
        synchronized (recent) {
            return recent.getOrDefault(from.jid(), Map.of()).entrySet().stream()
                    .filter(each -> each.getValue().session.equals(from.session()))
                    .map(Map.Entry::getKey)
                    .toList();
        }
    }

    /**
     * Records unavailable presence that a session has sent itself. A departure does not count, because a connector may discard it as
     * the duplicate of one that has preceded late presence on its other connection.
     */
    void onUnavailable(Jid from, Jid to, String connection) {
        synchronized (recent) {
            renew(from, to).deliveredOn = connection;
        }
    }

    /** Records that a session's unavailable presence was taken for that of a predecessor. This node may only be behind the log. */
    void onWithheld(PresenceSenderIdentity from, Jid to) {
        synchronized (recent) {
            renew(from.jid(), to).withheldOf = from.session();
        }
    }

    boolean isWithheld(PresenceSenderIdentity from, Jid to) {
        synchronized (recent) {
            Departure departure = find(from.jid(), to);
            return departure != null && from.session().equals(departure.withheldOf);
        }
    }

    /** Returns whether a session's own unavailable presence is still ahead of its departure, and can replace it. */
    boolean isUndelivered(PresenceSenderIdentity from, Jid to) {
        synchronized (recent) {
            Departure departure = find(from.jid(), to);
            return departure != null && departure.session.equals(from.session()) && !departure.isDelivered;
        }
    }

    /** Records the arrival of a departure. Returns false if the sender's own last presence on the connection was unavailable. */
    boolean onDeparture(Jid from, Jid to, String connection) {
        synchronized (recent) {
            Departure departure = find(from, to);
            if (departure == null) {
                return true;
            }
            departure.isDelivered = true;
            departure.withheldOf = null;
            return !departure.deliveredOn.equals(connection);
        }
    }

    /**
     * Records the position of a session's presence. Returns false if it would undo a later one that the connection has received. That
     * happens when the session resends both, and only the later one is a duplicate on this connection.
     */
    boolean recordOrder(Jid from, boolean isAvailable, Envelope presence, String connection) {
        synchronized (recent) {
            Departure departure = isAvailable ? find(from, presence.recipient()) : renew(from, presence.recipient());
            if (departure == null || presence.sequenceNumber() == 0) {
                return true;
            }
            Position latest = departure.latest;
            if (latest != null
                    && latest.connection.equals(connection)
                    && latest.sequenceId.equals(presence.session())
                    && presence.sequenceNumber() - latest.number < 0) {
                return latest.isAvailable == isAvailable;
            }
            departure.latest = new Position(connection, presence.session(), presence.sequenceNumber(), isAvailable);
            return true;
        }
    }

    /** Records available presence, and returns whether its session has recently departed from that recipient. */
    boolean onAvailable(PresenceSenderIdentity from, Jid to) {
        synchronized (recent) {
            Departure departure = find(from.jid(), to);
            if (departure != null) {
                departure.deliveredOn = "";
                departure.withheldOf = null;
            }
            return departure != null && departure.session.equals(from.session());
        }
    }

    /** Forgets what the connections on this node have received, because a component may have used another one since. */
    void connectionChanged(String domain) {
        synchronized (recent) {
            recent.values()
                    .forEach(byRecipient -> byRecipient.forEach((to, departure) -> {
                        if (to.domain().equals(domain)) {
                            departure.deliveredOn = "";
                        }
                    }));
        }
    }

    /** @param onlyOfEndedSessions whether the component cannot have lost what a session has sent itself */
    List<Envelope> recentFor(String domain, boolean onlyOfEndedSessions) {
        List<Envelope> all = new ArrayList<>();
        synchronized (recent) {
            recent.forEach((from, byRecipient) -> byRecipient.forEach((to, departure) -> {
                if (to.domain().equals(domain)
                        && departure.logIndex != 0
                        && (departure.hasSessionEnded || !onlyOfEndedSessions)) {
                    all.add(of(from, to, departure.logIndex));
                }
            }));
        }
        return all;
    }

    /** Called about once a second while this node serves. The time in which a component is away does not count. */
    void tick(Predicate<String> isConnected, ToLongFunction<String> retentionSeconds) {
        synchronized (recent) {
            recent.forEach((from, byRecipient) -> byRecipient.entrySet().removeIf(each -> {
                boolean hasExpired = isConnected.test(each.getKey().domain())
                        && ++each.getValue().seconds
                                > retentionSeconds.applyAsLong(each.getKey().domain());
                bytes -= hasExpired ? footprint(from, each.getKey()) : 0;
                return hasExpired;
            }));
            recent.values().removeIf(Map::isEmpty);
            incomplete.replaceAll((domain, seconds) -> isConnected.test(domain) ? seconds + 1 : seconds);
            incomplete.entrySet().removeIf(each -> each.getValue() > retentionSeconds.applyAsLong(each.getKey()));
        }
    }

    /** Returns whether {@link #recentFor} lacks departures because of the limits. It does so once for each overflow. */
    boolean takeOverflow(String domain) {
        synchronized (recent) {
            return incomplete.remove(domain) != null;
        }
    }

    private @Nullable Departure find(Jid from, Jid to) {
        return recent.getOrDefault(from, Map.of()).get(to);
    }

    private Departure renew(Jid from, Jid to) {
        Departure departure = find(from, to);
        if (departure == null) {
            departure = new Departure();
            Map<Jid, Departure> byRecipient = recent.computeIfAbsent(from, first -> new LinkedHashMap<>(2));
            byRecipient.put(to, departure);
            bytes += footprint(from, to);
            if (byRecipient.size() > MAX_PER_SENDER) {
                removeOldestOf(from);
            }
            while (bytes > MAX_BYTES) {
                removeOldestOf(recent.keySet().iterator().next());
            }
        }
        departure.seconds = 0;
        return departure;
    }

    private void removeOldestOf(Jid sender) {
        recent.computeIfPresent(sender, (from, byRecipient) -> {
            Jid to = byRecipient.keySet().iterator().next();
            byRecipient.remove(to);
            incomplete.put(to.domain(), 0);
            bytes -= footprint(from, to);
            return byRecipient.isEmpty() ? null : byRecipient;
        });
    }

    private static long footprint(Jid from, Jid to) {
        return ENTRY_BYTES + 3L * (from.toString().length() + to.toString().length());
    }
}
