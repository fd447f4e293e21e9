package org.trestle.deploy.bench.turn;

import io.netty.buffer.ByteBuf;
import io.netty.channel.IoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.trestle.turn.net.DatagramBatcher;
import org.trestle.turn.net.NetCounters;

/**
 * A closed-loop TURN load generator with all clients and peers on one event loop. It limits the number of packets in
 * flight, and sends the next packet only when one arrives. Any packet loss is therefore caused by the server.
 */
final class TurnLoadGenerator implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 20;
    private static final int MAX_CONCURRENT_REQUESTS = 64;
    private static final int MAX_STRAY_PACKETS = 1_000;
    private static final long REPEAT_MILLIS = 500;
    private static final long LOST_AFTER_MILLIS = 200;

    private final MultiThreadIoEventLoopGroup group;
    private final IoEventLoop executor;
    private final boolean runs;
    private final List<RelayedClient> clients = new ArrayList<>();
    private CompletableFuture<Integer> setUp = new CompletableFuture<>();

    private int begun;
    private int done;
    private int turn;
    private int strays;
    private long inFlight;
    private long seen;
    private final AtomicLong delivered = new AtomicLong();
    private final AtomicLong lost = new AtomicLong();
    private final AtomicLong disordered = new AtomicLong();
    private Shape shape = new Shape(0, 1, 24, true, true);

    /**
     * The traffic pattern that the load generator sends.
     *
     * @param window the number of packets in flight in each enabled direction
     * @param burst the number of packets that one client sends in a row
     * @param size the payload size in bytes, at least 24
     */
    record Shape(int window, int burst, int size, boolean toPeer, boolean toClient) {}

    /**
     * Creates a load generator with its own event loop.
     *
     * @param runs whether consecutive datagrams of one client are passed to the kernel as one message (UDP segmentation
     *     offload). This simulates a network card that coalesces bursts.
     */
    TurnLoadGenerator(boolean runs) {
        this.runs = runs;
        this.group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        this.executor = group.next();
    }

    IoEventLoop executor() {
        return executor;
    }

    boolean runs() {
        return runs;
    }

    /** Creates allocations with channels, and waits until the server has answered all requests. */
    void open(int count, InetSocketAddress server) throws IOException {
        on(() -> {
            setUp = new CompletableFuture<>();

            begun = 0;
            done = 0;
            clients.clear();
            DatagramBatcher loop = new DatagramBatcher(executor, new NetCounters());
            for (int i = 0; i < count; i++) {
                clients.add(new RelayedClient(this, loop, server));
            }
            while (begun < Math.min(MAX_CONCURRENT_REQUESTS, count)) {
                clients.get(begun++).begin();
            }
        });
        ScheduledFuture<?> repeating = executor.scheduleAtFixedRate(
                () -> clients.forEach(RelayedClient::retransmit), REPEAT_MILLIS, REPEAT_MILLIS, TimeUnit.MILLISECONDS);
        try {
            await(setUp);
        } finally {
            repeating.cancel(false);
        }
    }

    void ready(RelayedClient client) {
        done++;
        if (begun < clients.size()) {
            clients.get(begun++).begin();
        } else if (done == clients.size()) {
            setUp.complete(done);
        }
    }

    /** Counts a packet that is neither STUN nor ChannelData, and fails the measurement if there are too many. */
    void stray() {
        if (++strays > MAX_STRAY_PACKETS) {
            failed("the server sent data that is neither STUN nor ChannelData");
        }
    }

    void failed(String reason) {
        setUp.completeExceptionally(new IOException(reason));
    }

    /** Starts sending packets in the given traffic pattern, and continues until this load generator is closed. */
    void start(Shape newShape) throws IOException {
        on(() -> {
            shape = newShape;
            fillWindow();
        });
        executor.scheduleAtFixedRate(this::recover, LOST_AFTER_MILLIS, LOST_AFTER_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Records the arrival of a packet, and counts any skipped sequence numbers as lost.
     *
     * @param before the highest sequence number received so far for this client and direction
     * @return the highest sequence number including this packet
     */
    long arrived(ByteBuf bytes, int at, long before) {
        long number = bytes.getLong(at);
        if (number <= before) {
            disordered.lazySet(disordered.get() + 1);
            return before;
        }
        lost.lazySet(lost.get() + number - before - 1);
        delivered.lazySet(delivered.get() + 1);
        inFlight -= number - before;

        fillWindow();
        return number;
    }

    private void fillWindow() {
        int directions = (shape.toPeer() ? 1 : 0) + (shape.toClient() ? 1 : 0);
        long room = (long) shape.window() * directions;
        if (shape.window() == 0) {
            return;
        }
        while (inFlight + shape.burst() <= room) {
            int number = turn++;
            RelayedClient client = clients.get(number / directions % clients.size());
            if (shape.toPeer() && (directions == 1 || number % 2 == 0)) {
                client.sendToPeer(shape.burst(), shape.size());
            } else {
                client.sendToClient(shape.burst(), shape.size());
            }
            inFlight += shape.burst();
        }
    }

    /**
     * Restarts the traffic if no packet has arrived since the previous call. The packets in flight are then considered
     * lost, and new ones are sent in their place.
     */
    private void recover() {
        if (delivered.get() == seen) {
            inFlight = 0;
            fillWindow();
        }
        seen = delivered.get();
    }

    long delivered() {
        return delivered.get();
    }

    /** Waits until this many packets have arrived in total, or until the timeout. */
    void awaitDelivered(long packets, double seconds) {
        long until = System.nanoTime() + (long) (seconds * 1e9);
        while (delivered.get() < packets && System.nanoTime() < until) {
            RelayWorkload.sleep(0.05);
        }
    }

    long lost() {
        return lost.get();
    }

    long disordered() {
        return disordered.get();
    }

    /** Deletes all allocations. */
    @Override
    public void close() throws IOException {
        on(() -> shape = new Shape(0, 1, 24, true, true));
        // Delete the allocations in batches, so that the server's receive buffer does not overflow. If the server
        // dropped a request, that allocation and its address would stay in use.
        for (int from = 0; from < clients.size(); from += MAX_CONCURRENT_REQUESTS) {
            List<RelayedClient> some = clients.subList(from, Math.min(clients.size(), from + MAX_CONCURRENT_REQUESTS));
            on(() -> some.forEach(RelayedClient::end));
            RelayWorkload.sleep(0.01);
        }
        group.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** A task for the event loop. */
    private interface Action {
        void run() throws IOException;
    }

    private void on(Action action) throws IOException {
        CompletableFuture<Integer> result = new CompletableFuture<>();
        executor.execute(() -> {
            try {
                action.run();
                result.complete(0);
            } catch (IOException | RuntimeException e) {
                result.completeExceptionally(e);
            }
        });
        await(result);
    }

    private static void await(CompletableFuture<Integer> future) throws IOException {
        try {
            future.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        } catch (TimeoutException e) {
            throw new IOException("no answer for " + TIMEOUT_SECONDS + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }
}
