package org.trestle.operations.sessions;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.xmpp.stream.UserEventListener;

/**
 * Writes the events of this node's users and components to files in the data directory, and searches those of all nodes. The ordinary log
 * cannot serve for this, because a node cannot read its standard output back. Thread-safe.
 */
public final class UserLog implements UserEventListener, AutoCloseable {
    public static final LimitedRate USER_EVENTS = new LimitedRate(
                    "user-log-events",
                    new RateLimit(100, Duration.ofHours(1)),
                    "Events of one kind in the user log, per account or bridge",
                    "The event is omitted, and a line says so.")
            .withoutAlarm();

    public static final Duration RETENTION = UserLogFiles.RETENTION;

    /** The most events in the result of a search. */
    public static final int MAX_RESULTS = 500;

    private static final String SUBJECT = "user-log";
    private static final String DIRECTORY = "user-log";
    private static final long MAX_HOUR_BYTES = 8 << 20;
    private static final int MAX_TEXT_CHARS = 300;
    private static final int MAX_RESOURCE_CHARS = 64;

    /** The loss of a node causes an event for each of its sessions at once. */
    private static final int MAX_QUEUED_EVENTS = 20_000;

    private static final RateLimit OMISSION_NOTICES = RateLimit.oneEvery(UserLogFiles.OMISSION_PERIOD, 1);
    private static final Duration PRUNE_INTERVAL = Duration.ofMinutes(10);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(4);

    /** This is shorter than the timeout of the RPC. */
    private static final Duration SEARCH_TIME = Duration.ofSeconds(12);

    /** Further searches wait, and their time runs meanwhile. */
    private static final int MAX_WAITING_SEARCHES = 64;

    public record Event(Instant at, String node, String kind, String text) {}

    private record Queued(UserLogFiles.Line line, boolean isAnonymous) {}

    private final Cluster cluster;
    private final Timers timers;
    private final UserLogFiles files;
    private final BackgroundTaskHealth health;
    private final KeyedRateLimiter rate;
    private final KeyedRateLimiter notices;
    private final ExecutorService writer = BoundedExecutors.create("user-log", 1, 2 * MAX_WAITING_SEARCHES);
    private final ExecutorService searcher = BoundedExecutors.create("user-log-search", 1, MAX_WAITING_SEARCHES);
    private final BlockingQueue<Queued> queue = new LinkedBlockingQueue<>(MAX_QUEUED_EVENTS);
    private final AtomicBoolean isWriteScheduled = new AtomicBoolean();
    private final AtomicLong lost = new AtomicLong();
    private volatile BiConsumer<Jid, String> onRemoval = (call, cause) -> {};
    private volatile boolean closed;

    public UserLog(Path data, Cluster cluster, Timers timers, MeterRegistry registry) {
        this.cluster = cluster;
        this.timers = timers;
        files = new UserLogFiles(data.resolve(DIRECTORY), MAX_HOUR_BYTES);
        health = new BackgroundTaskHealth("user-log", registry);
        rate = new KeyedRateLimiter(USER_EVENTS, timers::nanos);
        notices = new KeyedRateLimiter(OMISSION_NOTICES, timers::nanos);
        cluster.rpc().register(SUBJECT, this::answer);
        timers.after(PRUNE_INTERVAL, this::schedulePruning);
    }

    /** Sets the listener for {@link #onRemovedByCluster}. It must not block. */
    public void onRemoval(BiConsumer<Jid, String> listener) {
        onRemoval = listener;
    }

    @Override
    public void onRemovedByCluster(Jid call, String cause) {
        onRemoval.accept(call, cause);
    }

    @Override
    public void record(Jid user, boolean isAnonymous, Kind kind, Supplier<String> text) {
        append(user, null, isAnonymous, kind, text);
    }

    @Override
    public void recordInCall(Jid user, Jid call, boolean isAnonymous, Kind kind, Supplier<String> text) {
        append(user, call, isAnonymous, kind, text);
    }

    private void append(Jid user, @Nullable Jid call, boolean isAnonymous, Kind kind, Supplier<String> text) {
        String account = user.bare().toString();
        String key = kind.name() + " " + account;
        String bridge = call == null ? "" : call.domain();
        UserLogFiles.Line line;
        if (rate.tryAcquire(key)) {
            String resource = user.resource();
            String event = text.get();
            String description =
                    (resource == null ? "" : "session " + TerminalEscaper.quoted(resource, MAX_RESOURCE_CHARS) + " ")
                            + TerminalEscaper.of(
                                    event.length() > MAX_TEXT_CHARS ? event.substring(0, MAX_TEXT_CHARS) + "…" : event);
            line = new UserLogFiles.Line(
                    timers.now(), account, call == null ? "" : call.bare().toString(), kind.label(), description);
        } else if (notices.tryAcquire(key + " " + bridge)) {
            // The line stands for all calls of the bridge, because a user can name any number of them.
            line = new UserLogFiles.Line(
                    timers.now(),
                    account,
                    bridge,
                    UserLogFiles.OMITTED,
                    "some events of the kind \"" + kind.label() + "\" are omitted in the next "
                            + UserLogFiles.OMISSION_PERIOD.toMinutes() + " minutes, because there are too many");
        } else {
            return;
        }
        if (!queue.offer(new Queued(line, isAnonymous))) {
            lost.incrementAndGet();
        }
        if (isWriteScheduled.compareAndSet(false, true)) {
            BoundedExecutors.supply(writer, this::writeQueued)
                    .exceptionally(rejected -> isWriteScheduled.getAndSet(false));
        }
    }

    /** Runs on the writer's thread, and returns whether it has succeeded. */
    private boolean writeQueued() {
        isWriteScheduled.set(false);
        long omitted = lost.getAndSet(0);
        try {
            if (omitted > 0) {
                files.append(
                        UserLogFiles.Line.omission(
                                timers.now(), "this node could not write at least " + omitted + " events"),
                        false);
            }
            for (int left = queue.size(); left > 0; left--) {
                Queued next = queue.remove();
                files.append(next.line, next.isAnonymous);
            }
            files.flush();
            health.succeeded();
            return true;
        } catch (IOException failure) {
            lost.addAndGet(omitted + 1);
            health.failed(failure);
            return false;
        }
    }

    private void schedulePruning() {
        if (!closed) {
            timers.after(PRUNE_INTERVAL, this::schedulePruning);
            health.watch(BoundedExecutors.supply(writer, () -> {
                try {
                    files.prune(timers.confirmedNow());
                    return true;
                } catch (IOException failure) {
                    throw new UncheckedIOException(failure);
                }
            }));
        }
    }

    private CompletionStage<byte[]> answer(byte[] request) {
        List<List<String>> rows = StringRowJsonCodec.decode(request);
        List<String> fields = rows.getFirst();
        Set<String> subjects = rows.stream().map(List::getFirst).collect(Collectors.toSet());
        long deadline = timers.nanos() + SEARCH_TIME.toNanos();
        // The write comes first, so that the search finds the events that are still queued.
        return BoundedExecutors.supply(writer, this::writeQueued)
                .thenCompose(written -> BoundedExecutors.supply(searcher, () -> {
                    try {
                        return StringRowJsonCodec.encode(files
                                .search(
                                        subjects,
                                        Instant.parse(fields.get(1)),
                                        Instant.parse(fields.get(2)),
                                        MAX_RESULTS + 1,
                                        () -> timers.nanos() - deadline < 0)
                                .stream()
                                .map(summary -> rowOf(summary, subjects))
                                .toList());
                    } catch (IOException failure) {
                        throw new UncheckedIOException(failure);
                    }
                }));
    }

    /** In the result for a call, each line names its participant. */
    private static List<String> rowOf(RepeatedLines.Summary summary, Set<String> subjects) {
        UserLogFiles.Line line = summary.latest();
        String participant = line.isAboutEverybody() || subjects.contains(line.user()) ? "" : line.user() + ": ";
        return List.of(line.at().toString(), line.kind(), participant + summary.text());
    }

    /**
     * Returns the events on all nodes, the latest first. The total exceeds their number if earlier ones exist.
     *
     * @param subjects the bare JID of a user or a call, or the domains of a component; not empty
     */
    public CompletionStage<ClusterQueryResult<Event>> search(List<String> subjects, Instant since, Instant until) {
        byte[] request = StringRowJsonCodec.encode(subjects.stream()
                .map(subject -> List.of(subject, since.toString(), until.toString()))
                .toList());
        return MemberQuery.servers(cluster.members())
                // A node has no connection for bulk transfers to itself.
                .ask(node -> (node.equals(cluster.self())
                                ? answer(request)
                                : cluster.rpc().callBulk(node, SUBJECT, request))
                        .thenApply(StringRowJsonCodec::decode))
                .thenApply(replies -> {
                    List<String> unresponsive = new ArrayList<>();
                    List<Event> found = replies.answers(missing -> unresponsive.add(missing.name())).stream()
                            .flatMap(node -> node.value().stream()
                                    .map(row ->
                                            new Event(Instant.parse(row.get(0)), node.name(), row.get(1), row.get(2))))
                            .sorted(Comparator.comparing(Event::at).reversed())
                            .toList();
                    return new ClusterQueryResult<>(
                            found.size(), found.stream().limit(MAX_RESULTS).toList(), List.copyOf(unresponsive));
                });
    }

    /** Writes the queued events. It blocks for a short time at most. */
    @Override
    public void close() {
        closed = true;
        BoundedExecutors.supply(writer, () -> {
            writeQueued();
            try {
                files.close();
            } catch (IOException failure) {
                health.failed(failure);
            }
            return true;
        });
        writer.shutdown();
        try {
            writer.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }
}
