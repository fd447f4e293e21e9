package org.trestle.server;

import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.Priority;
import org.trestle.cluster.api.RpcCodec;
import org.trestle.server.RecipientBacklog.Kind;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.LeaseAddress;

/**
 * Decides which recipients have a lasting backlog on this node, and logs them. It reads what the event loops have measured in their
 * periodic checks, so it never waits for one. Thread-safe.
 *
 * <p>A backlog lasts from when its oldest stanza has waited 10 s until none has waited 5 s. It is logged when it begins, every 5 minutes, and
 * when it ends, for at most 10 clients and 10 other servers a minute. The queue of a detached client is normal, and does not count.
 */
final class BacklogMonitor {
    static final Duration REMINDER_INTERVAL = Duration.ofMinutes(5);

    /** Outsiders can cause the backlogs of clients and other servers, so the log names only this many of each in an interval. */
    static final int MAX_NAMES_PER_INTERVAL = 10;

    static final Duration NAMES_INTERVAL = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(BacklogMonitor.class);
    private static final String LASTING_FORMAT = "{} {} a lasting backlog on this node: {}; {}";

    private final Object lock = new Object();

    /** When the log last named each lasting backlog, by address. */
    private final Map<String, Long> loggedNanos = new HashMap<>();

    private final Map<Kind, Integer> namesInInterval = new EnumMap<>(Kind.class);
    private long intervalStartNanos;
    private volatile Map<String, RecipientBacklog> byAddress = Map.of();

    BacklogMonitor(long now) {
        intervalStartNanos = now;
    }

    /** Attributes the backlog of a session or a component's connection to its recipient. */
    static RecipientBacklog of(Endpoint endpoint, Backlog backlog, ConnectorLeases leases) {
        String address = endpoint.address().toString();
        Kind kind = endpoint.isComponent()
                ? Kind.COMPONENT
                : endpoint.priority() == Priority.RESERVED ? Kind.SERVICE_ACCOUNT : Kind.CLIENT;
        String inPool = kind == Kind.COMPONENT ? leases.addressInPool(address, endpoint.sessionId()) : null;
        Map<String, Backlog> instances = inPool == null ? Map.of() : Map.of(LeaseAddress.instanceOf(inPool), backlog);
        return new RecipientBacklog(kind, address, Backlog.NONE, backlog, instances, false);
    }

    /** Replaces the measurements, of which a recipient may have several. Called about once a second. */
    void update(Collection<RecipientBacklog> parts, long now) {
        Map<String, RecipientBacklog> next = new TreeMap<>();
        parts.forEach(part -> next.merge(part.address(), part, RecipientBacklog::plus));
        synchronized (lock) {
            next.replaceAll((address, each) ->
                    each.total().hasAge(lasting(address) == null ? Backlog.LASTING_AGE : Backlog.RECOVERED_AGE)
                            ? each.asLasting()
                            : each);
            Collection<RecipientBacklog> previous = byAddress.values();
            byAddress = next;
            if (now - intervalStartNanos >= NAMES_INTERVAL.toNanos()) {
                intervalStartNanos = now;
                namesInInterval.clear();
            }
            previous.forEach(this::logIfEnded);
            next.values().forEach(each -> logIfDue(each, now));
        }
    }

    private void logIfEnded(RecipientBacklog previous) {
        if (lasting(previous.address()) == null && loggedNanos.remove(previous.address()) != null) {
            LOG.info(
                    "{} no longer has a lasting backlog on this node; it last had {}",
                    previous.name(),
                    previous.total().describe());
        }
    }

    private void logIfDue(RecipientBacklog backlog, long now) {
        Kind kind = backlog.kind();
        Long logged = loggedNanos.get(backlog.address());
        if (!backlog.isLasting()
                || (logged != null && now - logged < REMINDER_INTERVAL.toNanos())
                || (kind == Kind.CLIENT && !backlog.isLarge())
                || (!kind.isService() && namesInInterval.merge(kind, 1, Integer::sum) > MAX_NAMES_PER_INTERVAL)) {
            return;
        }
        loggedNanos.put(backlog.address(), now);
        Object[] arguments = {
            backlog.name(),
            logged == null ? "has" : "still has",
            backlog.total().describe(),
            backlog.remedy()
        };
        if (kind.isService()) {
            LOG.warn(LASTING_FORMAT, arguments);
        } else {
            LOG.info(LASTING_FORMAT, arguments);
        }
    }

    /** Returns the lasting backlog of a recipient, or null if it has none. */
    @Nullable
    Backlog lasting(String address) {
        RecipientBacklog backlog = byAddress.get(address);
        return backlog != null && backlog.isLasting() ? backlog.total() : null;
    }

    /** Returns the backlogs of this node, ordered by address. Some of them are not lasting. */
    Collection<RecipientBacklog> all() {
        return byAddress.values();
    }

    /** Answers the RPC {@link RecipientBacklog#RPC}. */
    CompletionStage<List<RecipientBacklog>> answer(RpcCodec.None request) {
        return CompletableFuture.completedFuture(
                all().stream().filter(each -> each.kind().isService()).toList());
    }
}
