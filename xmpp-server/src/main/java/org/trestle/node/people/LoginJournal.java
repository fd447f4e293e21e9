package org.trestle.node.people;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.turn.journal.LineRate;
import org.trestle.turn.journal.Printable;
import org.trestle.turn.journal.RefusalBook;
import org.trestle.turn.journal.RefusalLine;
import org.trestle.xmpp.stream.LoginWatch;

/**
 * Logs successful and refused logins. Refusals are recorded off the event loops: the time this takes depends on earlier
 * refusals, so an unauthenticated client that measures response times could otherwise learn which accounts exist.
 */
public final class LoginJournal implements LoginWatch {
    /** The rate limit for log lines about successful logins. After a restart, all clients log in at once. */
    static final int LOGINS_A_SECOND = 10;

    private static final Logger REFUSED = LoggerFactory.getLogger("org.trestle.xmpp.refused");
    private static final Logger ADMITTED = LoggerFactory.getLogger("org.trestle.xmpp.login");

    private final Executor executor;
    private final LongSupplier clock;
    private final RefusalBook<Cause> refusals;
    private final Object lock = new Object();
    private final LineRate rate = new LineRate(LOGINS_A_SECOND);

    /**
     * Creates the journal.
     *
     * @param executor runs one task at a time, and rejects tasks when its queue is full
     * @param clock the wall clock in milliseconds since 1970
     */
    public LoginJournal(Executor executor, LongSupplier clock) {
        this.executor = executor;
        this.clock = clock;
        this.refusals = new RefusalBook<>(clock, Cause::word, "xmpp refusals");
    }

    @Override
    public void refused(InetSocketAddress peer, @Nullable String who, String cause, String words) {
        write(peer, who, new Cause(cause, false), words);
    }

    @Override
    public LoginWatch ofComponents() {
        return new LoginWatch() {
            @Override
            public void refused(InetSocketAddress peer, @Nullable String who, String cause, String words) {
                write(peer, who, new Cause(cause, true), words);
            }

            @Override
            public void admitted(InetSocketAddress peer, String who, boolean secured) {
                LoginJournal.this.admitted(peer, who, secured);
            }
        };
    }

    private void write(InetSocketAddress peer, @Nullable String who, Cause cause, String words) {
        try {
            executor.execute(() -> {
                String line = refusals.add(cause, peer.getHostString(), who, words);
                if (line != null) {
                    REFUSED.warn("{}", line);
                }
            });
        } catch (RejectedExecutionException flood) {
            refusals.missed();
        }
    }

    @Override
    public void admitted(InetSocketAddress peer, String who, boolean secured) {
        long others;
        synchronized (lock) {
            if (!rate.take(clock.getAsLong())) {
                return;
            }
            others = rate.unsaid();
        }
        ADMITTED.info(
                "client={} user={} logged in{}{}",
                peer.getHostString(),
                Printable.quoted(who, RefusalBook.NAME_SHOWN),
                secured ? "" : " without TLS",
                others == 0 ? "" : " (" + others + " other logins were not logged)");
    }

    /** Returns the logins that this node refused, the latest first. */
    public List<RefusalLine<Cause>> refusals() {
        return refusals.refusals();
    }
}
