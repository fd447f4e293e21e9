package org.trestle.xmpp.federation.link;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.trestle.xmpp.federation.session.OutboundStream;

/**
 * Writes a link's queue to one stream, and removes the stanzas that the peer has acknowledged. Without stream management, a
 * stanza is removed when it is written. Confined to the event loop.
 */
final class OutboundQueueWriter {
    /**
     * The minimum interval between acknowledgement requests. It is short in order to keep few stanzas unacknowledged,
     * because their delivery is uncertain after a crash.
     */
    private static final long REQUEST_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final OutboundLinkDependencies services;
    private final OutboundStream session;
    private final QueueReplicator replicator;
    private final Deque<QueuedStanza> unsent;

    /** The number of stanzas at the head of {@link #unsent} that the standby node has acknowledged. */
    private int replicated;

    private int unacknowledged;
    private boolean awaitingStandby;
    private boolean flushScheduled;
    private boolean requestScheduled;
    private boolean unrequested;
    private boolean stopped;
    private long requestNanos;
    private long progressNanos;

    OutboundQueueWriter(
            OutboundLinkDependencies services,
            OutboundStream session,
            OutboundQueue queue,
            QueueReplicator replicator) {
        this.services = services;
        this.session = session;
        this.replicator = replicator;
        this.unsent = new ArrayDeque<>(queue.stanzas().all());
        this.progressNanos = services.federation.nanos();
        this.requestNanos = progressNanos - REQUEST_INTERVAL_NANOS;
    }

    void add(QueuedStanza stanza) {
        if (unsent.isEmpty() && unacknowledged == 0) {
            progressNanos = stanza.queuedNanos();
        }
        unsent.add(stanza);
        if (!flushScheduled) {
            flushScheduled = true;
            services.federation.execute(() -> {
                flushScheduled = false;
                write();
            });
        }
    }

    /** Writes queued stanzas to the stream for as long as it is writable. */
    void write() {
        if (stopped || !services.cluster.hasValidLease()) {
            return; // Without a valid lease, write nothing: the standby node may already be sending these stanzas.
        }
        // On a resumable stream, write a stanza only after it has been replicated to the standby node. When the standby
        // resumes the stream, the peer reports only how many stanzas it has received. That count is usable only if the
        // replica contains every stanza that was written.
        boolean withhold = replicator.hasReplica() && session.isInitiated() && session.resumptionId() != null;
        int written = 0;
        while (!unsent.isEmpty() && (!withhold || written < replicated) && session.isWritable()) {
            session.send(unsent.remove().stanza());
            written++;
        }
        replicated = Math.max(0, replicated - written);
        if (written > 0 && session.isManaged()) {
            unacknowledged += written;
            unrequested = true;
            requestAcknowledgement();
        } else if (written > 0) {
            progressNanos = services.federation.nanos();
            replicator.trim(written);
        }
        if (withhold && !awaitingStandby && replicated < unsent.size()) {
            int more = unsent.size() - replicated;
            awaitingStandby = true;
            replicator.whenReplicated(() -> {
                awaitingStandby = false;
                replicated = Math.min(unsent.size(), replicated + more);
                write();
            });
        }
    }

    private void requestAcknowledgement() {
        if (requestScheduled || !unrequested) {
            return;
        }
        long now = services.federation.nanos();
        long delay = requestNanos + REQUEST_INTERVAL_NANOS - now;
        if (delay <= 0) {
            requestNanos = now;
            unrequested = false;
            session.requestAcknowledgement();
        } else {
            requestScheduled = true;
            services.federation.after(Duration.ofNanos(delay), () -> {
                requestScheduled = false;
                requestAcknowledgement();
            });
        }
    }

    void acknowledged(int stanzas) {
        int count = Math.min(stanzas, unacknowledged);
        if (count > 0) {
            unacknowledged -= count;
            progressNanos = services.federation.nanos();
            replicator.trim(count);
        }
    }

    /** Returns the number of stanzas that were written but not acknowledged. */
    int unacknowledged() {
        return unacknowledged;
    }

    /** Returns how long stanzas have waited without the peer accepting any, or 0 if none are waiting. */
    long stalledNanos(long now) {
        return unsent.isEmpty() && unacknowledged == 0 ? 0 : now - progressNanos;
    }

    /** Writes no further stanzas. */
    void stop() {
        stopped = true;
    }
}
