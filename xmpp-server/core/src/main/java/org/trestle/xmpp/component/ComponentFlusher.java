package org.trestle.xmpp.component;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.time.Timers;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.endpoint.ReturnCause;

/**
 * Delivers or returns what waits for the components before the last node stops, because no other node takes that over. The components first
 * get some time to read, and then the queues return the rest. Finally, each plain component shows with a ping that nothing waits in its
 * socket, which would be discarded if the component wrote to the closed connection.
 */
public final class ComponentFlusher {
    private static final Logger LOG = LoggerFactory.getLogger(ComponentFlusher.class);
    private static final Duration STEP = Duration.ofMillis(50);

    /** Docker kills a container 10 s after SIGTERM, and the queues must be empty by then. */
    private static final Duration QUEUE_TIMEOUT = Duration.ofSeconds(5);

    /** A component that neither reads nor writes for this long is not working on its messages. */
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(40);

    /** Lets clients acknowledge the errors. Those that they do not acknowledge go to offline storage. */
    private static final Duration ERROR_TIME = Duration.ofSeconds(1);

    public static final Duration TIMEOUT = QUEUE_TIMEOUT.plus(SOCKET_TIMEOUT).plus(ERROR_TIME);

    private final Components components;
    private final Endpoints endpoints;
    private final Timers timers;
    private volatile boolean hasReturned;

    public ComponentFlusher(Components components, Endpoints endpoints, Timers timers) {
        this.components = components;
        this.endpoints = endpoints;
        this.timers = timers;
    }

    /** Completes within about {@link #TIMEOUT}. From then on, messages and requests for components are returned. */
    public CompletionStage<Void> flush() {
        return awaitQueues(after(QUEUE_TIMEOUT))
                .thenCompose(done -> components.delivery().returnQueued())
                .thenCompose(stanzas -> {
                    if (stanzas > 0) {
                        hasReturned = true;
                        LOG.warn(
                                "the last node is stopping, so {} stanzas that wait for components are returned",
                                stanzas);
                    }
                    return CompletableFuture.allOf(
                            connections().stream().map(this::awaitSocket).toArray(CompletableFuture<?>[]::new));
                })
                .thenCompose(done -> hasReturned ? pause(ERROR_TIME) : CompletableFuture.completedFuture(null));
    }

    private List<ComponentConnection> connections() {
        return endpoints.all().stream()
                .filter(ComponentConnection.class::isInstance)
                .map(ComponentConnection.class::cast)
                .toList();
    }

    /** The port is closed, so a component without a connection cannot return. */
    private CompletionStage<Void> awaitQueues(BooleanSupplier isOverdue) {
        return connections().stream()
                .map(each -> each.address().domain())
                .distinct()
                .map(components.delivery()::backlog)
                .reduce(CompletableFuture.completedFuture(0L), (one, other) -> one.thenCombine(other, Long::sum))
                .thenCompose(stanzas -> stanzas > 0 && !isOverdue.getAsBoolean()
                        ? pause(STEP).thenCompose(later -> awaitQueues(isOverdue))
                        : CompletableFuture.completedFuture(null));
    }

    private CompletableFuture<Void> awaitSocket(ComponentConnection connection) {
        SocketWait wait = new SocketWait(connection);
        connection.onLoop(() -> {
            connection.askWhetherRead();
            wait.poll();
        });
        return wait.done;
    }

    /** Confined to the connection's event loop. */
    private final class SocketWait {
        final CompletableFuture<Void> done = new CompletableFuture<>();
        private final ComponentConnection connection;
        private final BooleanSupplier isOverdue = after(SOCKET_TIMEOUT);
        private BooleanSupplier isSilent = after(SILENCE_TIMEOUT);
        private @Nullable Integer lastProgress;

        SocketWait(ComponentConnection connection) {
            this.connection = connection;
        }

        void poll() {
            Integer progress = connection.readingProgress();
            if (progress == null) {
                done.complete(null);
                return;
            }
            if (!progress.equals(lastProgress)) {
                lastProgress = progress;
                isSilent = after(SILENCE_TIMEOUT);
            }
            if (isSilent.getAsBoolean() || isOverdue.getAsBoolean()) {
                LOG.warn(
                        "component={} has not answered a ping, so it may not have read its last messages",
                        connection.address());
                hasReturned = true;
                connection.returnUnread(ReturnCause.SERVER_STOPPED.withUnknownOutcome());
                done.complete(null);
            } else {
                timers.after(STEP, () -> connection.onLoop(this::poll));
            }
        }
    }

    /** Returns whether this time has passed since the call. */
    private BooleanSupplier after(Duration time) {
        long deadline = timers.nanos() + time.toNanos();
        return () -> timers.nanos() - deadline >= 0;
    }

    private CompletionStage<Void> pause(Duration time) {
        CompletableFuture<Void> over = new CompletableFuture<>();
        timers.after(time, () -> over.complete(null));
        return over;
    }
}
