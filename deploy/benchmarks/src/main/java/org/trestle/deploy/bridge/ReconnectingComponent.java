package org.trestle.deploy.bridge;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A direct bridge with one {@link PlainComponent} at a time. It connects to the next node when its connection ends or is silent for
 * 4 s, and resends nothing. It pings its node after a second of silence. Thread-safe.
 */
public final class ReconnectingComponent implements AutoCloseable {
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(4);
    private static final Duration PING_INTERVAL = Duration.ofSeconds(1);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final String domain;
    private final String secret;
    private final List<InetSocketAddress> nodes;
    private final Consumer<String> received;
    private volatile @Nullable Connection connection;
    private volatile long lastInputNanos;
    private int attempts;

    private static final class Connection {
        final PlainComponent stream = new PlainComponent();
        final InetSocketAddress node;
        volatile boolean isLost;

        Connection(InetSocketAddress node) {
            this.node = node;
        }
    }

    /** @param received gets the ID of each stanza, on any thread */
    public ReconnectingComponent(
            String domain, String secret, List<InetSocketAddress> nodes, Consumer<String> received) {
        this.domain = domain;
        this.secret = secret;
        this.nodes = List.copyOf(nodes);
        this.received = received;
        var _ = timer.scheduleWithFixedDelay(this::check, 0, CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void check() {
        Connection current = connection;
        long silenceNanos = System.nanoTime() - lastInputNanos;
        if (current != null && !current.isLost && silenceNanos < SILENCE_TIMEOUT.toNanos()) {
            if (silenceNanos > PING_INTERVAL.toNanos()) {
                send("<iq type='get' id='ping'><ping xmlns='urn:xmpp:ping'/></iq>");
            }
            return;
        }
        disconnect();
        Connection next = new Connection(nodes.get(attempts++ % nodes.size()));
        try {
            next.stream.connect(next.node, domain, secret, this::onStanza, reason -> next.isLost = true);
        } catch (IOException refused) {
            next.isLost = true;
        }
        lastInputNanos = System.nanoTime();
        connection = next;
    }

    private void onStanza(ReceivedStanza stanza) {
        lastInputNanos = System.nanoTime();
        received.accept(String.valueOf(stanza.attribute("id")));
    }

    /** Returns the node of the open connection, or null if there is none. */
    public @Nullable InetSocketAddress node() {
        Connection current = connection;
        return current == null || current.isLost ? null : current.node;
    }

    /** Writes a stanza, which is lost if the connection has just ended. */
    public void send(String xml) {
        Connection current = connection;
        if (current != null) {
            try {
                synchronized (current) {
                    current.stream.send(xml);
                }
            } catch (IOException broken) {
                current.isLost = true;
            }
        }
    }

    private void disconnect() {
        Connection current = connection;
        if (current != null) {
            current.isLost = true;
            try {
                current.stream.close();
            } catch (IOException gone) {
                // The connection is already closed.
            }
        }
    }

    @Override
    public void close() {
        timer.execute(this::disconnect);
        timer.shutdown();
    }
}
