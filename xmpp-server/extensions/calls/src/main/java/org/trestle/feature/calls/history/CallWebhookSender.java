package org.trestle.feature.calls.history;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.live.CallEvent;
import org.trestle.net.outbound.OutboundHttpClient;
import org.trestle.net.outbound.OutboundHttpDefaults;
import org.trestle.net.outbound.ReceiverBackoff;
import org.trestle.net.outbound.WebhookRefusedException;
import org.trestle.net.outbound.WebhookUrl;
import org.trestle.protocol.json.Json;
import org.trestle.store.ArchiveQuery;

/**
 * Posts the undelivered events to the webhook, oldest first. An event is deleted only after the receiver has confirmed it,
 * so the next sender repeats whatever was in flight. Batches grow while the receiver answers quickly, and begin again
 * with one event after a failure, so a slow receiver always makes progress. Calls of {@link #sendOldest} must not overlap.
 */
final class CallWebhookSender {
    private static final int FIRST_BATCH_EVENTS = 10;
    private static final int MAX_BATCH_EVENTS = 100;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Cluster cluster;
    private final CallHistoryStore history;
    private final Timers timers;
    private final ReceiverBackoff backoff;
    private final OutboundHttpClient http =
            new OutboundHttpClient(OutboundHttpDefaults::trust, TIMEOUT, OutboundHttpClient.IGNORE_BODY);
    private volatile int batchEvents = FIRST_BATCH_EVENTS;
    private volatile @Nullable CallWebhook lastWebhook;

    CallWebhookSender(Cluster cluster, CallHistoryStore history, Timers timers) {
        this.cluster = cluster;
        this.history = history;
        this.timers = timers;
        this.backoff = new ReceiverBackoff(timers);
    }

    boolean hasWebhook() {
        return CallWebhook.of(cluster.tables()) != null;
    }

    /** Sends one request if there are undelivered events. Completes with true if there may be more. */
    CompletionStage<Boolean> sendOldest() {
        return history.query(ArchiveQuery.of(CallHistoryStore.UNDELIVERED).max(batchEvents))
                .thenCompose(page -> {
                    CallWebhook webhook = CallWebhook.of(cluster.tables());
                    if (webhook == null || page.records().isEmpty()) {
                        return CompletableFuture.completedFuture(false);
                    }
                    return postBatch(
                                    webhook,
                                    page.records().stream()
                                            .map(record -> CallEvent.decode(record.payload()))
                                            .toList())
                            .thenCompose(confirmed -> history.markDelivered(page.records()))
                            .thenApply(deleted -> true);
                });
    }

    /** During a pause, this repeats the failure without a request, which keeps the alarm active. */
    private CompletionStage<Void> postBatch(CallWebhook webhook, List<CallEvent> events) {
        long start = timers.nanos();
        if (!webhook.equals(lastWebhook)) {
            lastWebhook = webhook;
            backoff.reset();
        }
        Throwable earlier = backoff.cause();
        if (earlier != null) {
            return CompletableFuture.failedFuture(earlier);
        }
        return post(webhook, events).whenComplete((confirmed, failure) -> {
            if (failure == null) {
                long fitting = events.size() * (TIMEOUT.toNanos() / 2) / Math.max(1, timers.nanos() - start);
                batchEvents = (int) Math.max(1, Math.min(fitting, Math.min(2 * batchEvents, MAX_BATCH_EVENTS)));
                backoff.reset();
            } else {
                batchEvents = 1;
                backoff.failed(failure);
            }
        });
    }

    /** Completes when the receiver has confirmed the events. The message of a failure is meant for the operator. */
    CompletionStage<Void> post(CallWebhook webhook, List<CallEvent> events) {
        String identity = events.isEmpty()
                ? timers.now().toString()
                : events.stream().map(CallEvent::id).collect(Collectors.joining());
        return http.send(WebhookUrl.of(webhook.url()).post(body(events), webhook.secret(), identity, timers.now()))
                .thenCompose(response -> {
                    String refusal = WebhookUrl.refusal(response.status(), "the URL of \"call webhook set\"");
                    return refusal == null
                            ? CompletableFuture.completedFuture(null)
                            : CompletableFuture.failedFuture(
                                    new WebhookRefusedException(refusal, response.retryAfter(timers.now())));
                });
    }

    private byte[] body(List<CallEvent> events) {
        return Json.bytes(json -> {
            json.writeStartObject();
            // The signature covers this time, so that a receiver can refuse a request that somebody replays later.
            json.writeStringProperty(
                    "sent", CallEventFields.seconds(timers.now()).toString());
            json.writeArrayPropertyStart("events");
            for (CallEvent event : events) {
                CallEventFields.EVENT.write(json, event);
            }
            json.writeEndArray();
            json.writeEndObject();
        });
    }
}
