package org.trestle.deploy.bench.turn;

import io.netty.buffer.ByteBuf;
import io.netty.channel.IoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.handler.ssl.SslContext;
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
import org.jspecify.annotations.Nullable;
import org.trestle.turn.net.DatagramLoop;
import org.trestle.turn.net.NetCounters;

/**
 * A closed-loop load generator with all clients and peers on one event loop. The window limits the packets in flight,
 * and each arrival releases the next packet, so any loss is caused by the server.
 */
final class TurnLoad implements AutoCloseable {
    private static final int SECONDS = 20;
    private static final int AT_ONCE = 64;
    private static final int MOST_STRAYS = 1_000;
    private static final long REPEAT_MILLIS = 500;
    private static final long LOST_AFTER_MILLIS = 200;

    private final @Nullable MultiThreadIoEventLoopGroup group;
    private final IoEventLoop executor;
    private final boolean runs;
    private final List<RelayedClient> lanes = new ArrayList<>();
    private CompletableFuture<Integer> setUp = new CompletableFuture<>();
    private boolean channels;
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
    private @Nullable Pacer pacer;

    /**
     * The traffic pattern.
     *
     * @param window the packets in flight in each direction that is used
     * @param burst the number of consecutive packets of one client
     * @param size the payload size in bytes, at least 24
     */
    record Shape(int window, int burst, int size, boolean toPeer, boolean toClient) {}

    /** @param runs whether the kernel coalesces a client's packets, as network cards do for bursts */
    TurnLoad(boolean runs) {
        this.runs = runs;
        this.group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        this.executor = group.next();
    }

    /** Shares the event loop of {@code other}, which must be closed later than this generator. */
    TurnLoad(TurnLoad other) {
        this.runs = other.runs;
        this.group = null;
        this.executor = other.executor;
    }

    IoEventLoop executor() {
        return executor;
    }

    boolean runs() {
        return runs;
    }

    /** Creates allocations, optionally with channels, and waits until the server has answered all requests. */
    void open(int count, Link.Kind kind, InetSocketAddress server, @Nullable SslContext tls, boolean withChannels)
            throws IOException {
        on(() -> {
            setUp = new CompletableFuture<>();
            channels = withChannels;
            begun = 0;
            done = 0;
            lanes.clear();
            DatagramLoop loop = new DatagramLoop(executor, new NetCounters());
            for (int i = 0; i < count; i++) {
                lanes.add(new RelayedClient(this, loop, kind, server, tls));
            }
            while (begun < Math.min(AT_ONCE, count)) {
                lanes.get(begun++).begin();
            }
        });
        ScheduledFuture<?> repeating = executor.scheduleAtFixedRate(
                () -> lanes.forEach(RelayedClient::repeat), REPEAT_MILLIS, REPEAT_MILLIS, TimeUnit.MILLISECONDS);
        try {
            await(setUp);
        } finally {
            repeating.cancel(false);
        }
    }

    void allocated(RelayedClient lane) {
        if (channels) {
            lane.bind();
        } else {
            ready(lane);
        }
    }

    void ready(RelayedClient lane) {
        done++;
        if (begun < lanes.size()) {
            lanes.get(begun++).begin();
        } else if (done == lanes.size()) {
            setUp.complete(done);
        }
    }

    /** Counts an unexpected packet. */
    void stray() {
        if (++strays > MOST_STRAYS) {
            failed("the server sends what is neither STUN nor ChannelData");
        }
    }

    void failed(String why) {
        setUp.completeExceptionally(new IOException(why));
    }

    /** Starts sending, and continues until the generator is closed. */
    void start(Shape wanted) throws IOException {
        on(() -> {
            shape = wanted;
            pump();
        });
        executor.scheduleAtFixedRate(this::recover, LOST_AFTER_MILLIS, LOST_AFTER_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Sends packets of {@code size} bytes to the peers at a fixed rate, regardless of arrivals, until the generator is
     * closed.
     */
    void pace(int packetsPerSecond, int size, boolean throughServer) throws IOException {
        on(() -> {
            shape = new Shape(0, 1, size, true, false);
            stopPacer();
            pacer = Pacer.start(executor, packetsPerSecond, () -> {
                RelayedClient lane = lanes.get(turn++ % lanes.size());
                if (throughServer) {
                    lane.sendToPeer(1, size);
                } else {
                    lane.sendPastServer(size);
                }
            });
        });
    }

    private void stopPacer() throws IOException {
        if (pacer != null) {
            pacer.close();
        }
        pacer = null;
    }

    /** Records packet latencies for the given time. {@link #pace} must be active. */
    Delays delays(double seconds) throws IOException {
        Delays delays = new Delays();
        countIn(delays);
        Relaying.pass(seconds);
        countIn(null);
        return delays;
    }

    private void countIn(@Nullable Delays delays) throws IOException {
        on(() -> {
            if (pacer != null) {
                pacer.countIn(delays);
            }
        });
    }

    /**
     * Records an arrival and returns its sequence number. {@code before} is the previous number for that client and
     * direction.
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
        if (pacer != null) {
            pacer.arrived(bytes.getLong(at + Long.BYTES));
        }
        pump();
        return number;
    }

    private void pump() {
        int directions = (shape.toPeer() ? 1 : 0) + (shape.toClient() ? 1 : 0);
        long room = (long) shape.window() * directions;
        if (shape.window() == 0) {
            return;
        }
        while (inFlight + shape.burst() <= room) {
            int number = turn++;
            RelayedClient lane = lanes.get(number / directions % lanes.size());
            if (shape.toPeer() && (directions == 1 || number % 2 == 0)) {
                lane.sendToPeer(shape.burst(), shape.size());
            } else {
                lane.sendToClient(shape.burst(), shape.size());
            }
            inFlight += shape.burst();
        }
    }

    /** Treats the packets in flight as lost if none has arrived since the last check. */
    private void recover() {
        if (delivered.get() == seen) {
            inFlight = 0;
            pump();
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
            Relaying.pass(0.05);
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
        on(() -> {
            stopPacer();
            shape = new Shape(0, 1, 24, true, true);
        });
        // Delete in batches. A request dropped from the server's full buffer would leave its allocation and address in
        // use.
        for (int from = 0; from < lanes.size(); from += AT_ONCE) {
            List<RelayedClient> some = lanes.subList(from, Math.min(lanes.size(), from + AT_ONCE));
            on(() -> some.forEach(RelayedClient::end));
            Relaying.pass(0.01);
        }
        if (group != null) {
            group.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly(SECONDS, TimeUnit.SECONDS);
        }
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
            future.get(SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new IOException(e.getCause());
        } catch (TimeoutException e) {
            throw new IOException("no answer for " + SECONDS + " s", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }
}
