package org.trestle.operations.sessions;

import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.log.LogRateLimiter;
import org.trestle.base.log.RejectedRequestSummary;
import org.trestle.base.log.RejectedRequestTracker;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.stream.LoginListener;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * Logs successful and refused logins. The time needed to record a refusal depends on earlier refusals, so it is
 * recorded off the event loops. Otherwise, an unauthenticated client could learn from response times which accounts
 * exist.
 */
public final class LoginJournal implements LoginListener {
    /** The rate limit for log lines about successful logins. After a restart, all clients log in at once. */
    static final int MAX_LOGIN_LINES_PER_SECOND = 10;

    /** Even with the longest descriptions, this many entries fit into one response to another node. */
    static final int MAX_LISTED_STANZA_ENTRIES = 200;

    private static final Logger REFUSED = LoggerFactory.getLogger("org.trestle.xmpp.refused");
    private static final Logger ADMITTED = LoggerFactory.getLogger("org.trestle.xmpp.login");

    static final LoginRefusalCause OUT_OF_REACH = new LoginRefusalCause("out-of-reach", false);

    private final Executor executor;
    private final LongSupplier clock;
    private final UserEventListener userEvents;
    private final RejectedRequestTracker<LoginRefusalCause> refusals;

    /** Refused stanzas have their own entries, so that a flood of them displaces no refused login. */
    private final RejectedRequestTracker<LoginRefusalCause> stanzas;

    private final Object lock = new Object();
    private final LogRateLimiter rate = new LogRateLimiter(MAX_LOGIN_LINES_PER_SECOND);

    /**
     * Creates the journal.
     *
     * @param executor runs one task at a time, and rejects tasks when its queue is full
     * @param clock the wall clock in milliseconds since 1970
     */
    public LoginJournal(Executor executor, LongSupplier clock, UserEventListener userEvents) {
        this.userEvents = userEvents;
        this.executor = executor;
        this.clock = clock;
        this.stanzas = new RejectedRequestTracker<>(clock, LoginRefusalCause::code, "xmpp refusals");
        this.refusals = new RejectedRequestTracker<>(clock, LoginRefusalCause::code, "xmpp refusals");
    }

    @Override
    public void refused(InetSocketAddress peer, @Nullable String user, String cause, String detail) {
        write(peer, user, new LoginRefusalCause(cause, false), detail);
    }

    @Override
    public void stanzaRefused(InetSocketAddress peer, @Nullable String sender, String description) {
        String line = stanzas.add(OUT_OF_REACH, peer.getHostString(), sender, description);
        if (line != null) {
            REFUSED.debug("{}", line);
        }
    }

    @Override
    public UserEventListener userEvents() {
        return userEvents;
    }

    @Override
    public LoginListener ofComponents() {
        return new LoginListener() {
            @Override
            public void refused(InetSocketAddress peer, @Nullable String user, String cause, String detail) {
                write(peer, user, new LoginRefusalCause(cause, true), detail);
            }

            @Override
            public void admitted(InetSocketAddress peer, String user, boolean secured) {
                LoginJournal.this.admitted(peer, user, secured);
            }
        };
    }

    private void write(InetSocketAddress peer, @Nullable String user, LoginRefusalCause cause, String detail) {
        recordUserEvent(peer, user, cause);
        try {
            executor.execute(() -> {
                String line = refusals.add(cause, peer.getHostString(), user, detail);
                if (line != null) {
                    REFUSED.warn("{}", line);
                }
            });
        } catch (RejectedExecutionException flood) {
            refusals.countUnlogged();
        }
    }

    /** The user log has limits of its own, and marks what they omit. Its cost does not depend on whether the account exists. */
    private void recordUserEvent(InetSocketAddress peer, @Nullable String user, LoginRefusalCause cause) {
        Jid claimed = user == null ? null : Jid.parse(user);
        if (claimed != null && (claimed.local() != null || cause.component())) {
            userEvents.record(
                    claimed,
                    true,
                    UserEventListener.Kind.REFUSED_LOGIN,
                    () -> "a login from " + peer.getHostString() + " was refused: " + cause.code());
        }
    }

    @Override
    public void admitted(InetSocketAddress peer, String user, boolean secured) {
        long others;
        synchronized (lock) {
            if (!rate.tryAcquire(clock.getAsLong())) {
                return;
            }
            others = rate.suppressed();
        }
        ADMITTED.info(
                "client={} user={} logged in{}{}",
                peer.getHostString(),
                TerminalEscaper.quoted(user, RejectedRequestTracker.MAX_NAME_LENGTH),
                secured ? "" : " without TLS",
                others == 0 ? "" : " (" + others + " other logins were not logged)");
    }

    /** Returns the logins that this node refused and then the stanzas, each with the latest first. */
    public List<RejectedRequestSummary<LoginRefusalCause>> refusals() {
        return Stream.concat(
                        refusals.refusals().stream(),
                        stanzas.refusals().stream().limit(MAX_LISTED_STANZA_ENTRIES))
                .toList();
    }

    /** Returns the time of the clock that dates the entries. */
    public Instant now() {
        return Instant.ofEpochMilli(clock.getAsLong());
    }
}
