package org.trestle.server;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterSessionDirectory;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.FullJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.component.BridgeMeasurement;
import org.trestle.xmpp.component.Disconnect;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.endpoint.Endpoints;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.route.component.ComponentDelivery;
import org.trestle.xmpp.session.ClientSession;
import org.trestle.xmpp.sm.ResumableStream;

/** Answers the requests for this node's {@link BridgeMeasurement}. The node of the receiving connection sends the ping. Thread-safe. */
record BridgeMeasurementHandler(
        ClusterSessionDirectory directory,
        Endpoints endpoints,
        ComponentDelivery queues,
        ComponentIqRequester requests,
        Function<String, @Nullable Disconnect> lastDisconnects,
        Timers timers) {
    CompletionStage<BridgeMeasurement> answer(String request) {
        Jid address = Jid.of(request);
        Endpoint receiver = receiver(address);
        CompletionStage<BridgeMeasurement> pinged =
                receiver == null ? CompletableFuture.completedFuture(BridgeMeasurement.NONE) : ping(receiver);
        return pinged.thenCompose(measured -> backlog(address, receiver)
                .thenApply(stanzas -> measured.plus(
                        new BridgeMeasurement(stanzas, null, null, lastDisconnects.apply(address.toString())))));
    }

    private @Nullable Endpoint receiver(Jid address) {
        if (address instanceof FullJid full) {
            Binding binding = directory.binding(full.bareJid().toString(), full.resource());
            return binding == null ? null : endpoints.get(binding.session());
        }
        ComponentConnectionEntry active = directory.active(address.domain());
        return active == null ? null : endpoints.get(active.connection());
    }

    private CompletionStage<BridgeMeasurement> ping(Endpoint receiver) {
        long start = timers.nanos();
        String host = Lease.Instance.hostOf(receiver.stream().peer());
        if (receiver instanceof ClientSession session) {
            // Otherwise the backlog would include stanzas whose acknowledgement has not been requested yet.
            session.onLoop(session.management()::requestAckOnce);
        }
        return requests.ping(receiver)
                .handle((answer, failed) -> new BridgeMeasurement(
                        0,
                        failed == null && receiver.isOpen()
                                ? TimeUnit.NANOSECONDS.toMillis(timers.nanos() - start)
                                : null,
                        host,
                        null));
    }

    private CompletionStage<Long> backlog(Jid address, @Nullable Endpoint receiver) {
        if (receiver instanceof ClientSession session) {
            return CompletableFuture.supplyAsync(
                    () -> ResumableStream.of(session).unacknowledged().all().stream()
                            .filter(each -> !ComponentIqRequester.isOwnRequest(each.stanza()))
                            .count(),
                    session.loop());
        }
        return queues.backlog(address.toString());
    }
}
