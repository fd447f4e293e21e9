package org.trestle.base.log;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BoundedMap;
import org.trestle.base.text.TerminalEscaper;

/**
 * Records refusals and limits how often they are logged: at most one line per minute for each combination of cause,
 * address and user, and a few lines per second in total. Suppressed refusals are counted and reported with the next
 * line. Thread-safe.
 *
 * @param <C> the type of the causes
 */
public final class RejectedRequestTracker<C> {
    /** The minimum interval between two lines for the same cause, address and user. */
    public static final Duration REPEAT_INTERVAL = Duration.ofMinutes(1);

    /** The maximum number of lines per second for all causes together. */
    public static final int MAX_LINES_PER_SECOND = 5;

    /**
     * The maximum number of users whose refusals are tracked separately for one address and cause. Refusals of further
     * users at that address are counted together.
     */
    public static final int MAX_USERS_PER_ADDRESS = 8;

    /** The maximum number of entries. A new entry evicts the least recently used one. */
    public static final int MAX_ENTRIES = 512;

    /** The maximum number of characters of a username in a log line. */
    public static final int MAX_NAME_LENGTH = 80;

    private static final Pattern EXPIRY = Pattern.compile("^[\\d;]+:|(^|:)\\d{10,12}$");
    private static final Pattern LOGIN_SUFFIX = Pattern.compile("/login=.*");

    private final LongSupplier clock;
    private final Function<C, String> causeLabel;
    private final String command;
    private final Object lock = new Object();
    private final BoundedMap<Key<C>, Entry<C>> entries = BoundedMap.lru(MAX_ENTRIES);
    private final Map<Source<C>, Integer> users = new HashMap<>();
    private final LogRateLimiter rate = new LogRateLimiter(MAX_LINES_PER_SECOND);

    private record Source<C>(C cause, String address) {}

    /**
     * Identifies a group of refusals that are counted together: those with the same cause, client address and user.
     *
     * @param user the user's name. It is empty if the request had no username, or if too many users are already tracked
     *     for this address and cause.
     */
    private record Key<C>(Source<C> source, String user) {}

    private static final class Entry<C> {
        private final Key<C> key;
        private final long first;
        private long last;
        private long count;
        private long logged = Long.MIN_VALUE;
        private long countWhenLogged;
        private @Nullable String username;
        private String detail = "";
        private boolean resolved;

        Entry(Key<C> key, long first) {
            this.key = key;
            this.first = first;
        }
    }

    /**
     * @param clock the wall clock in milliseconds since 1970
     * @param causeLabel returns the label of a cause, which is logged after {@code cause=}
     * @param command the console command that lists the refusals
     */
    public RejectedRequestTracker(LongSupplier clock, Function<C, String> causeLabel, String command) {
        this.clock = clock;
        this.causeLabel = causeLabel;
        this.command = command;
    }

    /** Counts a refusal. Returns the line to log, or null if the rate limit suppresses it. */
    public @Nullable String add(C cause, String address, @Nullable String username, String detail) {
        long now = clock.getAsLong();
        synchronized (lock) {
            Entry<C> entry = entry(new Source<>(cause, address), username == null ? "" : user(username), now);
            entry.last = now;
            entry.count++;
            entry.resolved = false;
            entry.username = username == null ? null : TerminalEscaper.quoted(username, MAX_NAME_LENGTH);
            entry.detail = TerminalEscaper.of(detail);
            boolean loggedRecently = entry.logged != Long.MIN_VALUE && now - entry.logged < REPEAT_INTERVAL.toMillis();
            if (loggedRecently || !rate.tryAcquire(now)) {
                return null;
            }
            String text = line(cause, address, entry);
            entry.logged = now;
            entry.countWhenLogged = entry.count;
            return text;
        }
    }

    /**
     * Counts a refusal without recording its cause, address or user. The next log line includes it in the number of
     * suppressed refusals.
     */
    public void countUnlogged() {
        synchronized (lock) {
            rate.skip();
        }
    }

    private Entry<C> entry(Source<C> source, String user, long now) {
        Entry<C> known = entries.get(new Key<>(source, user));
        if (known != null) {
            return known;
        }
        boolean own = !user.isEmpty() && users.getOrDefault(source, 0) < MAX_USERS_PER_ADDRESS;
        if (own) {
            users.merge(source, 1, Integer::sum);
        }
        return entries.computeIfAbsent(new Key<>(source, own ? user : ""), key -> {
            release(entries.nextEviction());
            return new Entry<>(key, now);
        });
    }

    /** Removes the expiry and the login from a time-limited username, so that all credentials of one user share an entry. */
    private static String user(String username) {
        String name = EXPIRY.matcher(username).replaceFirst("");
        return TerminalEscaper.quoted(LOGIN_SUFFIX.matcher(name).replaceFirst(""), MAX_NAME_LENGTH);
    }

    private String line(C cause, String address, Entry<C> entry) {
        long more = entry.count - entry.countWhenLogged - 1;
        long others = rate.suppressed();
        return "client=" + address + (entry.username == null ? "" : " user=" + entry.username) + " cause="
                + causeLabel.apply(cause) + ": " + entry.detail
                + (more > 0 ? " (" + more + " more like this)" : "")
                + (others > 0 ? " (" + others + " others were not logged, \"" + command + "\" counts them)" : "");
    }

    /** Frees the place that an evicted entry had among the users of its address. */
    private void release(@Nullable Entry<C> evicted) {
        if (evicted != null && !evicted.key.user().isEmpty()) {
            users.computeIfPresent(evicted.key.source(), (source, count) -> count == 1 ? null : count - 1);
        }
    }

    /**
     * Records that a user has been accepted at an address. This resolves that user's earlier refusals there, and those
     * that the address has under no user.
     */
    public void accepted(String address, String username) {
        String user = user(username);
        synchronized (lock) {
            entries.forEach((key, entry) ->
                    entry.resolved |= (key.user().isEmpty() || key.user().equals(user))
                            && key.source().address().equals(address));
        }
    }

    /** Resolves all refusals so far, because the rules that caused them have changed. */
    public void resolveAll() {
        synchronized (lock) {
            entries.forEach((key, entry) -> entry.resolved = true);
        }
    }

    /** Returns the recorded refusals, most recent first. */
    public List<RejectedRequestSummary<C>> refusals() {
        return summaries(true);
    }

    /** Returns the {@link #refusals} that neither {@link #accepted} nor {@link #resolveAll} has resolved. */
    public List<RejectedRequestSummary<C>> unresolved() {
        return summaries(false);
    }

    private List<RejectedRequestSummary<C>> summaries(boolean withResolved) {
        List<RejectedRequestSummary<C>> lines = new ArrayList<>();
        synchronized (lock) {
            entries.forEach((key, entry) -> {
                if (withResolved || !entry.resolved) {
                    lines.add(new RejectedRequestSummary<>(
                            key.source().cause(),
                            key.source().address(),
                            entry.username,
                            entry.detail,
                            entry.count,
                            Instant.ofEpochMilli(entry.first),
                            Instant.ofEpochMilli(entry.last)));
                }
            });
        }
        lines.sort(Comparator.<RejectedRequestSummary<C>, Instant>comparing(RejectedRequestSummary::last)
                .reversed());
        return lines;
    }
}
