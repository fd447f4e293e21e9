package org.trestle.xmpp.session;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpRateLimitKey;
import org.trestle.base.budget.ConcurrencyLimiter;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.policy.SessionBudgets;
import org.trestle.xmpp.policy.SessionCapacity;

/**
 * Limits the number of sessions on a node, and gives resumptions precedence over new resource bindings. Thread-safe.
 */
public final class SessionAdmission {
    private final SessionCapacity capacity;
    private final ResourceBudget sessions;
    private final ConcurrencyLimiter anonymousByAddress;
    private final Counter refusedPerAddress;
    private final Map<ClientSession, String> addressBySession = new ConcurrentHashMap<>();

    private final Object lock = new Object();

    /**
     * The resource bindings that wait for a free slot. Each belongs to a connection that has no session yet, so the
     * limit on such connections bounds this queue.
     */
    private final Queue<Runnable> waiting = new ArrayDeque<>();

    private int inFlight;

    SessionAdmission(SessionCapacity capacity, MeterRegistry registry) {
        this.capacity = capacity;
        this.anonymousByAddress = new ConcurrencyLimiter(capacity.anonymousPerAddress());
        this.refusedPerAddress = registry.counter("xmpp.sessions.refused", "limit", "anonymous-address");
        this.sessions = new ResourceBudget(SessionBudgets.SESSIONS, capacity.sessions(), registry);
    }

    /** Returns why a new session is refused, or null if there is room for it. */
    @Nullable
    public StanzaError refusal(Priority priority, InetSocketAddress peer) {
        if (!sessions.admits(1, priority)) {
            sessions.recordRefusal();
            return retryLater("this node has no room for another session; retry later or use another node");
        }
        if (priority == Priority.ANONYMOUS && !anonymousByAddress.admits(IpRateLimitKey.of(peer))) {
            refusedPerAddress.increment();
            return retryLater("there are too many anonymous sessions from your address; retry later");
        }
        return null;
    }

    private static StanzaError retryLater(String text) {
        return StanzaError.of(StanzaError.Condition.RESOURCE_CONSTRAINT, text);
    }

    /**
     * Returns whether there is room for a session that is being resumed from another node. Resumptions get a higher
     * limit than new sessions: halfway between the limit for their own priority and that for the next higher priority.
     */
    public boolean admitsResumption(Priority priority) {
        Priority next = priority == Priority.ANONYMOUS ? Priority.ACCOUNT : Priority.RESERVED;
        if (sessions.used() < (priority.shareOf(sessions.limit()) + next.shareOf(sessions.limit())) / 2) {
            return true;
        }
        sessions.recordRefusal();
        return false;
    }

    void opened(ClientSession session) {
        sessions.acquire(1);
        if (session.priority() == Priority.ANONYMOUS) {
            String address = IpRateLimitKey.of(session.stream().peer());
            if (addressBySession.putIfAbsent(session, address) == null) {
                anonymousByAddress.acquire(address);
            }
        }
    }

    void closed(ClientSession session) {
        sessions.release(1);
        String address = addressBySession.remove(session);
        if (address != null) {
            anonymousByAddress.release(address);
        }
    }

    /**
     * Starts a resumption or a high-priority resource binding immediately, regardless of the concurrency limit. The
     * operation still counts against that limit, so ordinary bindings may have to wait for it.
     */
    public <T> CompletionStage<T> startNow(Supplier<CompletionStage<T>> claim) {
        synchronized (lock) {
            inFlight++;
        }
        return run(claim);
    }

    /**
     * Starts a resource binding now if the concurrency limit allows it. Otherwise queues it, and starts it on
     * {@code loop} when a slot is free.
     */
    public <T> CompletionStage<T> startOrEnqueue(Executor loop, Supplier<CompletionStage<T>> claim) {
        synchronized (lock) {
            if (inFlight >= capacity.concurrentClaims()) {
                CompletableFuture<Void> slot = new CompletableFuture<>();
                waiting.add(() -> slot.complete(null));
                return slot.thenComposeAsync(due -> run(claim), loop);
            }
            inFlight++;
        }
        return run(claim);
    }

    private <T> CompletionStage<T> run(Supplier<CompletionStage<T>> claim) {
        CompletionStage<T> result;
        try {
            result = claim.get();
        } catch (RuntimeException failure) {
            finished();
            throw failure;
        }
        result.whenComplete((value, failure) -> finished());
        return result;
    }

    private void finished() {
        Runnable next;
        synchronized (lock) {
            next = inFlight <= capacity.concurrentClaims() ? waiting.poll() : null;
            if (next == null) {
                inFlight--;
            }
        }
        if (next != null) {
            next.run();
        }
    }
}
