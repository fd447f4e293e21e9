package org.trestle.xmpp.feature.muc.maintenance;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Directory;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.feature.FeatureSite;
import org.trestle.xmpp.feature.muc.model.Affiliation;
import org.trestle.xmpp.feature.muc.model.LiveRoom;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.feature.muc.model.Origin;
import org.trestle.xmpp.feature.muc.model.Room;
import org.trestle.xmpp.feature.muc.model.RoomListener;
import org.trestle.xmpp.feature.muc.protocol.RoomEntry;
import org.trestle.xmpp.feature.muc.store.RoomBook;
import org.trestle.xmpp.feature.muc.store.RoomWriter;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.FullJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.session.Endpoints;

/**
 * Removes occupants whose sessions ended without leaving the room. The node that had the session removes them. If that
 * node is lost, the first of the other nodes does; a second attempt has no effect.
 *
 * <p>It also removes occupants who joined through one node while they were being banned through another.
 */
public final class RoomGuard implements Directory.Listener {
    private static final Duration ROUND = Duration.ofSeconds(30);
    private static final int SOON_MILLIS = 200;
    private static final Duration RETRY_DELAY = Duration.ofSeconds(2);
    private static final int MAX_REMOVALS_PER_PASS = 2_000;

    private final Cluster cluster;
    private final RoomBook book;
    private final RoomEntry entry;
    private final RoomWriter writer;
    private final RoomCleanup cleanup;
    private final Timers timers;
    private final Endpoints endpoints;
    private final TaskMonitor monitor;
    private final AtomicBoolean retrying = new AtomicBoolean();
    private volatile Timers.@Nullable Timer next;
    private volatile boolean over;

    public RoomGuard(FeatureSite site, RoomBook book, RoomEntry entry, RoomWriter writer, RoomCleanup cleanup) {
        this.cluster = site.cluster();
        this.book = book;
        this.entry = entry;
        this.writer = writer;
        this.cleanup = cleanup;
        this.timers = site.timers();
        this.endpoints = site.endpoints();
        this.monitor = new TaskMonitor("room-occupant-removal", site.registry());
    }

    public Subscription begin() {
        Subscription listening = cluster.directory().listen(this);
        Subscription ofRooms = cluster.tables().watch(RoomBook.ROOMS, (before, after) -> {
            if (before != null && after != null) {
                admitted(book.at(BareJid.of(after.key())));
            }
        });
        book.listen(new RoomListener() {
            @Override
            public void came(BareJid room, Occupant who, boolean isHere) {
                LiveRoom live = book.at(room);
                Room known = live.room();
                if (known != null && !known.admits(who.jid())) {
                    admitted(live);
                }
            }

            @Override
            public void went(BareJid room, Occupant who, boolean isHere) {
                if (isHere && book.isLeftOver(book.at(room))) {
                    cleanup.check(room);
                }
            }
        });
        // After a restart of all nodes, the stored occupants are stale. Remove them before the first user joins and
        // sees them.
        Subscription serving = cluster.onServing(now -> {
            if (now) {
                soon();
            }
        });
        soon();
        later();
        return () -> {
            over = true;
            ofRooms.close();
            listening.close();
            serving.close();
            Timers.Timer timer = next;
            if (timer != null) {
                timer.cancel();
            }
        };
    }

    private void soon() {
        timers.after(Duration.ofMillis(SOON_MILLIS), () -> {
            if (!over) {
                look();
            }
        });
    }

    private void later() {
        next = timers.after(ROUND, () -> {
            if (!over) {
                look();
                later();
            }
        });
    }

    @Override
    public void unbound(Binding binding, Directory.Cause cause) {
        ended(binding.session(), binding.node());
    }

    @Override
    public void waits(Binding before, Binding after) {
        moved(before, after);
    }

    @Override
    public void moved(Binding before, Binding after) {
        book.roomsOf(after.session()).forEach(live -> live.moves(after.session()));
    }

    @Override
    public void detached(Attachment attachment, Directory.Cause cause) {
        ended(attachment.connection(), attachment.node());
    }

    /** Removes the occupants of a service that has been disabled. Its rooms are kept until it is enabled again. */
    public void closed(String domain) {
        timers.after(among(), () -> {
            if (book.hasRules(domain)) {
                return;
            }
            for (LiveRoom live : book.all()) {
                if (live.address().domain().equals(domain)) {
                    live.occupants().forEach(each -> take(live, each.session(), List.of(332), () -> closed(domain)));
                }
            }
        });
    }

    private void ended(String session, NodeId node) {
        if (book.roomsOf(session).isEmpty()) {
            return;
        }
        Duration delay = node.equals(cluster.self()) ? Duration.ZERO : among();
        timers.after(delay, () -> book.roomsOf(session).forEach(live -> take(live, session)));
    }

    /**
     * Removes occupants whom the room no longer admits. It checks again after a delay, because the log entry of a ban
     * removes the occupants that its node knew about.
     */
    private void admitted(LiveRoom live) {
        if (!strangers(live).isEmpty()) {
            timers.after(among(), () -> {
                LiveRoom now = book.at(live.address());
                strangers(now)
                        .forEach(each -> take(now, each.session(), List.of(code(now, each)), () -> admitted(now)));
            });
        }
    }

    private static int code(LiveRoom live, Occupant who) {
        Room room = live.room();
        return room != null && room.affiliation(who.jid()) == Affiliation.OUTCAST ? 301 : 321;
    }

    private static List<Occupant> strangers(LiveRoom live) {
        Room room = live.room();
        return room == null
                ? List.of()
                : live.occupants().stream()
                        .filter(each -> !room.admits(each.jid()))
                        .toList();
    }

    /** Returns a random delay, so that nodes which want to make the same change rarely collide. */
    private static Duration among() {
        return Duration.ofMillis(SOON_MILLIS + ThreadLocalRandom.current().nextInt(SOON_MILLIS * 3));
    }

    private void take(LiveRoom live, String session) {
        take(live, session, List.of(), () -> take(book.at(live.address()), session));
    }

    private void take(LiveRoom live, String session, List<Integer> codes, Runnable again) {
        Change change = entry.leave(live, session, new byte[0], codes, Origin.NONE);
        if (change != null && cluster.serving()) {
            writer.commit(change).whenComplete((outcome, failed) -> {
                if (failed != null) {
                    monitor.failed(failed);
                    lookAgain();
                } else if (!outcome.applied()) {
                    timers.after(Duration.ofMillis(SOON_MILLIS), again);
                }
            });
        }
    }

    private void lookAgain() {
        if (retrying.compareAndSet(false, true)) {
            timers.after(RETRY_DELAY, () -> {
                retrying.set(false);
                if (!over) {
                    look();
                }
            });
        }
    }

    /** Finds the occupants whose removal has failed or was never attempted, as after a restart of all nodes. */
    private void look() {
        if (!cluster.serving()) {
            return;
        }
        int removals = 0;
        for (LiveRoom live : book.all()) {
            live.retainExpelled(session ->
                    endpoints.get(session) != null || endpoints.absent().keeps(session));
            admitted(live);
            for (Occupant each : live.occupants()) {
                if (!isHere(each) && ++removals <= MAX_REMOVALS_PER_PASS) {
                    take(live, each.session());
                }
            }
        }
        if (removals == 0) {
            monitor.succeeded();
        } else {
            lookAgain();
        }
        cleanup.checkAll();
    }

    private boolean isHere(Occupant occupant) {
        Jid jid = occupant.jid();
        if (jid instanceof FullJid full) {
            Binding binding = cluster.directory().binding(full.bareJid().toString(), full.resource());
            if (binding != null) {
                return binding.session().equals(occupant.session());
            }
        }
        return cluster.directory().attachments(jid.domain()).stream()
                .anyMatch(each -> each.connection().equals(occupant.session()));
    }
}
