package org.trestle.xmpp.component;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.trestle.base.time.Timers;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.stream.XmppStream;

/**
 * This node's {@link ConnectorNote}s. Each kind has its own limits, so unauthenticated peers displace no other note. Thread-safe.
 *
 * <p>A node remembers 128 refused connectors without the secret and 128 with it, and of each, 16 per IP address. A refusal is shown until a
 * minute after the last attempt.
 */
public final class ConnectorNoteStore {
    /** A refused program tries again within this time, unless it has given up. */
    public static final Duration RETENTION = Duration.ofMinutes(1);

    private static final int MAX_NOTES_PER_KIND = 128;
    private static final int MAX_NOTES_PER_HOST = 16;

    private record Entry(ConnectorNote note, long nanos) {}

    private final Timers timers;
    private final List<Entry> entries = new ArrayList<>();
    private final Map<String, ConnectorNote> directConnections = new ConcurrentHashMap<>();

    ConnectorNoteStore(Timers timers) {
        this.timers = timers;
    }

    private ConnectorNote noteOf(ConnectorNote.Kind kind, XmppStream stream, String address, String reason) {
        LeaseRequest request = stream.leaseRequest();
        return new ConnectorNote(
                kind,
                address,
                request == null ? "" : request.instance(),
                Lease.Instance.hostOf(stream.peer()),
                timers.now(),
                reason);
    }

    void add(ConnectorNote.Kind kind, XmppStream stream, String address, String reason) {
        ConnectorNote note = noteOf(kind, stream, address, reason);
        synchronized (entries) {
            entries.removeIf(each -> each.note.kind() == kind && isSamePeer(each.note, note));
            makeRoom(each -> each.kind() == kind && each.host().equals(note.host()), MAX_NOTES_PER_HOST);
            makeRoom(each -> each.kind() == kind, MAX_NOTES_PER_KIND);
            entries.add(new Entry(note, timers.nanos()));
        }
    }

    private static boolean isSamePeer(ConnectorNote one, ConnectorNote other) {
        return one.address().equals(other.address())
                && one.instance().equals(other.instance())
                && one.host().equals(other.host());
    }

    private void makeRoom(Predicate<ConnectorNote> group, int limit) {
        List<Entry> members =
                entries.stream().filter(each -> group.test(each.note)).toList();
        if (members.size() >= limit) {
            entries.remove(members.get(0));
        }
    }

    void onConnectedWithoutLease(Endpoint connection) {
        directConnections.put(
                connection.id(),
                noteOf(
                        ConnectorNote.Kind.DIRECT,
                        connection.stream(),
                        connection.address().domain(),
                        ""));
    }

    void onClosed(Endpoint connection) {
        directConnections.remove(connection.id());
    }

    public List<ConnectorNote> all() {
        synchronized (entries) {
            entries.removeIf(each -> timers.nanos() - each.nanos >= RETENTION.toNanos());
            return Stream.concat(
                            entries.stream().map(Entry::note),
                            directConnections.values().stream().limit(MAX_NOTES_PER_KIND))
                    .toList();
        }
    }
}
