package org.trestle.xmpp.route.component;

import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.xmpp.endpoint.ComponentTraffic;
import org.trestle.xmpp.endpoint.ReturnCause;
import org.trestle.xmpp.endpoint.TrafficSummary;
import org.trestle.xmpp.stream.UserEventListener;

/** Has this node's {@link ComponentTraffic} for each address of an existing component, which bounds the metrics. Thread-safe. */
public final class ComponentTrafficRegistry {
    private static final int TICKS_PER_MINUTE = 60;

    private final Predicate<String> isComponent;
    private final MeterRegistry registry;
    private final Map<String, ComponentTraffic> byDomain = new ConcurrentHashMap<>();
    private final AtomicInteger ticks = new AtomicInteger();

    public ComponentTrafficRegistry(Predicate<String> isComponent, MeterRegistry registry) {
        this.isComponent = isComponent;
        this.registry = registry;
    }

    /** @param domain an address that is, or has just been, that of a component */
    public ComponentTraffic of(String domain) {
        return byDomain.computeIfAbsent(domain, first -> new ComponentTraffic(domain, ReturnCause.OF_QUEUES, registry));
    }

    /** Counts a stanza that the server returns, if it is for a component or from one. */
    public void onReturned(Stanza stanza, StanzaError error) {
        countReturned(stanza.to(), false, error);
        countReturned(stanza.from(), true, error);
    }

    private void countReturned(@Nullable Jid address, boolean isSender, StanzaError error) {
        if (address != null && isComponent.test(address.domain())) {
            of(address.domain()).onReturned(isSender, ReturnCause.of(error.condition(), error.text()));
        }
    }

    /** Answers the RPC {@link TrafficSummary#RPC}. */
    public CompletionStage<TrafficSummary> answer(String domain) {
        ComponentTraffic traffic = byDomain.get(domain);
        return CompletableFuture.completedFuture(traffic == null ? TrafficSummary.NONE : traffic.summary());
    }

    /** Records the components' recent problems in the user log; see {@link ComponentTraffic#reportProblems}. */
    public void reportProblems(boolean isLast, UserEventListener log) {
        byDomain.forEach((domain, traffic) ->
                traffic.reportProblems(isLast, (kind, text) -> log.record(Jid.of(domain), false, kind, () -> text)));
    }

    /** Called about once a second. */
    public void tick() {
        if (ticks.incrementAndGet() % TICKS_PER_MINUTE == 0) {
            byDomain.keySet().forEach(domain -> byDomain.computeIfPresent(domain, this::nextMinute));
        }
    }

    private @Nullable ComponentTraffic nextMinute(String domain, ComponentTraffic traffic) {
        if (!isComponent.test(domain)) {
            traffic.unregister();
            return null;
        }
        traffic.startMinute();
        return traffic;
    }
}
