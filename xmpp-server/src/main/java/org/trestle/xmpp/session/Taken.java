package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;
import java.util.function.IntConsumer;

/**
 * How many stanzas of its client a session has taken, and what the client may forget (XEP-0198 4). Whoever goes on with the session
 * after this node must not ask for less than the client was told, nor for more than others have: what was on its way to them is lost
 * with this node. So the heir is told what others have had, and the client what the heir knows. Others know by its number what comes
 * twice. Counts are unsigned numbers of 32 bits that begin again at zero. Confined to the loop of the session.
 */
final class Taken {
    /** So long a client waits for an acknowledgement of all that it has sent. */
    private static final Duration LATE = Duration.ofSeconds(3);
    /** Who asks again and again hears of the last ones. */
    private static final int MOST_REQUESTS = 64;

    /** After this many further stanzas {@link #committed} is forgotten, long before the numbers wrap around. */
    private static final int MAX_RESENT_STANZAS = 1 << 20;

    /** Somebody who waits until so many stanzas are safe. */
    private record Request(int count, IntConsumer answer) {}

    private final ClientSession session;
    private final SessionContext context;
    private final SessionReport report;
    private final UnderWay underWay = new UnderWay();
    private final Deque<Request> requests = new ArrayDeque<>(0);
    private long waitingSince;
    private int all;
    /** So many of all came before they were counted. */
    private int uncounted;
    /** So many others have had. The heir is told. */
    private int had;
    /** So many the heir knows of. */
    private int safe;

    private boolean securing;

    /** Whether a resumption on this node has acknowledged stanzas that are not committed yet. */
    private volatile boolean acknowledgedEarly;

    /** The sequence number of the last room message that was committed before the session moved here; 0 if there is none. */
    private int committed;

    Taken(ClientSession session, SessionContext context, SessionReport report) {
        this.session = session;
        this.context = context;
        this.report = report;
    }

    /** Counting begins with the next one. */
    void begin() {
        uncounted = all;
    }

    int uncounted() {
        return uncounted;
    }

    /** The number of the stanza of the client that is being taken; none is 0. */
    int number() {
        return all + 1 == 0 ? 1 : all + 1;
    }

    /** What is being taken counts when this is there, or has failed. */
    void until(CompletionStage<?> written) {
        underWay.add(number(), written, session);
    }

    void add() {
        all++;
        if (report.isTold()) {
            secure();
        }
    }

    /** How many this node knows of. */
    int handled() {
        return underWay.settled(all) - uncounted;
    }

    /** How many others know of when this node is no more. */
    int had() {
        return had;
    }

    /** Whether all stanzas received so far count as handled on any node that continues the session. */
    boolean isSettled() {
        return safe == all - uncounted;
    }

    /** {@code answer} gets the count of now, or a later one, when it is safe. */
    void whenSafe(IntConsumer answer) {
        if (requests.isEmpty()) {
            waitingSince = context.nanos();
        } else if (requests.size() >= MOST_REQUESTS) {
            requests.remove();
        }
        requests.add(new Request(all - uncounted, answer));
        answer();
        secure();
    }

    private void answer() {
        for (Request first = requests.peek(); first != null && safe - first.count >= 0; first = requests.peek()) {
            requests.remove();
            first.answer.accept(first.count);
        }
    }

    /** About once a second. A client that hears nothing takes its connection for dead: it hears what is safe so far. */
    void answerLate() {
        Request last = requests.peekLast();
        if (last != null && context.nanos() - waitingSince > LATE.toNanos()) {
            waitingSince = context.nanos();
            last.answer.accept(safe);
        }
    }

    /** Each round makes sure that others have had what was taken before it, and the heir what was told before it. */
    private void secure() {
        if (securing || safe == all - uncounted) {
            return;
        }
        securing = true;
        int count = all - uncounted;
        int told = had;
        underWay.whenSettled(() -> context.copies().whenSafe(session, () -> {
            securing = false;
            if (session.isSuperseded()) {
                return; // Commits may have failed without an error to the client, which must send them again.
            }
            boolean isHeard = !report.isTold() || !context.copies().isOn();
            raise(isHeard ? count : told, count);
            answer();
            secure();
        }));
    }

    private void raise(int nowSafe, int nowHad) {
        // As differences, because a count may have begun again.
        if (nowSafe - safe > 0) {
            safe = nowSafe;
        }
        if (nowHad - had > 0) {
            had = nowHad;
            report.counted();
        }
    }

    /** The client comes back, and is told all that this node has taken: what it sent again would be counted twice. */
    int again() {
        requests.clear();
        if (underWay.settled(all) != all) {
            acknowledgedEarly = true;
            underWay.whenSettled(() -> acknowledgedEarly = session.isSuperseded());
        }
        raise(all - uncounted, all - uncounted);
        return safe;
    }

    /** Goes on where another node was. */
    void restore(int before, int count, int lastCommitted) {
        committed = lastCommitted;
        uncounted = before;
        all = before + count;
        had = count;
        safe = count;
    }

    boolean hasAcknowledgedEarly() {
        return acknowledgedEarly;
    }

    int committed() {
        return committed;
    }

    /** Room messages of one session are committed in order, so the last committed number covers all earlier ones. */
    boolean wasCommitted(int number) {
        if (number - committed > MAX_RESENT_STANZAS) {
            committed = 0;
        }
        return committed != 0 && number != 0 && number - committed <= 0;
    }
}
