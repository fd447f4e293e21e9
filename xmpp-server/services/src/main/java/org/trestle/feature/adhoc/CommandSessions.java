package org.trestle.feature.adhoc;

import io.micrometer.core.instrument.Counter;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.feature.AdHocCommand;
import org.trestle.xmpp.feature.FeatureServices;

/** The command sessions that are waiting for their next step. Thread-safe. */
final class CommandSessions {
    /** How long a session waits for its next step. */
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

    /** The maximum number of sessions per JID. A new session evicts the oldest. */
    static final int MAX_PER_REQUESTER = 16;

    /** The maximum number of sessions on one node. Further ones are refused. */
    static final int MAX_SESSIONS = 2_000;

    private static final int RANDOM_BYTES = 12;

    private final Map<String, CommandSession> open = new ConcurrentHashMap<>();
    private final AtomicLong issued = new AtomicLong();
    private final SecureRandom random = new SecureRandom();
    private final FeatureServices services;
    private final Counter full;

    CommandSessions(FeatureServices services) {
        this.services = services;
        this.full = services.registry().counter("xmpp.commands.refused", "why", "limit");
    }

    /** Opens a session, or returns null if the node's limit is reached. */
    @Nullable
    CommandSession open(Jid requester, AdHocCommand command) {
        List<CommandSession> own = open.values().stream()
                .filter(session -> session.requester.equals(requester))
                .sorted(Comparator.comparingLong(CommandSession::touched))
                .toList();
        if (own.size() >= MAX_PER_REQUESTER) {
            open.remove(own.get(0).id);
        }
        if (open.size() >= MAX_SESSIONS) {
            removeOld();
            if (open.size() >= MAX_SESSIONS) {
                full.increment();
                return null;
            }
        }
        byte[] secret = new byte[RANDOM_BYTES];
        random.nextBytes(secret);
        String id = issued.incrementAndGet() + "-" + HexFormat.of().formatHex(secret);
        CommandSession session = new CommandSession(id, requester, command, now());
        open.put(id, session);
        return session;
    }

    /** Returns the session with this ID if it belongs to the requester and the command and has not expired. */
    @SuppressWarnings("ReferenceEquality")
    @Nullable
    CommandSession find(String id, Jid requester, AdHocCommand command) {
        CommandSession session = open.get(id);
        if (session != null && now() - session.touched() >= IDLE_TIMEOUT.toNanos()) {
            open.remove(id);
            return null;
        }
        return session != null && session.requester.equals(requester) && session.command == command ? session : null;
    }

    /**
     * Returns whether the ID appears to belong to a command session that this node opened earlier and that has since
     * ended.
     */
    boolean wasIssued(String id) {
        int dash = id.indexOf('-');
        if (dash < 1 || dash > 18 || id.length() != dash + 1 + 2 * RANDOM_BYTES || open.containsKey(id)) {
            return false;
        }
        try {
            return Long.parseLong(id.substring(0, dash)) <= issued.get();
        } catch (NumberFormatException failure) {
            return false;
        }
    }

    void close(CommandSession session) {
        open.remove(session.id);
    }

    private void removeOld() {
        long oldest = now() - IDLE_TIMEOUT.toNanos();
        open.values().removeIf(session -> session.touched() <= oldest);
    }

    long now() {
        return services.timers().nanos();
    }
}
