package org.trestle.xmpp.custody;

import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.protocol.connector.SequenceId;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.QueueTicket;

/**
 * The stanzas that wait in this node's queues and delay their senders' acknowledgements, because no other node has them. A stanza leaves
 * when it is settled, or when the {@link Custody} takes it. Thread-safe.
 */
public final class WaitingStanzas {
    /** The stanzas with one {@link Endpoint#acknowledgementScope} or sequence ID, oldest first. The map of senders guards the set. */
    private final class Sender implements WaitingStanza.Keeper {
        final String key;
        final Set<WaitingStanza> stanzas = new LinkedHashSet<>(2);

        Sender(String key) {
            this.key = key;
        }

        @Override
        public void onSettled(WaitingStanza stanza) {
            remove(key, stanza);
        }
    }

    private final Timers timers;
    private final Map<String, Sender> senders = new ConcurrentHashMap<>();
    private final AtomicLong lastNumber = new AtomicLong();

    private volatile Set<SenderAndComponent> abandoned = Set.of();

    public WaitingStanzas(Timers timers) {
        this.timers = timers;
    }

    /** Returns whether an acknowledgement may depend on this stanza. */
    public static boolean isAcknowledged(Envelope envelope) {
        return keyOf(envelope) != null;
    }

    /** A stanza has no endpoint as its source if a room has forwarded it, or if the bus has returned it. */
    private static @Nullable String keyOf(Envelope envelope) {
        if (envelope.source() instanceof Endpoint sender) {
            return sender.acknowledgementScope();
        }
        SequenceId sequence = envelope.sequence();
        return envelope.sequenceNumber() == 0 || sequence.isOfRefusals() || sequence.isOfDepartures()
                ? null
                : sequence.sender();
    }

    /**
     * Records a stanza that the calling event loop queues, and returns the ticket that the queue must release.
     *
     * @param numbered the stanza with the sequence number by which its recipient recognizes another node's copy
     * @param session null if the recipient is a component
     * @param collectReceipts releases the tickets of the queue's confirmed stanzas
     */
    public QueueTicket add(
            Envelope envelope,
            Envelope numbered,
            @Nullable BufferedRecipient session,
            EventExecutor loop,
            Runnable collectReceipts) {
        if (envelope.ticket().hold()) {
            return envelope.ticket();
        }
        String key = keyOf(envelope);
        if (key == null) {
            return QueueTicket.NONE;
        }
        WaitingStanza[] added = new WaitingStanza[1];
        senders.compute(key, (same, known) -> {
            Sender sender = known == null ? new Sender(key) : known;
            added[0] =
                    new WaitingStanza(nextNumber(), timers.nanos(), numbered, session, loop, collectReceipts, sender);
            sender.stanzas.add(added[0]);
            return sender;
        });
        abandonIfListed(added[0]);
        return added[0];
    }

    /**
     * Abandons the unacknowledged stanzas between these ends, as if this node had crashed. That includes those which its closing streams
     * still add, until {@link #stopAbandoning}.
     */
    void abandon(Set<SenderAndComponent> ends) {
        abandoned = Set.copyOf(ends);
        senders.keySet()
                .forEach(key -> find(key, any -> true, Integer.MAX_VALUE).forEach(this::abandonIfListed));
    }

    void stopAbandoning() {
        abandoned = Set.of();
    }

    private void abandonIfListed(WaitingStanza stanza) {
        if (!abandoned.isEmpty()
                && stanza.envelope().source() instanceof Endpoint sender
                && abandoned.contains(SenderAndComponent.of(
                        sender.address(), stanza.envelope().stanza()))) {
            stanza.abandon();
        }
    }

    long nextNumber() {
        return lastNumber.incrementAndGet();
    }

    /** Returns a value that separates the stanzas which have been queued so far from later ones. */
    public long mark() {
        return lastNumber.get();
    }

    private void remove(String key, WaitingStanza stanza) {
        senders.computeIfPresent(key, (same, sender) -> {
            sender.stanzas.remove(stanza);
            return sender.stanzas.isEmpty() ? null : sender;
        });
    }

    private static List<String> keysOf(Endpoint sender) {
        String scope = sender.acknowledgementScope();
        String sequence = sender.sequenceId();
        return scope == null || scope.equals(sequence) ? List.of(sequence) : List.of(scope, sequence);
    }

    /** A stanza that has come back from another event loop or node was handled earlier than its number shows. */
    private static Predicate<WaitingStanza> upTo(long mark) {
        return stanza -> stanza.number() <= mark || stanza.envelope().hops() > 0;
    }

    /** Returns a stanza up to the mark that still waits, which is one of the sender's oldest. Runs on the sender's event loop. */
    @Nullable
    WaitingStanza oldest(Endpoint sender, long mark) {
        if (!senders.isEmpty()) {
            for (String key : keysOf(sender)) {
                for (List<WaitingStanza> first = find(key, upTo(mark), 1);
                        !first.isEmpty();
                        first = find(key, upTo(mark), 1)) {
                    if (first.get(0).isWaiting()) {
                        return first.get(0);
                    }
                    remove(key, first.get(0)); // Another thread may be about to do that.
                }
            }
        }
        return null;
    }

    /** Removes the sender's stanzas up to the mark, and returns those that still wait, oldest first. Runs on its event loop. */
    List<WaitingStanza> removeAll(Endpoint sender, long mark) {
        if (senders.isEmpty()) {
            return List.of();
        }
        List<WaitingStanza> all = new ArrayList<>();
        for (String key : keysOf(sender)) {
            for (WaitingStanza each : find(key, upTo(mark), Integer.MAX_VALUE)) {
                if (each.isWaiting()) {
                    remove(key, each);
                    all.add(each);
                }
            }
        }
        all.removeIf(each -> each.isLeftToReplayBy(sender));
        all.sort(Comparator.comparingLong(WaitingStanza::number));
        return all;
    }

    private List<WaitingStanza> find(String key, Predicate<WaitingStanza> filter, int limit) {
        List<WaitingStanza> found = new ArrayList<>();
        senders.computeIfPresent(key, (same, sender) -> {
            for (WaitingStanza each : sender.stanzas) {
                if (filter.test(each) && found.add(each) && found.size() == limit) {
                    break;
                }
            }
            return sender;
        });
        return found;
    }

    /** Returns whether a stanza of the sender would be lost with this node. Runs on the sender's event loop. */
    public boolean has(Endpoint sender) {
        return oldest(sender, Long.MAX_VALUE) != null;
    }
}
