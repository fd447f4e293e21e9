package org.trestle.node.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.Election;
import org.trestle.cluster.api.Ending;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Witness;
import org.trestle.cluster.time.Timers;

/**
 * Records the events that this node observes. After a start or a partition, a node replays many old events. It records
 * events only while it serves, because only then does it observe them as they happen.
 */
final class Recorder implements Witness, Directory.Listener {
    private final Cluster cluster;
    private final Function<NodeId, String> names;
    private final Timers timers;
    private final Consumer<Entry> book;
    private final Map<String, Place> places = new ConcurrentHashMap<>();
    private volatile @Nullable Run own;
    private volatile boolean begun;

    /**
     * The node that has, or last had, a call bridge's active connection.
     *
     * @param gone when the call bridge lost its last connection, or null
     * @param lost whether that happened because its node was lost
     */
    private record Place(
            Attachment connection, String node, @Nullable Instant gone, boolean lost) {}

    Recorder(Cluster cluster, Function<NodeId, String> names, Timers timers, Consumer<Entry> book) {
        this.cluster = cluster;
        this.names = names;
        this.timers = timers;
        this.book = book;
    }

    @Override
    public void elected(Election election) {
        NodeId before = election.before();
        Election.Parting parting = election.parting();
        book.accept(new Term(
                election.term(),
                election.leader().value(),
                names.apply(election.leader()),
                election.at(),
                before == null ? null : names.apply(before),
                election.gap(),
                parting == null ? null : Reason.of(parting)));
    }

    @Override
    public void began(NodeId node, String name, long epoch) {
        Run run = new Run(node.value(), name, epoch, timers.now(), null, null);
        if (node.equals(cluster.self())) {
            own = run; // The node starts serving once it has applied this entry; earlier entries are history.
        }
        if (begun && cluster.serving()) {
            book.accept(run);
        }
    }

    /** Starts recording. The notifications up to now described the initial state. */
    void begin() {
        begun = true;
    }

    void serving(boolean now) {
        Run run = own;
        if (now && run != null) {
            book.accept(run);
        }
    }

    /** Records that this node is shutting down gracefully. */
    void stopping() {
        Run run = own;
        if (run != null && cluster.serving()) {
            book.accept(new Run(run.node(), run.name(), run.epoch(), run.from(), timers.now(), Ending.STOPPED));
        }
    }

    @Override
    public void ended(NodeId node, String name, long epoch, Ending why, Duration ago) {
        if (cluster.serving() || node.equals(cluster.self())) {
            book.accept(new Run(node.value(), name, epoch, null, timers.now().minus(ago), why));
        }
    }

    @Override
    public void attached(Attachment attachment) {
        look(attachment.domain(), false);
    }

    @Override
    public void detached(Attachment attachment, Directory.Cause cause) {
        look(attachment.domain(), cause == Directory.Cause.NODE_LOST);
    }

    private void look(String jid, boolean lost) {
        Attachment now = cluster.directory().active(jid);
        Place before = places.get(jid);
        if (now == null) {
            if (before != null && before.gone() == null) {
                places.put(jid, new Place(before.connection(), before.node(), timers.now(), lost));
                if (lost) {
                    note(jid, before, null);
                }
            }
        } else if (before == null || before.connection().index() != now.index()) {
            Place place = new Place(now, names.apply(now.node()), null, false);
            places.put(jid, place);
            if (before != null && (before.lost() || !before.connection().node().equals(now.node()))) {
                note(jid, before, place);
            }
        }
    }

    private void note(String jid, Place before, @Nullable Place after) {
        if (!cluster.serving()) {
            return;
        }
        Instant now = timers.now();
        Instant gone = before.gone();
        book.accept(new Move(
                jid,
                before.connection().index() + ">"
                        + (after == null ? "" : after.connection().index()),
                now,
                before.node(),
                after == null ? null : after.node(),
                after == null || gone == null ? null : Duration.between(gone, now)));
    }
}
