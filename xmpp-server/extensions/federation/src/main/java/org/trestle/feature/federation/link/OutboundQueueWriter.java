package org.trestle.feature.federation.link;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import org.trestle.cluster.api.LeaseState;
import org.trestle.feature.federation.session.OutboundStream;

/**
 * Writes a link's queue to one stream, within a {@link SendWindow}, and removes the stanzas that the peer has
 * acknowledged. Without stream management, a stanza is removed when it is written, and only the small buffers of the
 * connection limit what is in flight. Confined to the event loop.
 */
final class OutboundQueueWriter {
    /**
     * The minimum interval between acknowledgement requests. It is short in order to keep few stanzas unacknowledged,
     * because their delivery is uncertain after a crash.
     */
    private static final long REQUEST_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /**
     * An acknowledgement is also requested after this many bytes, so that a peer with a rate limit reports its progress
     * while it reads a backlog.
     */
    private static final int REQUEST_BYTES = 8 * 1024;

    /** A peer is given the time to read a large stanza at this rate before it counts as stalled. */
    private static final int MIN_BYTES_PER_SECOND = 4 * 1024;

    private final OutboundLinkDependencies services;
    private final OutboundStream session;
    private final QueueReplicator replicator;
    private final LinkProgress progress;
    private final Deque<QueuedStanza> unsent;
    private final SendWindow window = new SendWindow();

    /** The number of stanzas at the head of {@link #unsent} that the standby nodes have acknowledged. */
    private int replicated;

    private int unrequestedBytes;
    private int lastWriteBytes;
    private boolean awaitingStandby;
    private boolean flushScheduled;
    private boolean requestScheduled;
    private boolean stopped;
    private long requestNanos;
    private long progressNanos;

    OutboundQueueWriter(
            OutboundLinkDependencies services,
            OutboundStream session,
            OutboundQueue queue,
            QueueReplicator replicator,
            LinkProgress progress) {
        this.services = services;
        this.session = session;
        this.replicator = replicator;
        this.progress = progress;
        this.unsent = new ArrayDeque<>(queue.stanzas().all());
        this.progressNanos = services.federation.nanos();
        this.requestNanos = progressNanos - REQUEST_INTERVAL_NANOS;
    }

    void add(QueuedStanza stanza) {
        if (isIdle()) {
            progressNanos = services.federation.nanos();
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

    /** Writes queued stanzas to the stream for as long as it is writable and the window is open. */
    void write() {
        LeaseState lease = services.cluster.leaseState();
        if (!stopped && lease == LeaseState.IN_DOUBT) {
            services.cluster.awaitLeaseDecision().thenRun(() -> services.federation.execute(this::write));
        }
        if (stopped || lease != LeaseState.VALID) {
            return; // Without a valid lease, write nothing: a standby node may already be sending these stanzas.
        }
        // On a resumable stream, write a stanza only after it has been replicated to the standby nodes. When a standby
        // resumes the stream, the peer reports only how many stanzas it has received. That count is usable only if the
        // replica contains every stanza that was written.
        boolean withhold = replicator.hasReplica() && session.isInitiated() && session.resumptionId() != null;
        long now = services.federation.nanos();
        int written = 0;
        int bytes = 0;
        while (!unsent.isEmpty() && (!withhold || written < replicated) && window.isOpen() && session.isWritable()) {
            bytes += send(unsent.remove(), now);
            written++;
        }
        replicated = Math.max(0, replicated - written);
        if (session.isManaged()) {
            requestAcknowledgementSoon();
        } else if (written > 0) {
            lastWriteBytes = bytes;
            accepted(written, now);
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

    private int send(QueuedStanza stanza, long now) {
        int bytes = stanza.bytes();
        session.send(stanza.stanza());
        if (session.isManaged()) {
            window.written(bytes, now);
            unrequestedBytes += bytes;
            if (unrequestedBytes >= REQUEST_BYTES) {
                requestAcknowledgement();
            }
        }
        return bytes;
    }

    private void requestAcknowledgementSoon() {
        if (requestScheduled || unrequestedBytes == 0) {
            return;
        }
        long delay = requestNanos + REQUEST_INTERVAL_NANOS - services.federation.nanos();
        if (delay <= 0) {
            requestAcknowledgement();
        } else {
            requestScheduled = true;
            services.federation.after(Duration.ofNanos(delay), () -> {
                requestScheduled = false;
                requestAcknowledgementSoon();
            });
        }
    }

    private void requestAcknowledgement() {
        requestNanos = services.federation.nanos();
        unrequestedBytes = 0;
        session.requestAcknowledgement();
    }

    void acknowledged(int stanzas) {
        int count = Math.min(stanzas, window.stanzas());
        if (count > 0) {
            long now = services.federation.nanos();
            window.acknowledged(count, now);
            accepted(count, now);
            write();
        }
    }

    private void accepted(int stanzas, long now) {
        progressNanos = now;
        progress.accepted(now);
        replicator.trim(stanzas);
    }

    /** Returns the number of stanzas that were written but not acknowledged. */
    int unacknowledged() {
        return window.stanzas();
    }

    private boolean isIdle() {
        return unsent.isEmpty() && window.stanzas() == 0;
    }

    /**
     * Returns whether stanzas have waited for longer than the timeout without the peer accepting any. The timeout is
     * extended by the time that a slow peer needs to read the stanzas that it would accept next.
     */
    boolean isStalled(long now, long timeoutNanos) {
        int next = session.isManaged() ? window.largestOfOldest(REQUEST_BYTES) : lastWriteBytes;
        return !isIdle() && now - progressNanos > timeoutNanos + TimeUnit.SECONDS.toNanos(next / MIN_BYTES_PER_SECOND);
    }

    /** Writes no further stanzas. */
    void stop() {
        stopped = true;
    }
}
