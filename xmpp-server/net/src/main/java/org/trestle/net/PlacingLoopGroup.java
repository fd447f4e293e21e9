package org.trestle.net;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.trestle.base.loop.ConnectionPlacement;
import org.trestle.base.loop.MonitoredLoop;

/** Event loops that register each channel where the {@link ConnectionPlacement} puts it. */
public final class PlacingLoopGroup extends MultiThreadIoEventLoopGroup {
    /** The weight of a channel, if it is not that of a client. It must be set before the channel is registered. */
    public static final AttributeKey<Integer> WEIGHT = AttributeKey.valueOf(PlacingLoopGroup.class, "weight");

    private final ConnectionPlacement placement;
    private final ServerSockets serverSockets = new ServerSockets();

    PlacingLoopGroup(int threads, String name, IoHandlerFactory handlers) {
        super(threads, new DefaultThreadFactory(name), handlers);
        List<MonitoredLoop> loops = new ArrayList<>();
        forEach(loop -> loops.add((MonitoredLoop) loop));
        placement = new ConnectionPlacement(loops, System::nanoTime);
    }

    /** Returns the placement, for streams that have no channel of their own. */
    public ConnectionPlacement placement() {
        return placement;
    }

    public ServerSockets serverSockets() {
        return serverSockets;
    }

    /** Publishes the number of turns that the loops' schedulers have given. */
    public void meter(MeterRegistry registry) {
        FunctionCounter.builder("loop.turns", this, PlacingLoopGroup::turns).register(registry);
    }

    private double turns() {
        long turns = 0;
        for (EventExecutor loop : this) {
            turns += ((MonitoredIoLoop) loop).scheduler().turns();
        }
        return (double) turns;
    }

    @Override
    protected IoEventLoop newChild(Executor executor, IoHandlerFactory handlers, Object... arguments) {
        return new MonitoredIoLoop(this, executor, handlers);
    }

    @Override
    @SuppressWarnings("deprecation") // Netty's bootstraps register their channels through this method.
    public ChannelFuture register(Channel channel) {
        ConnectionPlacement.Slot slot = placement.place(
                channel.hasAttr(WEIGHT) ? channel.attr(WEIGHT).get() : ConnectionPlacement.CLIENT_WEIGHT);
        ChannelFuture registered = slot.loop().register(channel);
        channel.closeFuture().addListener(closed -> slot.release());
        return registered;
    }
}
