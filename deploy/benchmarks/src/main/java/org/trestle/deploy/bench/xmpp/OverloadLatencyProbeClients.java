package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.server.RosterBenchmarkAccounts;

/** Clients that logged in before an overload. Each sends itself a message twice a second and measures the round trip. */
final class OverloadLatencyProbeClients implements AutoCloseable {
    private static final int PERIOD_MILLIS = 500;

    private final XmppLoadGenerator load = new XmppLoadGenerator();
    private final List<LoadGeneratorConnection> streams = new ArrayList<>();
    private final ConcurrentLinkedQueue<Long> roundTripNanos = new ConcurrentLinkedQueue<>();

    OverloadLatencyProbeClients(InetSocketAddress server, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            LoadGeneratorConnection stream =
                    load.login(server, ClientTransport.TLS, RosterBenchmarkAccounts.name(i), "established");
            streams.add(stream);
            exchange(
                    stream,
                    "<message to='" + RosterBenchmarkAccounts.jid(i)
                            + "/established'><body>still here</body></message>");
        }
    }

    private void exchange(LoadGeneratorConnection stream, String message) {
        long sent = System.nanoTime();
        stream.requestAsync(message, "</message>").thenRun(() -> {
            roundTripNanos.add(System.nanoTime() - sent);
            load.group().schedule(() -> exchange(stream, message), PERIOD_MILLIS, TimeUnit.MILLISECONDS);
        });
    }

    /** Returns the round trips since the previous call. */
    List<Long> takeRoundTrips() {
        List<Long> taken = new ArrayList<>();
        for (Long next = roundTripNanos.poll(); next != null; next = roundTripNanos.poll()) {
            taken.add(next);
        }
        return taken;
    }

    long disconnected() {
        return streams.stream().filter(stream -> !stream.channel().isActive()).count();
    }

    @Override
    public void close() {
        load.close();
    }
}
