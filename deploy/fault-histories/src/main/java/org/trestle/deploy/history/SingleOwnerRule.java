package org.trestle.deploy.history;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks that two sessions never own one full JID at the same time. Clients that share a JID are called {@code NAME.1},
 * {@code NAME.2} and so on.
 *
 * <p>The rule reports a violation only if two sessions provably overlap, so delays cannot cause a false report. A
 * session has provably begun once its client has received the bind result. It was provably alive when its client sent a
 * request if the server answered both that request and a second one, sent after the first answer. One answer is not
 * enough, because a replaced session may still answer the requests that are already in its socket.
 */
final class SingleOwnerRule extends HistoryRule {
    private static final int MAX_SESSIONS_PER_JID = 8;

    private static final class Session {
        private final HistoryEvent bound;
        private long aliveMicros;
        private @Nullable HistoryEvent unconfirmed;
        private boolean reported;

        private Session(HistoryEvent bound) {
            this.bound = bound;
            this.aliveMicros = bound.requestMicros();
        }

        private boolean overlaps(Session other) {
            return aliveMicros > other.bound.micros() && other.aliveMicros > bound.micros();
        }
    }

    private final Map<String, Session> byClient = new HashMap<>();
    private final Map<String, Deque<Session>> byJid = new HashMap<>();

    SingleOwnerRule() {
        super("a full JID has one session at a time");
    }

    private Deque<Session> rivals(HistoryEvent event) {
        return byJid.computeIfAbsent(event.actor().replaceFirst("\\..*", ""), jid -> new ArrayDeque<>());
    }

    @Override
    void accept(HistoryEvent event) {
        switch (event.type()) {
            case BINDS -> {
                Session session = new Session(event);
                byClient.put(event.actor(), session);
                Deque<Session> rivals = rivals(event);
                rivals.add(session);
                if (rivals.size() > MAX_SESSIONS_PER_JID) {
                    rivals.remove();
                }
            }
            case ANSWERED, RESUMES -> answered(event);
            default -> {}
        }
    }

    private void answered(HistoryEvent answer) {
        Session session = byClient.get(answer.actor());
        HistoryEvent before = session == null ? null : session.unconfirmed;
        if (session == null || (before != null && answer.requestMicros() < before.micros())) {
            return;
        }
        session.unconfirmed = answer;
        if (before == null || session.reported) {
            return;
        }
        session.aliveMicros = Math.max(session.aliveMicros, before.requestMicros());
        for (Session other : rivals(answer)) {
            if (other != session && !other.reported && session.overlaps(other)) {
                session.reported = true;
                reportViolation(
                        answer.actor() + " and " + other.bound.actor() + " had the JID at the same time",
                        session.bound,
                        other.bound,
                        before,
                        answer);
            }
        }
    }
}
