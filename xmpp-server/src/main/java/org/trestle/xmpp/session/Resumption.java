package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.endpoint.EndpointContext;
import org.trestle.xmpp.endpoint.StanzaSource;
import org.trestle.xmpp.policy.StreamManagementLimits;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamManagement;
import org.trestle.xmpp.stream.XmppStream;
import org.trestle.xmpp.stream.c2s.ResumeResult;
import org.trestle.xmpp.xml.Element;
import org.trestle.xmpp.xml.Namespaces;

/**
 * Stream management (XEP-0198) for one session. It counts inbound stanzas, keeps outbound stanzas until the client
 * acknowledges them, and lets the session outlive its connection for a limited time. Confined to the session's event
 * loop.
 */
final class Resumption implements StreamManagement {
    /**
     * With this many unacknowledged stanzas, an acknowledgement is requested immediately instead of at the next tick.
     */
    private static final int ACK_REQUEST_STANZAS = 16;

    private static final int ACK_REQUEST_BYTES = 64 * 1024;

    private final ClientSession session;
    private final EndpointContext context;
    private final StreamManagementLimits limits;
    private final UnacknowledgedQueue unacknowledged;
    private final ReplicaWriter replicaWriter;
    /** The stanzas delivered while the replica of a migrating session is in transit; null at all other times. */
    private @Nullable List<EarlyStanza> early;

    private @Nullable UnreplicatedStanzas unreplicated;
    private boolean enabled;
    private volatile Duration timeout = Duration.ZERO;
    private final InboundAckTracker inbound;
    private boolean requested;
    private boolean resending;
    private long requestedAt;
    private volatile boolean detached;
    private int outages;
    private Timers.@Nullable Timer end;

    Resumption(ClientSession session, EndpointContext context) {
        this.session = session;
        this.context = context;
        this.limits = context.limits().management();
        this.unacknowledged = new UnacknowledgedQueue(session.memory());
        this.replicaWriter = new ReplicaWriter(session, session.shared().replication());
        this.inbound = new InboundAckTracker(session, context, replicaWriter);
    }

    @Override
    public @Nullable Enabled enable(boolean resume, int seconds) {
        if (enabled) {
            return null;
        }
        enabled = true;
        inbound.begin();
        if (!resume || limits.resumption().isZero()) {
            return new Enabled(null, 0);
        }
        Duration asked = Duration.ofSeconds(seconds);
        Duration limit = session.maxResumptionTime();
        timeout = seconds == 0 || asked.compareTo(limit) > 0 ? limit : asked;
        replicaWriter.begin();
        return new Enabled(SessionMigration.resumptionId(session), (int) timeout.toSeconds());
    }

    @Override
    public boolean isEnabled() {
        return enabled;
    }

    @Override
    public int handled() {
        return enabled ? inbound.handled() : 0;
    }

    @Override
    public void whenDurable(IntConsumer task) {
        inbound.whenSafe(task);
    }

    InboundAckTracker inbound() {
        return inbound;
    }

    ReplicaWriter replicaWriter() {
        return replicaWriter;
    }

    Duration timeout() {
        return timeout;
    }

    /** Returns whether the session can outlive its connection. */
    boolean isResumable() {
        return !timeout.isZero();
    }

    /** Returns whether the session currently has no connection. */
    boolean isDetached() {
        return detached;
    }

    /**
     * Sends a stanza and keeps it until the client acknowledges it. Returns false if stream management is off and the
     * stream has closed.
     */
    boolean write(Stanza stanza, @Nullable StanzaSource source, boolean copy) {
        List<EarlyStanza> waiting = early;
        if (!enabled && waiting == null) {
            return session.stream().send(stanza);
        }
        UnacknowledgedQueue.Sent sent = new UnacknowledgedQueue.Sent(
                stanza,
                copy,
                context.timers().now(),
                session.shared().position().getAsLong());
        if (waiting != null) {
            waiting.add(new EarlyStanza(sent, replicaWriter.sender(), replicaWriter.number()));
            session.memory().retain(stanza);
            replicaWriter.from("", 0);
            return true;
        }
        unacknowledged.add(sent);
        replicaWriter.sent(sent, source);
        if (!detached) {
            send(stanza);
        } else if (isQueueFull()) {
            context.meters().detachedQueueFull();
            session.end(null);
        }
        return true;
    }

    private void send(Stanza stanza) {
        if (!isResumable()) {
            sendNow(stanza);
            return;
        }
        UnreplicatedStanzas waiting = unreplicated == null ? new UnreplicatedStanzas(this::sendNow) : unreplicated;
        unreplicated = waiting;
        waiting.add(stanza);
        session.shared().replication().whenReplicated(session, waiting);
    }

    private void sendNow(Stanza stanza) {
        session.stream().send(stanza);
        requestAckIfDue();
    }

    @Override
    public void ending() {
        while (unreplicated != null && unreplicated.size() > 0) {
            unreplicated.run();
        }
    }

    private void discardUnreplicated() {
        if (unreplicated != null) {
            unreplicated.clear();
            unreplicated = null;
        }
    }

    /** Requests an acknowledgement if enough stanzas or bytes are unacknowledged. */
    private void requestAckIfDue() {
        int written = unacknowledged.size() - (unreplicated == null ? 0 : unreplicated.size());
        if (!requested
                && !resending
                && (written >= ACK_REQUEST_STANZAS || (written > 0 && unacknowledged.bytes() >= ACK_REQUEST_BYTES))) {
            requestAck();
        }
    }

    /** Requests an acknowledgement from the client. */
    void requestAck() {
        requested = true;
        requestedAt = context.nanos();
        session.stream().requestAcknowledgement();
    }

    /** Requests an acknowledgement, unless a request is outstanding. */
    void requestAckOnce() {
        if (enabled && !requested) {
            requestAck();
        }
    }

    /**
     * Returns whether the client has been silent for too long after an acknowledgement request. If no request is
     * outstanding and stanzas are unacknowledged, this sends one. Called about once a second.
     */
    boolean isOverdue() {
        if (!enabled || detached) {
            return false;
        }
        if (requested) {
            long now = context.nanos();
            long limit = context.limits().pingTimeout().toNanos();
            return now - requestedAt > limit && now - session.lastReceivedNanos() > limit;
        }
        if (unacknowledged.size() > 0) {
            requestAck();
        }
        return false;
    }

    /** Returns whether the client has acknowledged every stanza. */
    boolean isFullyAcknowledged() {
        return unacknowledged.size() == 0;
    }

    int sent() {
        return unacknowledged.sent();
    }

    /** Returns whether the client has acknowledged at least {@code count} stanzas. */
    boolean hasAcknowledged(int count) {
        return unacknowledged.acknowledged() - count >= 0;
    }

    /** Returns whether the unacknowledged stanzas have reached one of the {@link StreamManagementLimits}. */
    boolean isQueueFull() {
        return unacknowledged.size() >= limits.stanzas() || unacknowledged.bytes() >= limits.bytes();
    }

    @Override
    public @Nullable StreamError acknowledged(int count) {
        if (!unacknowledged.acknowledge(count)) {
            return tooHigh(count);
        }
        // A client can claim stanzas that are still withheld. They are no longer charged, so they must not stay here.
        while (unreplicated != null && unreplicated.size() > unacknowledged.size()) {
            unreplicated.run();
        }
        requested = false;
        replicaWriter.countsChanged();
        requestAckIfDue();
        session.writable();
        return null;
    }

    // Replication and migration between nodes.

    /** Buffers outbound stanzas until the replica of this migrating session has been restored. */
    void awaitReplica() {
        early = new ArrayList<>();
    }

    /**
     * Returns false if the stanza is a duplicate. While the replica is in transit this returns true, and
     * {@link #restore} filters the duplicates.
     */
    boolean isNew(String sender, int number) {
        if (early != null) {
            replicaWriter.from(sender, number);
            return true;
        }
        return replicaWriter.isNew(sender, number);
    }

    /**
     * Restores the state of a migrated session.
     *
     * @param acknowledged the number of stanzas that the client reports as received, or null if it is not connected
     */
    void restore(SessionReplica copy, SessionState state, @Nullable Integer acknowledged) {
        enabled = true;
        timeout = Duration.ofSeconds(state.resumptionSeconds());
        inbound.restore(state.uncounted(), copy.handled(), copy.committed());
        unacknowledged.restore(
                copy.acknowledged(),
                copy.unacknowledged(),
                acknowledged,
                context.timers().now());
        replicaWriter.restore(copy);
        for (EarlyStanza each : EarlyStanza.inOrder(drainEarly())) {
            if (each.sequenceNumber() == 0 || replicaWriter.isNew(each.sender(), each.sequenceNumber())) {
                unacknowledged.add(each.sent());
            }
        }
        replicaWriter.from("", 0);
        replicaWriter.begin();
        if (acknowledged == null) {
            detach();
        } else {
            resend();
        }
    }

    /**
     * Returns a snapshot from which another node can continue the session. Its handled count excludes stanzas that
     * their recipients' nodes have not acknowledged. The client must resend those, because later stanzas would
     * otherwise overtake them.
     */
    SessionReplica copy() {
        SessionReplica copy = replicaWriter.copy(inbound.delivered(), unacknowledged.acknowledged());
        copy.committed(inbound.committed());
        unacknowledged.all().forEach(copy::add);
        copy.add(session.shared().failover().presenceSenders(session));
        return copy;
    }

    void writeReplicationRecords() {
        replicaWriter.write(inbound.delivered(), unacknowledged.acknowledged());
    }

    /** Returns the error for a client that acknowledges more stanzas than it was sent (XEP-0198 6). */
    private StreamError tooHigh(int count) {
        String sent = Integer.toUnsignedString(unacknowledged.sent());
        String claimed = Integer.toUnsignedString(count);
        return new StreamError(
                StreamError.Condition.UNDEFINED_CONDITION,
                "You acknowledged " + claimed + " stanzas, but I only sent you " + sent + " so far.",
                null,
                Element.of("handled-count-too-high", Namespaces.STREAM_MANAGEMENT)
                        .attribute("h", claimed)
                        .attribute("send-count", sent)
                        .build());
    }

    /** Detaches the session from its lost connection and starts the resumption timeout. */
    void detach() {
        discardUnreplicated();
        detached = true;
        requested = false;
        int outage = ++outages;
        end = context.timers()
                .after(
                        timeout,
                        () -> session.onLoop(() -> {
                            if (detached && outage == outages) {
                                context.meters().resumptionExpired();
                                session.end(null);
                            }
                        }));
        context.meters().lost();
        session.disconnected();
    }

    /**
     * Resumes the session on another stream (XEP-0198 5).
     *
     * @param acknowledged the number of stanzas that the client has received
     */
    ResumeResult resume(XmppStream other, int acknowledged) {
        if (session.isClosed() || !isResumable()) {
            return new ResumeResult.Failed(StanzaError.Condition.ITEM_NOT_FOUND, handled());
        }
        StreamError error = acknowledged(acknowledged);
        if (error != null) {
            return new ResumeResult.Broken(error);
        }
        if (!detached) {
            session.disconnected();
            session.stream()
                    .abandon(StreamError.of(
                            StreamError.Condition.CONFLICT, "this session was resumed on another stream"));
        }
        detached = false;
        requested = false;
        cancel();
        session.reconnected(other);
        resend();
        session.setCsiQueue(null);
        context.meters().resumed();
        return new ResumeResult.Resumed(session, inbound.acknowledgeAllOnResume());
    }

    /**
     * Resends the unacknowledged stanzas. No acknowledgement is requested meanwhile, because the request would overtake
     * the response to {@code <resume/>}, which the stanzas wait for.
     */
    private void resend() {
        discardUnreplicated();
        resending = true;
        unacknowledged.all().forEach(sent -> send(sent.stanza()));
        resending = false;
    }

    /** Discards the queued stanzas of a session that has moved to another node. */
    void discard() {
        discardUnreplicated();
        cancel();
        unacknowledged.drain();
        drainEarly();
    }

    private List<EarlyStanza> drainEarly() {
        List<EarlyStanza> waiting = early == null ? List.of() : early;
        early = null;
        waiting.forEach(each -> session.memory().release(each.sent().stanza()));
        return waiting;
    }

    /** Ends the session and returns the stanzas that the client may not have received. */
    List<UnacknowledgedQueue.Sent> end() {
        cancel();
        replicaWriter.end();
        List<UnacknowledgedQueue.Sent> left = new ArrayList<>(unacknowledged.drain());
        drainEarly().forEach(each -> left.add(each.sent()));
        return left;
    }

    private void cancel() {
        Timers.Timer timer = end;
        end = null;
        if (timer != null) {
            timer.cancel();
        }
    }
}
