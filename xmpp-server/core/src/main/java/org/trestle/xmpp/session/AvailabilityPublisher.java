package org.trestle.xmpp.session;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.Priority;
import org.trestle.base.budget.RequestCost;
import org.trestle.cluster.api.Binding;
import org.trestle.protocol.jid.Jid;

/**
 * Keeps a session's attributes in the directory equal to its state; see {@link SessionAvailabilityCodec}. Confined to the
 * session's event loop.
 */
final class AvailabilityPublisher {
    /** One timeout fails all commands that a node has queued, so an overloaded log can fail several attempts in a row. */
    private static final int MAX_ATTEMPTS = 4;

    private static final Duration REPAIR_INTERVAL = Duration.ofSeconds(10);

    // Every node holds the list of component addresses, within the quota for all sessions.
    private static final int MAX_COMPONENT_BYTES = 4096;
    private static final int MAX_ANONYMOUS_COMPONENT_BYTES = 512;

    private final ClientSession session;
    private final Sessions sessions;
    private byte[] attributes = SessionAvailabilityCodec.connected();
    private List<Jid> components = List.of();
    private boolean isRepairScheduled;

    AvailabilityPublisher(ClientSession session, Sessions sessions) {
        this.session = session;
        this.sessions = sessions;
    }

    /** Returns the attributes without the component addresses. */
    byte[] attributes() {
        return attributes;
    }

    void restore(Binding binding) {
        attributes = SessionAvailabilityCodec.withoutComponents(binding);
        components = SessionAvailabilityCodec.components(binding);
    }

    CompletionStage<Void> publish(byte[] changed) {
        attributes = changed;
        return commit(MAX_ATTEMPTS);
    }

    /** Returns to the attributes before a change that has failed. The directory is repaired in the background. */
    void revert(byte[] earlier) {
        attributes = earlier;
    }

    /** Publishes the attributes of an unavailable session. Returns null if nothing changes. */
    @Nullable
    CompletionStage<Void> withdraw(byte[] unavailable) {
        if (components.isEmpty() && Arrays.equals(attributes, unavailable)) {
            return null;
        }
        components = List.of();
        return publish(unavailable);
    }

    boolean lists(Jid address) {
        return components.contains(address);
    }

    /** Lists a component address. Returns null if it is listed already, does not fit, or the sender has made too many requests. */
    @Nullable
    CompletionStage<Void> addComponent(Jid address) {
        if (components.contains(address)) {
            return null;
        }
        List<Jid> more = Stream.concat(components.stream(), Stream.of(address)).toList();
        int limit = session.priority() == Priority.ANONYMOUS ? MAX_ANONYMOUS_COMPONENT_BYTES : MAX_COMPONENT_BYTES;
        if (SessionAvailabilityCodec.withComponents(SessionAvailabilityCodec.connected(), more).length > limit
                || !session.sessionContext()
                        .requestCosts()
                        .tryCharge(session.principal(), RequestCost.REPLICATED_WRITE)) {
            return null;
        }
        components = more;
        return commit(MAX_ATTEMPTS);
    }

    /** Removes the matching component addresses. Returns null if there are none. */
    @Nullable
    CompletionStage<Void> removeComponents(Predicate<Jid> filter) {
        if (components.stream().noneMatch(filter)) {
            return null;
        }
        components = components.stream().filter(filter.negate()).toList();
        return commit(MAX_ATTEMPTS);
    }

    /** Clients do not repeat a presence after an error, and would stay unavailable. The update is idempotent. */
    private CompletionStage<Void> commit(int attempts) {
        return sessions.publish(session, SessionAvailabilityCodec.withComponents(attributes, components))
                .exceptionallyComposeAsync(
                        failure -> {
                            if (attempts > 1 && isServed()) {
                                return commit(attempts - 1);
                            }
                            scheduleRepair();
                            return CompletableFuture.failedFuture(failure);
                        },
                        session::onLoop);
    }

    private boolean isServed() {
        return !session.isClosed() && !session.willResend();
    }

    private void scheduleRepair() {
        if (!isRepairScheduled && isServed()) {
            isRepairScheduled = true;
            session.context().timers().after(REPAIR_INTERVAL, () -> session.onLoop(this::repair));
        }
    }

    private void repair() {
        isRepairScheduled = false;
        if (isServed()) {
            commit(1);
        }
    }
}
