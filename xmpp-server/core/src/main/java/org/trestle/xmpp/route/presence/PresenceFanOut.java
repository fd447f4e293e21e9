package org.trestle.xmpp.route.presence;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.xmpp.endpoint.batch.LogDeliveryQueue;
import org.trestle.xmpp.endpoint.order.RecipientDeliverySequencer;
import org.trestle.xmpp.session.ClientSession;

/** The watchers of this node, and the delivery of changes to their event loops. Reads are thread-safe, and the caller serializes all other calls. */
final class PresenceFanOut {
    /** The limit of deliveries that are queued for the event loops. Further recipients catch up from the cache. */
    private static final int MAX_QUEUED_DELIVERIES = 100_000;

    /** @param position the change's place among the deliveries from the log; see {@link RecipientDeliverySequencer} */
    private record Recipient(PresenceWatcher watcher, long position) {}

    private final PresenceCache cache;
    private final LogDeliveryQueue fromLog;
    private final AtomicInteger queuedDeliveries = new AtomicInteger();
    private final Map<BareJid, List<PresenceWatcher>> watchers = new ConcurrentHashMap<>();

    PresenceFanOut(PresenceCache cache, LogDeliveryQueue fromLog) {
        this.cache = cache;
        this.fromLog = fromLog;
    }

    void add(PresenceWatcher watcher) {
        ClientSession session = watcher.session();
        List<PresenceWatcher> all = new ArrayList<>(watchersOf(session));
        all.add(watcher);
        watchers.put(session.address().bareJid(), List.copyOf(all));
    }

    void remove(PresenceWatcher watcher) {
        ClientSession session = watcher.session();
        List<PresenceWatcher> others = new ArrayList<>(watchersOf(session));
        others.remove(watcher);
        watchers.compute(session.address().bareJid(), (account, all) -> others.isEmpty() ? null : List.copyOf(others));
    }

    Stream<PresenceWatcher> all() {
        return watchers.values().stream().flatMap(List::stream);
    }

    private List<PresenceWatcher> watchersOf(ClientSession session) {
        return watchers.getOrDefault(session.address().bareJid(), List.of());
    }

    @Nullable
    PresenceWatcher of(ClientSession session) {
        for (PresenceWatcher each : watchersOf(session)) {
            if (each.session().equals(session)) {
                return each;
            }
        }
        return null;
    }

    /**
     * Queues a change for the event loops of its recipients. Returns the deliveries of the caller's own loop. They must run at
     * once, because the sender's next stanza would overtake them.
     */
    Runnable distribute(PresenceChange change, List<BareJid> subscribers) {
        Map<EventLoop, List<Recipient>> byLoop = new LinkedHashMap<>();
        for (BareJid subscriber : subscribers) {
            for (PresenceWatcher watcher : watchers.getOrDefault(subscriber, List.of())) {
                RecipientDeliverySequencer order =
                        watcher.session().congestion().queued();
                long position = order.position();
                if (order.isBehindLog(position)) {
                    fromLog.requestClose();
                }
                byLoop.computeIfAbsent(watcher.session().loop(), loop -> new ArrayList<>())
                        .add(new Recipient(watcher, position));
            }
        }
        Runnable ownDeliveries = () -> {};
        for (Map.Entry<EventLoop, List<Recipient>> each : byLoop.entrySet()) {
            if (each.getKey().inEventLoop()) {
                ownDeliveries = () -> deliver(change, each.getValue());
            } else {
                queue(change, each.getValue());
            }
        }
        return ownDeliveries;
    }

    private void queue(PresenceChange change, List<Recipient> recipients) {
        if (queuedDeliveries.get() > MAX_QUEUED_DELIVERIES) {
            for (Recipient each : recipients) {
                if (each.watcher.firstDropped.compareAndSet(0, change.sequence())) {
                    each.watcher.session().runLater(() -> each.watcher.missed(each.watcher.firstDropped.getAndSet(0)));
                }
            }
            return;
        }
        queuedDeliveries.addAndGet(recipients.size());
        recipients.get(0).watcher.session().runLater(() -> {
            queuedDeliveries.addAndGet(-recipients.size());
            // A later change that this loop has recorded itself has been delivered already.
            PresenceChange latest = cache.of(change.jid());
            EventExecutor recorder = latest == null ? null : latest.loop();
            if (recorder == null || !recorder.inEventLoop()) {
                deliver(change, recipients);
            }
        });
    }

    private static void deliver(PresenceChange change, List<Recipient> recipients) {
        for (Recipient each : recipients) {
            each.watcher.session().congestion().queued().deliver(each.position, () -> each.watcher.changed(change));
        }
    }
}
