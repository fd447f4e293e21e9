package org.trestle.operations.diagnostics.journal;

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
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.callbridge.GatewayStore;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.budget.BackgroundTaskHealth;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.NodeDownReason;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.policy.DrainingNodes;

/**
 * Keeps this node's journal of cluster events in a file, and merges the journals of the other nodes on request.
 * Thread-safe.
 */
public final class Journal implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Journal.class);
    private static final RpcMethod<RpcCodec.None, List<List<String>>> RPC =
            new RpcMethod<>("journal", RpcCodec.NONE, StringRowJsonCodec.ROWS);

    /** Events come in bursts, so writes are delayed by this long and batched. */
    private static final Duration WRITE_DELAY = Duration.ofSeconds(1);

    /**
     * How often the journal file's modification time is updated. After a power failure, that timestamp tells the node
     * when it went down, to within this interval.
     */
    static final Duration MARK_INTERVAL = Duration.ofSeconds(10);

    private final Path file;
    private final BackgroundTaskHealth writes;
    private final Cluster cluster;
    private final Timers timers;
    private final Executor files;
    private final RpcEndpoint<RpcCodec.None, List<List<String>>> query;
    private final JournalStore store = new JournalStore();
    private final JournalRecorder recorder;
    private final EndedCallsRecorder endedCalls;
    private final AtomicBoolean waiting = new AtomicBoolean();
    private final List<ListenerRegistration> subscriptions = new ArrayList<>();
    private volatile @Nullable Instant previousEnd;
    private volatile boolean closed;
    private volatile boolean writeFailed;

    /**
     * The merged entries of all nodes.
     *
     * @param silent the names of the nodes that did not respond
     */
    record Collected(List<JournalEntry> entries, List<String> silent) {}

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
        this.writes = new BackgroundTaskHealth("journal", registry);
        this.file = data.resolve("journal");
        this.cluster = cluster;
        this.timers = timers;
        this.files = files;
        this.query = new RpcEndpoint<>(cluster, RPC);
        ConnectorLeases leases = new ConnectorLeases(cluster, timers);
        this.recorder = new JournalRecorder(
                cluster, jid -> !leases.poolOf(jid).isEmpty(), names, timers, this::append, store::openLoss);
        this.endedCalls = new EndedCallsRecorder(cluster::self, timers, this::append);
        query.serve(store::rows);
        read();
        subscriptions.add(cluster.observe(recorder));
        subscriptions.add(cluster.directory().listen(recorder));
        subscriptions.add(new DrainingNodes(cluster.tables()).onStarted(recorder::onDrainStarted));
        recorder.begin();
    }

    /** Returns when this node's previous process was last known to run, or null if there was none. */
    public @Nullable Instant previousEnd() {
        return previousEnd;
    }

    void begin() {
        subscriptions.add(cluster.onServing(now -> {
            // Discard the local journal if this node has just joined a cluster, which is the case if it has peers and
            // its ID is not in the journal. The cluster's entries are fetched below. A node that is alone keeps its
            // journal.
            if (now && !store.knows(cluster.self()) && cluster.status().peers().size() > 1) {
                store.clear();
            }
            recorder.serving(now);
            if (now) {
                collect(); // Fetch from the other nodes the events that this node missed.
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
            previousEnd = last;
            store.add(StringRowJsonCodec.decode(Files.readAllBytes(file)));
            String self = cluster.self().value();
            for (JournalEntry entry : store.all()) {
                if (entry instanceof NodeUptimeJournalEntry run && run.node().equals(self) && run.to() == null) {
                    store.add(new NodeUptimeJournalEntry(
                            self, run.name(), run.epoch(), run.from(), last, NodeDownReason.KILLED));
                }
            }
        } catch (IOException | RuntimeException unreadable) {
            log.warn("cannot read the journal in {}; starting an empty one: {}", file, unreadable.toString());
        }
    }

    private void append(JournalEntry entry) {
        if (store.add(entry)) {
            writeSoon();
        }
    }

    private void writeSoon() {
        if (!closed && waiting.compareAndSet(false, true)) {
            timers.after(
                    WRITE_DELAY,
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
            DurableFiles.write(file, StringRowJsonCodec.encode(store.rows()));
            writeFailed = false;
            writes.succeeded();
        } catch (IOException unwritable) {
            writeFailed = true;
            writes.failed(unwritable);
        }
    }

    /** Updates the journal file's modification time, so that after a crash it shows when this node was last alive. */
    private void mark() {
        if (closed) {
            return;
        }
        recorder.forgetDeleted(this::isComponent);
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
        timers.after(MARK_INTERVAL, this::mark);
    }

    private boolean isComponent(String address) {
        Predicate<String> exists = name -> GatewayStore.isComponent(cluster.tables(), name);
        return exists.test(ComponentAddresses.presumedNameOf(address, exists));
    }

    Instant now() {
        return timers.now();
    }

    /** Returns why a member's latest epoch ended, or null if this node does not know. Does not block. */
    public @Nullable NodeDownReason ending(NodeId member) {
        return store.ending(member);
    }

    /** Returns the facts about the present that the entries lack. */
    IncidentFinder.Present present() {
        return new IncidentFinder.Present(
                now(),
                cluster.status().peers().stream().map(peer -> peer.id().value()).collect(Collectors.toSet()),
                cluster.serving());
    }

    /** Returns whether this node knows of a leader. */
    boolean hasLeader() {
        return cluster.status().leader() != null;
    }

    /**
     * Collects the journal entries of all nodes. The entries are also stored locally, so that they survive the loss of
     * the other nodes.
     */
    CompletionStage<Collected> collect() {
        return query.askServers(RpcCodec.None.VALUE).thenApply(answers -> {
            List<String> silent = new ArrayList<>();
            for (List<List<String>> rows : answers.byName(silent::add).values()) {
                if (store.add(rows)) {
                    writeSoon();
                }
            }
            return new Collected(store.all(), silent);
        });
    }

    /**
     * Records that the cluster has removed one of this node's sessions from a call. Does not block.
     *
     * @param cause continues "because"
     */
    public void onRemovedFromCall(Jid call, String cause) {
        endedCalls.onRemoved(call, cause);
    }

    /** Asks all nodes for their entries about call bridges. */
    public CompletionStage<BridgeJournal> ofBridges() {
        return collect().thenApply(all -> new BridgeJournal(all.entries(), all.silent()));
    }

    /** Blocks until the journal is on disk. */
    @Override
    public void close() {
        subscriptions.forEach(ListenerRegistration::close);
        recorder.stopping();
        closed = true;
        write();
    }
}
