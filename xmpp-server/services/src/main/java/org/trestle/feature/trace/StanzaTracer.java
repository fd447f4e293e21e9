package org.trestle.feature.trace;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.MemberReplies;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.cluster.api.RpcEndpoint;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.runtime.query.StringRowJsonCodec;
import org.trestle.xmpp.endpoint.StanzaTap;

/**
 * Records stanzas for the traces that operators run on any node. A trace polls all nodes. The first poll starts a node's
 * recording, so a node that restarts takes part again, and a recording that is no longer polled expires. Thread-safe.
 */
public final class StanzaTracer implements StanzaTap.Observer {
    private static final Logger log = LoggerFactory.getLogger(StanzaTracer.class);
    private static final RpcMethod<Trace, List<List<String>>> POLL =
            new RpcMethod<>("trace-poll", Trace.CODEC, StringRowJsonCodec.ROWS);
    private static final RpcMethod<Trace, List<List<String>>> FINISH =
            new RpcMethod<>("trace-finish", Trace.CODEC, StringRowJsonCodec.ROWS);

    /** The first row of a reply has this word, or the number of stanzas that did not fit. The other rows are stanzas. */
    private static final String BUSY = "busy";

    private static final int MAX_TRACES = 4;

    /** The size of the stanzas that a node records between two polls. It also limits the work of parsing them. */
    private static final int MAX_BYTES_PER_POLL = 256 << 10;

    private static final Duration EXPIRY_INTERVAL = Duration.ofSeconds(30);

    /** @param peers bare JIDs, and domains of components */
    record Trace(String id, String operator, boolean withBodies, List<String> peers) {
        static final RpcCodec<Trace> CODEC = StringRowJsonCodec.ROWS.map(Trace::rows, Trace::of);

        private List<List<String>> rows() {
            return List.of(List.of(id, operator, Boolean.toString(withBodies)), peers);
        }

        private static Trace of(List<List<String>> rows) {
            List<String> first = rows.get(0);
            return new Trace(first.get(0), first.get(1), Boolean.parseBoolean(first.get(2)), rows.get(1));
        }
    }

    /** @param direction {@code from} or {@code to} the peer */
    record Line(Instant at, String node, String direction, String peer, String xml) {}

    /**
     * @param skipped the number of stanzas that did not fit
     * @param busy the nodes that already record as many traces as they may
     */
    record Batch(List<Line> lines, long skipped, List<String> unresponsive, List<String> busy) {}

    private final Object lock = new Object();
    private final RpcEndpoint<Trace, List<List<String>>> polls;
    private final RpcEndpoint<Trace, List<List<String>>> lastPolls;
    private final Timers timers;
    private final Map<String, Recording> recordings = new ConcurrentHashMap<>();

    public StanzaTracer(Cluster cluster, Timers timers) {
        this.timers = timers;
        polls = new RpcEndpoint<>(cluster, POLL);
        lastPolls = new RpcEndpoint<>(cluster, FINISH);
        polls.serve(trace -> CompletableFuture.completedFuture(answer(trace, false)));
        lastPolls.serve(trace -> CompletableFuture.completedFuture(answer(trace, true)));
    }

    /** Returns what all nodes have recorded since the previous poll. The last poll ends the recordings. */
    CompletionStage<Batch> poll(Trace trace, boolean isLast) {
        return (isLast ? lastPolls : polls).askServers(trace).thenApply(StanzaTracer::merge);
    }

    private static Batch merge(MemberReplies<List<List<String>>> replies) {
        List<String> silent = new ArrayList<>();
        List<Line> lines = new ArrayList<>();
        List<String> busy = new ArrayList<>();
        long skipped = 0;
        for (Map.Entry<String, List<List<String>>> reply :
                replies.byName(silent::add).entrySet()) {
            String state = reply.getValue().get(0).get(0);
            if (state.equals(BUSY)) {
                busy.add(reply.getKey());
            } else {
                skipped += Long.parseLong(state);
            }
            reply.getValue().stream()
                    .skip(1)
                    .forEach(row -> lines.add(
                            new Line(Instant.parse(row.get(0)), reply.getKey(), row.get(1), row.get(2), row.get(3))));
        }
        lines.sort(Comparator.comparing(Line::at));
        return new Batch(lines, skipped, silent, busy);
    }

    private List<List<String>> answer(Trace trace, boolean isLast) {
        synchronized (lock) {
            Recording recording = isLast ? recordings.remove(trace.id()) : recordings.get(trace.id());
            if (recording != null) {
                return recording.drain();
            }
            if (!isLast) {
                if (recordings.size() >= MAX_TRACES) {
                    return List.of(List.of(BUSY));
                }
                // As a warning, the line is kept even if the log level hides information.
                log.warn(
                        "user={} traces the stanzas of {} {} their bodies",
                        trace.operator(),
                        trace.peers(),
                        trace.withBodies() ? "with" : "without");
                Recording started = new Recording(trace);
                recordings.put(trace.id(), started);
                expireUnlessPolled(started);
            }
            return List.of(List.of("0"));
        }
    }

    private void expireUnlessPolled(Recording recording) {
        timers.after(EXPIRY_INTERVAL, () -> {
            if (recording.wasPolled.getAndSet(false)) {
                expireUnlessPolled(recording);
            } else {
                recordings.remove(recording.trace.id(), recording);
            }
        });
    }

    @Override
    public void observe(Jid peer, boolean isFromPeer, Stanza stanza) {
        if (recordings.isEmpty()) {
            return;
        }
        for (Recording recording : recordings.values()) {
            if (recording.trace.peers().contains(peer.bare().toString()) && recording.reserve(stanza)) {
                recording.add(List.of(
                        timers.now().toString(),
                        isFromPeer ? "from" : "to",
                        peer.toString(),
                        StanzaRedactor.format(stanza, recording.trace.withBodies())));
            }
        }
    }

    private static final class Recording {
        final Trace trace;
        final AtomicBoolean wasPolled = new AtomicBoolean();
        private final Object lock = new Object();
        private final List<List<String>> rows = new ArrayList<>();
        private long bytes;
        private long skipped;

        Recording(Trace trace) {
            this.trace = trace;
        }

        boolean reserve(Stanza stanza) {
            synchronized (lock) {
                if (bytes >= MAX_BYTES_PER_POLL) {
                    skipped++;
                    return false;
                }
                bytes += stanza.footprint();
                return true;
            }
        }

        void add(List<String> row) {
            synchronized (lock) {
                rows.add(row);
            }
        }

        List<List<String>> drain() {
            synchronized (lock) {
                List<List<String>> reply = Stream.concat(Stream.of(List.of(Long.toString(skipped))), rows.stream())
                        .toList();
                rows.clear();
                bytes = 0;
                skipped = 0;
                wasPolled.set(true);
                return reply;
            }
        }
    }
}
