package org.trestle.bridge.janus.api;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.json.Json;

/**
 * The bridge's API session with one Janus process. It matches responses with requests and passes events to the plugin
 * handles. Confined to the bridge's event loop.
 *
 * <p>If the API connection is lost, Janus is restarted. The bridge does not try to resume the session, because Janus
 * discards the events that occur while the connection is down.
 */
public final class JanusSession {
    /** A Janus that leaves a request unanswered for this long is considered hung. */
    public static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration KEEPALIVE_INTERVAL = Duration.ofSeconds(2);

    /**
     * A request that is waiting for Janus's response.
     *
     * @param endsWithAck whether {@code ack} is the final response; for a plugin message, the final response is an
     *     event that follows the {@code ack}
     */
    private record Transaction(CompletableFuture<JanusMessage> answer, boolean endsWithAck, Future<?> timeout) {}

    private final Consumer<String> output;
    private final ScheduledExecutorService loop;
    private final String secret;
    private final Map<String, Transaction> transactions = new HashMap<>();
    private final Map<Long, Consumer<JanusMessage>> listeners = new HashMap<>();
    private final CompletableFuture<String> closed = new CompletableFuture<>();
    private long id;
    private long lastTransaction;

    /** @param output sends one message to Janus */
    public JanusSession(Consumer<String> output, ScheduledExecutorService loop, String secret) {
        this.output = output;
        this.loop = loop;
        this.secret = secret;
    }

    /** Creates the session in Janus, and keeps it alive until it is closed. */
    public CompletionStage<JanusSession> open() {
        return request("create", Map.of()).thenApply(answer -> {
            id = answer.object("data").number("id");
            long interval = KEEPALIVE_INTERVAL.toMillis();
            Future<?> timer = loop.scheduleWithFixedDelay(this::keepAlive, interval, interval, TimeUnit.MILLISECONDS);
            closed.thenRun(() -> timer.cancel(false));
            return this;
        });
    }

    private void keepAlive() {
        request("keepalive", Map.of()).whenComplete((answer, failure) -> {
            if (failure != null) {
                close("it refused a keepalive: " + failure.getMessage());
            }
        });
    }

    /**
     * Attaches a handle to the VideoRoom plugin.
     *
     * @param opaqueId the name under which Janus asks for the TURN credentials of the handle's connection
     * @param listener receives the handle's events
     */
    public CompletionStage<JanusHandle> attach(String opaqueId, Consumer<JanusMessage> listener) {
        return request("attach", Map.of("plugin", "janus.plugin.videoroom", "opaque_id", opaqueId))
                .thenApply(answer -> {
                    long handle = answer.object("data").number("id");
                    listeners.put(handle, listener);
                    return new JanusHandle(this, handle);
                });
    }

    void removeListener(long handle) {
        listeners.remove(handle);
    }

    CompletableFuture<JanusMessage> request(String type, Map<String, ?> members) {
        if (closed.isDone()) {
            return CompletableFuture.failedFuture(new JanusException(JanusException.NO_ANSWER, closed.join()));
        }
        String name = Long.toString(++lastTransaction);
        Map<String, Object> message = new HashMap<>(members);
        message.putAll(Map.of("janus", type, "transaction", name, "apisecret", secret));
        if (id != 0) {
            message.put("session_id", id);
        }
        Future<?> timeout = loop.schedule(
                () -> close("it did not answer within " + ANSWER_TIMEOUT.toSeconds() + " s"),
                ANSWER_TIMEOUT.toMillis(),
                TimeUnit.MILLISECONDS);
        CompletableFuture<JanusMessage> answer = new CompletableFuture<>();
        transactions.put(name, new Transaction(answer, !type.equals("message"), timeout));
        output.accept(Json.text(message));
        return answer;
    }

    /** Handles one message from Janus. */
    public void receive(String text) {
        JanusMessage message = JanusMessage.parse(text);
        Transaction transaction = transactions.get(message.text("transaction"));
        if (transaction == null) {
            Consumer<JanusMessage> listener = listeners.get(message.number("sender"));
            if (listener != null) {
                listener.accept(message);
            }
        } else if (transaction.endsWithAck() || !message.text("janus").equals("ack")) {
            transactions.remove(message.text("transaction"));
            transaction.timeout().cancel(false);
            JanusException error = error(message);
            if (error == null) {
                transaction.answer().complete(message);
            } else {
                transaction.answer().completeExceptionally(error);
            }
        }
    }

    private static @Nullable JanusException error(JanusMessage message) {
        if (message.text("janus").equals("error")) {
            JanusMessage error = message.object("error");
            return new JanusException((int) error.number("code"), error.text("reason"));
        }
        JanusMessage data = message.pluginData();
        long code = data.number("error_code");
        return code == 0 ? null : new JanusException((int) code, data.text("error"));
    }

    /** Returns a stage that completes with the reason when the session has ended. */
    public CompletionStage<String> closed() {
        return closed;
    }

    /** Ends the session and fails the requests in flight. */
    public void close(String reason) {
        listeners.clear();
        closed.complete(reason);
        List<Transaction> unanswered = List.copyOf(transactions.values());
        transactions.clear();
        for (Transaction transaction : unanswered) {
            transaction.timeout().cancel(false);
            transaction.answer().completeExceptionally(new JanusException(JanusException.NO_ANSWER, reason));
        }
    }
}
