package org.trestle.xmpp.route.component;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ObjIntConsumer;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.xmpp.route.bus.DeliveryReceipt;
import org.trestle.xmpp.route.bus.Envelope;
import org.trestle.xmpp.route.bus.Frame;
import org.trestle.xmpp.route.bus.RecipientSelectionMode;
import org.trestle.xmpp.route.bus.RoutingFrameSender;
import org.trestle.xmpp.route.delivery.StanzaDispatcher;

/** Sends numbered stanzas to the connections of components, on this node or another, and collects their receipts. Thread-safe. */
final class ComponentTransfers {
    /** The stanzas that one {@link ComponentQueue} sends to one connection. A receipt covers all earlier stanzas too. */
    static final class Transfer {
        private final long id;
        private final int recovery;
        private final ComponentConnectionEntry to;
        private final Runnable onReceipt;
        private final ObjIntConsumer<Transfer> onRefusal;
        private final AtomicBoolean isAwaited = new AtomicBoolean();
        private final AtomicInteger confirmed = new AtomicInteger();

        // These counts are confined to the queue's event loop.
        private int sent;
        private int removed;

        private Transfer(
                long id,
                int recovery,
                ComponentConnectionEntry to,
                Runnable onReceipt,
                ObjIntConsumer<Transfer> onRefusal) {
            this.id = id;
            this.recovery = recovery;
            this.to = to;
            this.onReceipt = onReceipt;
            this.onRefusal = onRefusal;
        }

        ComponentConnectionEntry to() {
            return to;
        }

        /** Returns whether one more stanza is confirmed than the earlier calls have reported. */
        boolean removeReceipt() {
            boolean hasReceipt = confirmed.get() - removed > 0;
            removed += hasReceipt ? 1 : 0;
            return hasReceipt;
        }

        /** Returns how many stanzas were sent after the one with this number. */
        int sentAfter(int number) {
            return sent - number;
        }

        private void refuse(int number) {
            onRefusal.accept(this, number);
        }

        void reportNextReceipt() {
            isAwaited.set(true);
        }

        private void confirm(int number) {
            confirmed.accumulateAndGet(number, (known, next) -> next - known > 0 ? next : known);
            if (isAwaited.compareAndSet(true, false)) {
                onReceipt.run();
            }
        }
    }

    private record LocalReceipt(Transfer transfer, int number) implements DeliveryReceipt {
        @Override
        public void confirm() {
            transfer.confirm(number);
        }

        @Override
        public void reportRefusal() {
            transfer.refuse(number);
        }
    }

    private final RoutingFrameSender link;
    private final StanzaDispatcher delivery;
    private final Map<Long, Transfer> transfers = new ConcurrentHashMap<>();

    /** Distinguishes the IDs of this process's transfers from those of earlier processes on this node. */
    private final int processId = ThreadLocalRandom.current().nextInt();

    private final AtomicInteger lastTransferNumber = new AtomicInteger();

    /** How often this node has recovered from fencing. */
    private final AtomicInteger recoveries = new AtomicInteger();

    private volatile boolean isFenced;

    ComponentTransfers(RoutingFrameSender link, StanzaDispatcher delivery) {
        this.link = link;
        this.delivery = delivery;
    }

    /**
     * @param onReceipt runs on any thread after {@link Transfer#reportNextReceipt}
     * @param onRefusal gets the number of each stanza that the connection's node has returned, on any thread
     */
    Transfer begin(ComponentConnectionEntry to, Runnable onReceipt, ObjIntConsumer<Transfer> onRefusal) {
        long id = (long) processId << Integer.SIZE | Integer.toUnsignedLong(lastTransferNumber.incrementAndGet());
        Transfer transfer = new Transfer(id, recoveries.get(), to, onReceipt, onRefusal);
        transfers.put(id, transfer);
        return transfer;
    }

    void end(Transfer transfer) {
        transfers.remove(transfer.id);
    }

    /** Returns whether this process has begun the transfer. Only then can it resend the stanzas. */
    boolean isOwn(long id) {
        return (int) (id >> Integer.SIZE) == processId;
    }

    /** Returns whether the path to a connection has room for the stanza at the priority of its sender. */
    boolean admits(ComponentConnectionEntry to, Envelope envelope) {
        return delivery.isLocal(to.node()) || link.admits(to.node(), envelope);
    }

    /** Sends the next stanza, and returns false if the connection cannot be reached. Runs on the queue's event loop. */
    boolean send(Transfer transfer, Envelope envelope) {
        ComponentConnectionEntry to = transfer.to;
        int number = transfer.sent + 1;
        boolean isSent;
        if (delivery.isLocal(to.node())) {
            Envelope tracked = envelope.withReceipt(new LocalReceipt(transfer, number));
            isSent = delivery.deliverTo(to.node(), to.connection(), RecipientSelectionMode.ONLY, tracked);
        } else {
            isSent = link.send(to, envelope, transfer.id, number);
        }
        transfer.sent += isSent ? 1 : 0;
        return isSent;
    }

    void confirm(Frame.Receipts receipts) {
        receipts.numbersByQueue().forEach((id, number) -> {
            Transfer transfer = transfers.get(id);
            if (transfer != null) {
                transfer.confirm(number);
            }
        });
    }

    void onRefusal(Frame.Refusal refusal) {
        Transfer transfer = transfers.get(refusal.queueId());
        if (transfer != null) {
            transfer.refuse(refusal.number());
        }
    }

    /** Returns the connections that have a transfer. */
    List<ComponentConnectionEntry> connections() {
        return transfers.values().stream().map(Transfer::to).toList();
    }

    /** Records whether this node is serving. */
    void serving(boolean now) {
        if (now && isFenced) {
            recoveries.incrementAndGet();
        }
        isFenced = !now;
    }

    /** Returns whether this node was fenced during the transfer. The bus has then discarded the frames in flight. */
    boolean isInterrupted(Transfer transfer) {
        return transfer.recovery != recoveries.get();
    }
}
