package org.trestle.deploy.simulation.runtime;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** One direction of a TCP connection. Packets arrive in order after a random delay, and wait while the path is blocked. */
public final class SimWire {
    private static final long MIN_DELAY_NANOS = 50_000;
    private static final long MAX_DELAY_NANOS = 1_500_000;
    private static final Runnable LOST = () -> {};

    private final World world;
    private final BooleanSupplier blocked;
    private final LongSupplier distanceNanos;
    private final Deque<Runnable> packets = new ArrayDeque<>(4);
    private final Runnable arrival = this::arrive;
    private long lastDueNanos;
    private BooleanSupplier dropsLargePackets = () -> false;
    private int due;

    /** A packet that does not pass a path with a wrong MTU, and then holds up the rest of its connection. */
    interface LargePacket extends Runnable {}

    public SimWire(World world, BooleanSupplier blocked) {
        this(world, blocked, () -> 0);
    }

    /** @param distanceNanos the delay that is added to every packet */
    SimWire(World world, BooleanSupplier blocked, LongSupplier distanceNanos) {
        this.world = world;
        this.distanceNanos = distanceNanos;
        this.blocked = blocked;
    }

    void dropLargePacketsWhile(BooleanSupplier condition) {
        dropsLargePackets = condition;
    }

    public void send(Runnable packet) {
        send(0, packet);
    }

    void send(long extraDelayNanos, Runnable packet) {
        long now = world.nanos();
        long jitterNanos = world.random().nextLong(MIN_DELAY_NANOS, MAX_DELAY_NANOS);
        lastDueNanos = Math.max(lastDueNanos, now + distanceNanos.getAsLong() + extraDelayNanos + jitterNanos);
        packets.add(packet);
        world.timers().after(Duration.ofNanos(lastDueNanos - now), arrival);
    }

    private void arrive() {
        due++;
        deliver();
    }

    /** Delivers the packets that are due, unless the path is blocked. */
    void deliver() {
        while (due > 0
                && !blocked.getAsBoolean()
                && !(packets.peek() instanceof LargePacket && dropsLargePackets.getAsBoolean())) {
            due--;
            packets.remove().run();
        }
    }

    /** Loses a random number of the newest packets in flight, as a connection does when it breaks. */
    public void loseTail() {
        int lost = world.random().nextInt(packets.size() + 1);
        for (int i = 0; i < lost; i++) {
            packets.removeLast();
        }
        packets.addAll(Collections.nCopies(lost, LOST));
    }
}
