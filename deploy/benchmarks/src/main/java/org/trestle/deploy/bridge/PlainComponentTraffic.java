package org.trestle.deploy.bridge;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.deploy.history.HistoryEvent;
import org.trestle.deploy.history.HistoryEvent.EventType;
import org.trestle.deploy.history.HistoryFile;

/** Two {@link PlainComponent}s that send each other messages, presence and IQs through a connector. Thread-safe. */
public final class PlainComponentTraffic implements AutoCloseable {
    /** Sends all stanzas, so that the history has them in the order of the streams. */
    private final ScheduledExecutorService sender = Executors.newSingleThreadScheduledExecutor();

    private final Side first;
    private final Side second;
    private final @Nullable HistoryFile history;
    private volatile boolean sending;

    /** @param secrets the secrets of the two components, by domain */
    public PlainComponentTraffic(Map<String, String> secrets, @Nullable HistoryFile history) {
        List<Side> sides = secrets.entrySet().stream()
                .map(each -> new Side(each.getKey(), each.getValue()))
                .toList();
        if (sides.size() != 2) {
            throw new IllegalArgumentException("expected two components, got " + secrets.keySet());
        }
        this.first = sides.get(0);
        this.second = sides.get(1);
        this.history = history;
    }

    /** Connects both components, and makes each send one stanza per interval. */
    public void start(InetSocketAddress connector, long intervalMillis) throws IOException {
        first.connect(connector, second);
        second.connect(connector, first);
        sending = true;
        sender.scheduleWithFixedDelay(
                () -> {
                    if (sending) {
                        first.sendNext(second);
                        second.sendNext(first);
                    }
                },
                0,
                intervalMillis,
                TimeUnit.MILLISECONDS);
    }

    /** Blocks until the last stanza has been written. Requests are still answered. */
    public void stopSending() {
        CompletableFuture.runAsync(() -> sending = false, sender).join();
    }

    /** Returns a condition that holds when the stanzas sent so far have arrived, or something has gone wrong. */
    public BooleanSupplier delivery() {
        long fromFirst = first.outgoing.sent();
        long fromSecond = second.outgoing.sent();
        return () -> !problems().isEmpty()
                || (first.outgoing.hasDelivered(fromFirst) && second.outgoing.hasDelivered(fromSecond));
    }

    /** Returns the number of stanzas that can still arrive. After a problem, the count no longer matters, and is 0. */
    long undelivered() {
        return problems().isEmpty() ? first.outgoing.undelivered() + second.outgoing.undelivered() : 0;
    }

    /** Returns the stanzas that were skipped, repeated, reordered or returned, and the connections that were lost. */
    public List<String> problems() {
        return Stream.of(first, second)
                .flatMap(side -> side.outgoing.problems().stream())
                .toList();
    }

    public long sent() {
        return first.outgoing.sent() + second.outgoing.sent();
    }

    /** Returns the longest time for which a component has received nothing since the previous call. */
    public long takeLongestPauseMillis() {
        return Math.max(first.outgoing.takeLongestPauseMillis(), second.outgoing.takeLongestPauseMillis());
    }

    @Override
    public String toString() {
        return first.outgoing + "; " + second.outgoing;
    }

    @Override
    public void close() throws IOException {
        first.component.close();
        second.component.close();
        sender.shutdownNow();
    }

    private static String name(String domain) {
        return domain.split("\\.", 2)[0];
    }

    private final class Side {
        private final PlainComponent component = new PlainComponent();
        private final String domain;
        private final String secret;
        private final MixedStanzaFlow outgoing;

        Side(String domain, String secret) {
            this.domain = domain;
            this.secret = secret;
            this.outgoing = new MixedStanzaFlow("from " + name(domain));
        }

        void connect(InetSocketAddress connector, Side peer) throws IOException {
            component.connect(connector, domain, secret, stanza -> received(stanza, peer), this::lost);
        }

        void sendNext(Side peer) {
            long number = outgoing.next();
            send(peer, MixedStanzaFlow.id(number), MixedStanzaFlow.xml(number, domain, peer.domain));
        }

        private void send(Side peer, String label, String xml) {
            record(EventType.COMPONENT_SENDS, name(peer.domain), label);
            try {
                component.send(xml);
            } catch (IOException failure) {
                sending = false;
                lost("cannot write: " + failure.getMessage());
            }
        }

        private void received(ReceivedStanza stanza, Side peer) {
            String from = String.valueOf(stanza.attribute("from"));
            String type = Objects.requireNonNullElse(stanza.attribute("type"), "available");
            String id = String.valueOf(stanza.attribute("id"));
            if (from.equals(peer.domain) || type.equals("error")) {
                record(EventType.COMPONENT_GETS, name(peer.domain), label(type, id));
                MixedStanzaFlow.record(peer.outgoing, outgoing, type, id);
            }
            if (from.equals(peer.domain) && type.equals("get")) {
                String result = "<iq type='result' from='" + domain + "' to='" + from + "' id='"
                        + ReceivedStanza.escape(id) + "'/>";
                sender.execute(() -> send(peer, label("result", id), result));
            }
        }

        private String label(String type, String id) {
            return List.of("get", "chat", "available").contains(type) ? id : type + "-" + id;
        }

        private void lost(String reason) {
            record(EventType.COMPONENT_LOSES, reason.replace(' ', '-'));
            outgoing.problem(reason);
        }

        private void record(EventType type, String... arguments) {
            if (history != null) {
                history.write(name(domain), HistoryEvent.NO_NODE, type, arguments);
            }
        }
    }
}
