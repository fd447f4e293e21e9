package org.trestle.feature.calls.history;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.live.CallEvent;
import org.trestle.net.outbound.OutboundHttpClient;
import org.trestle.net.outbound.OutboundHttpDefaults;
import org.trestle.net.outbound.WebhookUrl;
import org.trestle.protocol.json.Json;
import org.trestle.store.ArchiveQuery;

/**
 * Posts the undelivered events to the webhook, oldest first. An event is deleted only after the receiver has confirmed it,
 * so the next sender repeats whatever was in flight. Thread-safe.
 */
final class CallWebhookSender {
    private static final int EVENTS_PER_REQUEST = 100;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Cluster cluster;
    private final CallHistoryStore history;
    private final InstantSource clock;
    private final OutboundHttpClient http =
            new OutboundHttpClient(OutboundHttpDefaults::trust, TIMEOUT, OutboundHttpClient.IGNORE_BODY);

    CallWebhookSender(Cluster cluster, CallHistoryStore history, InstantSource clock) {
        this.cluster = cluster;
        this.history = history;
        this.clock = clock;
    }

    boolean hasWebhook() {
        return CallWebhook.of(cluster.tables()) != null;
    }

    /** Sends one request if there are undelivered events. Completes with true if there may be more. */
    CompletionStage<Boolean> sendOldest() {
        return history.query(ArchiveQuery.of(CallHistoryStore.UNDELIVERED).max(EVENTS_PER_REQUEST))
                .thenCompose(page -> {
                    CallWebhook webhook = CallWebhook.of(cluster.tables());
                    if (webhook == null || page.records().isEmpty()) {
                        return CompletableFuture.completedFuture(false);
                    }
                    return post(
                                    webhook,
                                    page.records().stream()
                                            .map(record -> CallEvent.decode(record.payload()))
                                            .toList())
                            .thenCompose(confirmed -> history.markDelivered(page.records()))
                            .thenApply(deleted -> true);
                });
    }

    /** Completes when the receiver has confirmed the events. The message of a failure is meant for the operator. */
    CompletionStage<Void> post(CallWebhook webhook, List<CallEvent> events) {
        return http.send(WebhookUrl.of(webhook.url()).post(body(events), webhook.secret()))
                .thenCompose(response -> {
                    String refusal = WebhookUrl.refusal(response.status(), "the URL of \"call webhook set\"");
                    return refusal == null
                            ? CompletableFuture.completedFuture(null)
                            : CompletableFuture.failedFuture(new IOException(refusal));
                });
    }

    private byte[] body(List<CallEvent> events) {
        return Json.bytes(json -> {
            json.writeStartObject();
            // The signature covers this time, so that a receiver can refuse a request that somebody replays later.
            json.writeStringField(
                    "sent", CallEventFields.seconds(clock.instant()).toString());
            json.writeArrayFieldStart("events");
            for (CallEvent event : events) {
                CallEventFields.EVENT.write(json, event);
            }
            json.writeEndArray();
            json.writeEndObject();
        });
    }
}
