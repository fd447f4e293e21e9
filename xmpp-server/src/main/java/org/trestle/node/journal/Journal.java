package org.trestle.node.journal;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.Ending;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.Subscription;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.cluster.disk.Durable;
import org.trestle.cluster.time.Timers;
import org.trestle.node.people.Everyone;
import org.trestle.node.people.TextRows;

/**
 * Keeps this node's journal of cluster events in a file, and merges the journals of the other nodes on request.
 * Thread-safe.
 */
public final class Journal implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Journal.class);
    private static final String SUBJECT = "journal";

    /** Events come in bursts, so writes are delayed by this long and batched. */
    private static final Duration GATHER = Duration.ofSeconds(1);

    /** The interval of the liveness mark, which is the precision with which a node can date its own power failure. */
    private static final Duration MARK = Duration.ofSeconds(10);

    private final Path file;
    private final TaskMonitor writes;
    private final Cluster cluster;
    private final Timers timers;
    private final Executor files;
    private final Everyone everyone;
    private final Book book = new Book();
    private final Recorder recorder;
    private final AtomicBoolean waiting = new AtomicBoolean();
    private final List<Subscription> subscriptions = new ArrayList<>();
    private volatile boolean closed;
    private volatile boolean writeFailed;

    /**
     * The merged entries of all nodes.
     *
     * @param silent the names of the nodes that did not respond
     */
    record Told(List<Entry> entries, List<String> silent) {}

    /**
     * @param names maps a node ID to the name that operators know
     * @param files runs file operations, one at a time
     */
    public Journal(
            Path data,
            Cluster cluster,
            Function<NodeId, String> names,
            Timers timers,
            Executor files,
            MeterRegistry registry) {
        this.writes = new TaskMonitor("journal", registry);
        this.file = data.resolve("journal");
        this.cluster = cluster;
        this.timers = timers;
        this.files = files;
        this.everyone = new Everyone(cluster);
        this.recorder = new Recorder(cluster, names, timers, this::note);
        everyone.answer(SUBJECT, book::rows);
        read();
        subscriptions.add(cluster.observe(recorder));
        subscriptions.add(cluster.directory().listen(recorder));
        recorder.begin();
    }

    void begin() {
        subscriptions.add(cluster.onServing(now -> {
            // A node that joins a cluster adopts that cluster's journal. A node that leaves or is left alone keeps its
            // own.
            if (now && !book.knows(cluster.self()) && cluster.status().peers().size() > 1) {
                book.clear();
            }
            recorder.serving(now);
            if (now) {
                ask(); // Fetch the events that this node missed.
            }
        }));
        mark();
    }

    private void read() {
        try {
            if (!Files.exists(file)) {
                return;
            }
            Instant last = Files.getLastModifiedTime(file).toInstant();
            book.add(TextRows.decode(Files.readAllBytes(file)));
            String self = cluster.self().value();
            for (Entry entry : book.all()) {
                if (entry instanceof Run run && run.node().equals(self) && run.to() == null) {
                    book.add(new Run(self, run.name(), run.epoch(), run.from(), last, Ending.KILLED));
                }
            }
        } catch (IOException | RuntimeException unreadable) {
            log.warn("cannot read the journal in {}; starting an empty one: {}", file, unreadable.toString());
        }
    }

    private void note(Entry entry) {
        if (book.add(entry)) {
            writeSoon();
        }
    }

    private void writeSoon() {
        if (!closed && waiting.compareAndSet(false, true)) {
            timers.after(
                    GATHER,
                    () -> files.execute(() -> {
                        waiting.set(false);
                        if (!closed) {
                            write();
                        }
                    }));
        }
    }

    private void write() {
        try {
            Durable.write(file, TextRows.encode(book.rows()));
            writeFailed = false;
            writes.succeeded();
        } catch (IOException unwritable) {
            writeFailed = true;
            writes.failed(unwritable);
        }
    }

    /** Updates the modification time of the file, which records until when this node was alive. */
    private void mark() {
        if (closed) {
            return;
        }
        if (writeFailed) {
            writeSoon();
        }
        files.execute(() -> {
            try {
                if (!closed && Files.exists(file)) {
                    Files.setLastModifiedTime(file, FileTime.from(timers.now()));
                }
            } catch (IOException unwritable) {
                log.debug("cannot update the modification time of the journal", unwritable);
            }
        });
        timers.after(MARK, this::mark);
    }

    Instant now() {
        return timers.now();
    }

    /** Returns whether this node knows of a leader. */
    boolean leads() {
        return cluster.status().leader() != null;
    }

    /** Collects the entries of all nodes. This node also stores them, so that they survive the loss of the others. */
    CompletionStage<Told> ask() {
        return everyone.ask(SUBJECT).thenApply(answers -> {
            for (List<List<String>> rows : answers.rows().values()) {
                if (book.add(rows)) {
                    writeSoon();
                }
            }
            return new Told(book.all(), answers.silent());
        });
    }

    /** Blocks until the journal is on disk. */
    @Override
    public void close() {
        subscriptions.forEach(Subscription::close);
        recorder.stopping();
        closed = true;
        write();
    }
}
