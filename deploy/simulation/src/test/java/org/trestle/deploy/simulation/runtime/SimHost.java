package org.trestle.deploy.simulation.runtime;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.base.loop.ConnectionPlacement;

/** One process with its threads and its clock. A restarted node is a new instance. */
public final class SimHost {

    static final Instant BEGINNING = Instant.parse("2026-01-01T00:00:00Z");

    private final World world;
    private final String name;
    private final List<SimLoop> loops = new ArrayList<>();
    private final ConnectionPlacement placement;
    private final SimLoop control;
    private final SimLoop raft;
    private final SimLoop applier;
    private final SimLoop worker;
    private final SimLoop group;
    private final long originNanos;
    private final double clockRate;
    private Duration wallClockError = Duration.ZERO;
    private int nextLoop;
    private boolean paused;
    private boolean dead;

    /** @param clockRate how fast the clock of this process runs, relative to the true time */
    public SimHost(World world, String name, double clockRate) {
        this.world = world;
        this.name = name;
        this.clockRate = clockRate;
        this.originNanos = world.random().nextLong(1L << 40, 1L << 50);
        for (int i = 0; i < world.loopsPerHost(); i++) {
            loops.add(new SimLoop(world, this, "loop" + i));
        }
        placement = new ConnectionPlacement(loops, this::nanos);
        control = new SimLoop(world, this, "control");
        raft = new SimLoop(world, this, "raft");
        applier = new SimLoop(world, this, "apply");
        worker = new SimLoop(world, this, "worker");
        group = new SimLoop(world, this, "group") {
            @Override
            public EventLoop next() {
                return nextLoop();
            }
        };
    }

    public String name() {
        return name;
    }

    /** Returns the event loops of the clients. */
    public List<SimLoop> loops() {
        return loops;
    }

    /** Returns the threads that a node's watchdog observes. */
    public List<SimLoop> watchedThreads() {
        return Stream.concat(loops.stream(), Stream.of(applier, raft)).toList();
    }

    public SimLoop nextLoop() {
        return loops.get(nextLoop++ % loops.size());
    }

    /** Registers an accepted connection on the event loop that a real node would choose. */
    public ChannelFuture register(Channel channel) {
        ConnectionPlacement.Slot slot = placement.place(ConnectionPlacement.CLIENT_WEIGHT);
        channel.closeFuture().addListener(closed -> slot.release());
        return slot.loop().register(channel);
    }

    public ConnectionPlacement placement() {
        return placement;
    }

    public EventLoopGroup group() {
        return group;
    }

    /** Returns the thread of failure detection, on which the in-memory Raft engine runs too. */
    public SimLoop control() {
        return control;
    }

    /** Returns the thread on which the production engine appends entries. */
    public SimLoop raft() {
        return raft;
    }

    /** Returns the thread on which the production engine applies entries. */
    public SimLoop applier() {
        return applier;
    }

    /** Returns the thread that stands in for all thread pools. */
    public SimLoop worker() {
        return worker;
    }

    long nanos() {
        return originNanos + (long) (world.nanos() * clockRate);
    }

    Instant now() {
        return BEGINNING.plusNanos(nanos() - originNanos).plus(wallClockError);
    }

    /** Returns the true time that passes while the clock of this process advances by {@code nanos}. */
    Duration trueDuration(long nanos) {
        return Duration.ofNanos((long) (nanos / clockRate) + 2);
    }

    public void stepWallClock(Duration step) {
        wallClockError = wallClockError.plus(step);
    }

    /** Stops or continues all threads, as SIGSTOP and SIGCONT do. */
    public void pause(boolean on) {
        paused = on;
        loops.forEach(SimLoop::wake);
        control.wake();
        raft.wake();
        applier.wake();
        worker.wake();
    }

    public void kill() {
        dead = true;
    }

    public boolean isDead() {
        return dead;
    }

    public boolean isRunning() {
        return !dead && !paused;
    }
}
