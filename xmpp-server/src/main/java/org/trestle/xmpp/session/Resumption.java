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
 * Stream management of one session (XEP-0198): counts what came, keeps what was sent until the client has it, and lets the
 * session outlive its connection for a while. Confined to the loop of the session.
 */
final class Resumption implements StreamManagement {
    /** From so many stanzas on the client is asked at once what it has; fewer can wait for the next second. */
    private static final int ASK_STANZAS = 16;

    private static final int ASK_BYTES = 64 * 1024;

    private final ClientSession session;
    private final SessionContext context;
    private final ManagementLimits limits;
    private final Unacknowledged unacknowledged;
    private final SessionReport report;
    /** What is sent while it is not known yet what was sent before, by another node; null when it is. */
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

    /** Whether the session can go on without a connection. */
    boolean isResumable() {
        return !time.isZero();
    }

    /** Whether the session has no connection now. */
    boolean isAway() {
        return away;
    }

    /** Gives a stanza to the stream, and keeps it until the client has it; false when it is lost, because the stream is over. */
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

    /** Asks the client what it has, when that is due. */
    private void askWhenMany() {
        int given = unacknowledged.size() - (withheld == null ? 0 : withheld.size());
        if (!requested && !resending && (given >= ASK_STANZAS || (given > 0 && unacknowledged.bytes() >= ASK_BYTES))) {
            ask();
        }
    }

    /** Asks the client what it has. */
    void ask() {
        requested = true;
        requestedAt = context.nanos();
        session.stream().request();
    }

    /** Asks the client what it has, unless it owes an answer. */
    void askOnce() {
        if (enabled && !requested) {
            ask();
        }
    }

    /** About once a second: whether the client was asked and has said nothing for too long. If it was not, it is asked. */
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

    /** Whether the client has acknowledged all that it was sent. */
    boolean hasAll() {
        return unacknowledged.size() == 0;
    }

    int sent() {
        return unacknowledged.sent();
    }

    /** Whether the client has acknowledged that many. */
    boolean has(int count) {
        return unacknowledged.acknowledged() - count >= 0;
    }

    /** More waits for an acknowledgement than is good. */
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

    // One node after the other.

    /** What another node knows of the session is under way; stanzas wait for it. */
    void awaitCopy() {
        early = new ArrayList<>();
    }

    /** Whether the session has not had this one. While that is not known, it is found out later. */
    boolean isNew(String sender, int number) {
        if (early != null) {
            report.from(sender, number);
            return true;
        }
        return report.isNew(sender, number);
    }

    /** Goes on where that one was. {@code acknowledged}: what the client says that it has; null when it is not here. */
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

    /** All that another node needs to go on. What others have not had yet the client sends again: later ones would overtake it. */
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

    /** XEP-0198 6. */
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

    /** The connection is lost; the session waits for another one, for a while. */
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

    /** XEP-0198 5: the session goes on with another stream; {@code acknowledged}: how many stanzas the client has. */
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
                    .abandon(
                            StreamError.of(StreamError.Condition.CONFLICT, "this session goes on with another stream"));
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

    /** A request would overtake the answer to {@code <resume/>}, which stanzas wait for. */
    private void resend() {
        streamGone();
        resending = true;
        unacknowledged.all().forEach(sent -> send(sent.stanza()));
        resending = false;
    }

    /** It goes on elsewhere. */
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

    /** The session is over; gives what the client may not have. */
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
