package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.time.Timers;
import org.trestle.xmpp.stanza.Stanza;
import org.trestle.xmpp.stanza.StanzaError;
import org.trestle.xmpp.stream.ResumeResult;
import org.trestle.xmpp.stream.StreamError;
import org.trestle.xmpp.stream.StreamManagement;
import org.trestle.xmpp.stream.XmppStream;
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
    private static final int ASK_STANZAS = 16;

    private static final int ASK_BYTES = 64 * 1024;

    private final ClientSession session;
    private final SessionContext context;
    private final ManagementLimits limits;
    private final Unacknowledged unacknowledged;
    private final SessionReport report;
    /** The stanzas delivered while the replica of a migrating session is in transit; null at all other times. */
    private @Nullable List<Early> early;

    private @Nullable Withheld withheld;
    private boolean enabled;
    private volatile Duration time = Duration.ZERO;
    private final Taken taken;
    private boolean requested;
    private boolean resending;
    private long requestedAt;
    private volatile boolean away;
    private int outages;
    private Timers.@Nullable Timer end;

    Resumption(ClientSession session, SessionContext context) {
        this.session = session;
        this.context = context;
        this.limits = context.limits().management();
        this.unacknowledged = new Unacknowledged(session.memory());
        this.report = new SessionReport(session, context.copies());
        this.taken = new Taken(session, context, report);
    }

    @Override
    public @Nullable Enabled enable(boolean resume, int seconds) {
        if (enabled) {
            return null;
        }
        enabled = true;
        taken.begin();
        if (!resume || limits.resumption().isZero()) {
            return new Enabled(null, 0);
        }
        Duration asked = Duration.ofSeconds(seconds);
        Duration most = session.resumable();
        time = seconds == 0 || asked.compareTo(most) > 0 ? most : asked;
        report.begin();
        return new Enabled(Returning.nameOf(session), (int) time.toSeconds());
    }

    @Override
    public boolean isEnabled() {
        return enabled;
    }

    @Override
    public int handled() {
        return enabled ? taken.handled() : 0;
    }

    @Override
    public void whenSafe(IntConsumer task) {
        taken.whenSafe(task);
    }

    Taken taken() {
        return taken;
    }

    SessionReport report() {
        return report;
    }

    Duration time() {
        return time;
    }

    /** Returns whether the session can outlive its connection. */
    boolean isResumable() {
        return !time.isZero();
    }

    /** Returns whether the session currently has no connection. */
    boolean isAway() {
        return away;
    }

    /**
     * Sends a stanza and keeps it until the client acknowledges it. Returns false if stream management is off and the
     * stream has closed.
     */
    boolean write(Stanza stanza, @Nullable Source source, boolean copy) {
        List<Early> waiting = early;
        if (!enabled && waiting == null) {
            return session.stream().send(stanza);
        }
        Unacknowledged.Sent sent = new Unacknowledged.Sent(
                stanza, copy, context.timers().now(), context.position().getAsLong());
        if (waiting != null) {
            waiting.add(new Early(sent, report.sender(), report.number()));
            session.memory().retain(stanza);
            report.from("", 0);
            return true;
        }
        unacknowledged.add(sent);
        report.sent(sent, source);
        if (!away) {
            send(stanza);
        } else if (isCrowded()) {
            context.meters().crowded();
            session.end(null);
        }
        return true;
    }

    private void send(Stanza stanza) {
        if (!isResumable()) {
            sendNow(stanza);
            return;
        }
        Withheld waiting = withheld == null ? new Withheld(this::sendNow) : withheld;
        withheld = waiting;
        waiting.add(stanza);
        context.copies().whenKnown(session, waiting);
    }

    private void sendNow(Stanza stanza) {
        session.stream().send(stanza);
        askWhenMany();
    }

    @Override
    public void ending() {
        while (withheld != null && withheld.size() > 0) {
            withheld.run();
        }
    }

    private void streamGone() {
        if (withheld != null) {
            withheld.forget();
            withheld = null;
        }
    }

    /** Requests an acknowledgement if enough stanzas or bytes are unacknowledged. */
    private void askWhenMany() {
        int given = unacknowledged.size() - (withheld == null ? 0 : withheld.size());
        if (!requested && !resending && (given >= ASK_STANZAS || (given > 0 && unacknowledged.bytes() >= ASK_BYTES))) {
            ask();
        }
    }

    /** Requests an acknowledgement from the client. */
    void ask() {
        requested = true;
        requestedAt = context.nanos();
        session.stream().request();
    }

    /** Requests an acknowledgement, unless a request is outstanding. */
    void askOnce() {
        if (enabled && !requested) {
            ask();
        }
    }

    /**
     * Returns whether the client has been silent for too long after an acknowledgement request. If no request is
     * outstanding and stanzas are unacknowledged, this sends one. Called about once a second.
     */
    boolean isOverdue() {
        if (!enabled || away) {
            return false;
        }
        if (requested) {
            long now = context.nanos();
            long most = context.limits().answer().toNanos();
            return now - requestedAt > most && now - session.lastHeard() > most;
        }
        if (unacknowledged.size() > 0) {
            ask();
        }
        return false;
    }

    /** Returns whether the client has acknowledged every stanza. */
    boolean hasAll() {
        return unacknowledged.size() == 0;
    }

    int sent() {
        return unacknowledged.sent();
    }

    /** Returns whether the client has acknowledged at least {@code count} stanzas. */
    boolean has(int count) {
        return unacknowledged.acknowledged() - count >= 0;
    }

    /** Returns whether the unacknowledged stanzas have reached one of the {@link ManagementLimits}. */
    boolean isCrowded() {
        return unacknowledged.size() >= limits.stanzas() || unacknowledged.bytes() >= limits.bytes();
    }

    @Override
    public @Nullable StreamError acknowledged(int count) {
        if (!unacknowledged.acknowledge(count)) {
            return tooHigh(count);
        }
        // A client can claim stanzas that are still withheld. They are no longer charged, so they must not stay here.
        while (withheld != null && withheld.size() > unacknowledged.size()) {
            withheld.run();
        }
        requested = false;
        report.counted();
        askWhenMany();
        session.writable();
        return null;
    }

    // Replication and migration between nodes.

    /** Buffers outbound stanzas until the replica of this migrating session has been restored. */
    void awaitCopy() {
        early = new ArrayList<>();
    }

    /**
     * Returns false if the stanza is a duplicate. While the replica is in transit this returns true, and
     * {@link #restore} filters the duplicates.
     */
    boolean isNew(String sender, int number) {
        if (early != null) {
            report.from(sender, number);
            return true;
        }
        return report.isNew(sender, number);
    }

    /**
     * Restores the state of a migrated session.
     *
     * @param acknowledged the number of stanzas that the client reports as received, or null if it is not connected
     */
    void restore(SessionCopy copy, SessionState state, @Nullable Integer acknowledged) {
        enabled = true;
        time = Duration.ofSeconds(state.seconds());
        taken.restore(state.uncounted(), copy.handled(), copy.committed());
        unacknowledged.restore(
                copy.acknowledged(),
                copy.unacknowledged(),
                acknowledged,
                context.timers().now());
        report.restore(copy);
        for (Early each : Early.inOrder(drainEarly())) {
            if (each.number() == 0 || report.isNew(each.sender(), each.number())) {
                unacknowledged.add(each.sent());
            }
        }
        report.from("", 0);
        report.begin();
        if (acknowledged == null) {
            lost();
        } else {
            resend();
        }
    }

    /**
     * Returns a snapshot from which another node can continue the session. Its handled count excludes stanzas that
     * their recipients' nodes have not acknowledged. The client must resend those, because later stanzas would
     * otherwise overtake them.
     */
    SessionCopy copy() {
        SessionCopy copy = report.copy(taken.had(), unacknowledged.acknowledged());
        copy.committed(taken.committed());
        unacknowledged.all().forEach(copy::add);
        copy.add(context.switchboard().presentTo(session));
        return copy;
    }

    void writeReport() {
        report.write(taken.had(), unacknowledged.acknowledged());
    }

    /** Returns the error for a client that acknowledges more stanzas than it was sent (XEP-0198 6). */
    private StreamError tooHigh(int count) {
        String sent = Integer.toUnsignedString(unacknowledged.sent());
        String said = Integer.toUnsignedString(count);
        return new StreamError(
                StreamError.Condition.UNDEFINED_CONDITION,
                "You acknowledged " + said + " stanzas, but I only sent you " + sent + " so far.",
                null,
                Element.of("handled-count-too-high", Namespaces.STREAM_MANAGEMENT)
                        .attribute("h", said)
                        .attribute("send-count", sent)
                        .build());
    }

    /** Detaches the session from its lost connection and starts the resumption timeout. */
    void lost() {
        streamGone();
        away = true;
        requested = false;
        int outage = ++outages;
        end = context.timers()
                .after(
                        time,
                        () -> session.onLoop(() -> {
                            if (away && outage == outages) {
                                context.meters().resumptionOver();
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
        if (!away) {
            session.disconnected();
            session.stream()
                    .abandon(StreamError.of(
                            StreamError.Condition.CONFLICT, "this session was resumed on another stream"));
        }
        away = false;
        requested = false;
        cancel();
        session.reconnected(other);
        resend();
        session.queue(null);
        context.meters().resumed();
        return new ResumeResult.Resumed(session, taken.again());
    }

    /**
     * Resends the unacknowledged stanzas. No acknowledgement is requested meanwhile, because the request would overtake
     * the response to {@code <resume/>}, which the stanzas wait for.
     */
    private void resend() {
        streamGone();
        resending = true;
        unacknowledged.all().forEach(sent -> send(sent.stanza()));
        resending = false;
    }

    /** Discards the queued stanzas of a session that has moved to another node. */
    void forget() {
        streamGone();
        cancel();
        unacknowledged.drain();
        drainEarly();
    }

    private List<Early> drainEarly() {
        List<Early> waiting = early == null ? List.of() : early;
        early = null;
        waiting.forEach(each -> session.memory().release(each.sent().stanza()));
        return waiting;
    }

    /** Ends the session and returns the stanzas that the client may not have received. */
    List<Unacknowledged.Sent> end() {
        cancel();
        report.end();
        List<Unacknowledged.Sent> left = new ArrayList<>(unacknowledged.drain());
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
