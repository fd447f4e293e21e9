package org.trestle.cluster.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.storage.log.entry.CommandEntry;
import io.atomix.protocols.raft.storage.log.entry.RaftLogEntry;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.trestle.base.time.Timers;
import org.trestle.cluster.log.LogException;

/**
 * Lets the leader send new entries to a member at once. Atomix alone sends at most two append requests of 32 KiB
 * per round trip. This class hides further requests from Atomix's count while they are in flight. Runs on the Raft thread.
 */
final class AppendPipeline {
    private static final int MAX_REQUESTS = 256;

    private static final long MIN_WINDOW_BYTES = 512 << 10;
    private static final long MAX_WINDOW_BYTES = 8 << 20;

    /** The window shrinks if requests queue for longer than this, because heartbeats wait behind them. */
    private static final long MAX_QUEUING_NANOS = Duration.ofMillis(50).toNanos();

    private final RaftContext raft;
    private final TopologyView topology;
    private final Timers timers;
    private final Field lastSent;
    private final Map<MemberId, Window> windows = new HashMap<>();
    private long term;

    /** The requests in flight to one member. */
    private static final class Window {
        int requests;
        long bytes;
        long limit = MIN_WINDOW_BYTES;

        /** The number of these requests that Atomix counts. */
        int visible;
    }

    AppendPipeline(RaftContext raft, TopologyView topology, Timers timers) throws LogException {
        this.raft = raft;
        this.topology = topology;
        this.timers = timers;
        try {
            lastSent = CachingRaftLog.field(RaftMemberContext.class, "appendTime");
        } catch (NoSuchFieldException otherVersion) {
            throw new LogException("unsupported version of the Atomix Raft library", otherVersion);
        }
    }

    /**
     * Registers a request that Atomix has just sent. Returns the response that Atomix should see.
     *
     * @param response completes on the Raft thread, and never after the request's term
     */
    CompletableFuture<AppendResponse> track(
            MemberId to, AppendRequest request, CompletableFuture<AppendResponse> response) {
        RaftMemberContext member = raft.getCluster().getMemberState(to);
        if (member == null) {
            return response;
        }
        long distance = topology.distance(to);
        if (term != request.term()) {
            term = request.term();
            windows.clear();
        }
        Window window = windows.computeIfAbsent(to, id -> new Window());
        long size = size(request);
        long sent = timers.nanos();
        window.requests++;
        window.visible++;
        window.bytes += size;
        adjustCount(member, window);
        CompletableFuture<AppendResponse> seen = new CompletableFuture<>();
        response.whenComplete((answer, failure) -> {
            if (failure != null || timers.nanos() - sent - distance > MAX_QUEUING_NANOS) {
                window.limit = Math.max(MIN_WINDOW_BYTES, window.limit - size);
            } else if (window.bytes >= window.limit) {
                window.limit = Math.min(MAX_WINDOW_BYTES, window.limit + size);
            }
            window.requests--;
            window.bytes -= size;
            if (failure == null) {
                window.visible--;
                seen.complete(answer);
            } else if (window.requests == 0) {
                window.visible--;
                seen.completeExceptionally(failure);
            } else {
                // A broken connection fails all requests, and Atomix would double its pause for each of them.
                member.appendFailed();
            }
            adjustCount(member, window);
        });
        return seen;
    }

    /** With one request in flight, Atomix sends entries but no empty requests. With two, it sends nothing. */
    private void adjustCount(RaftMemberContext member, Window window) {
        boolean full = window.requests >= MAX_REQUESTS || window.bytes >= window.limit;
        int wanted = window.requests == 0 ? 0 : full ? 2 : 1;
        for (; window.visible > wanted; window.visible--) {
            member.completeAppend();
        }
        for (; window.visible < wanted; window.visible++) {
            member.startAppend();
        }
        stopPacing(member);
    }

    /** Atomix otherwise waits for half a round trip after each request. */
    private void stopPacing(RaftMemberContext member) {
        try {
            lastSent.setLong(member, 0);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private static long size(AppendRequest request) {
        long bytes = 0;
        for (RaftLogEntry entry : request.entries()) {
            bytes += entry instanceof CommandEntry command ? command.operation().value().length : 0;
        }
        return bytes;
    }
}
