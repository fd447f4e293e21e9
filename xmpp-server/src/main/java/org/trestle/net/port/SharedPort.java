package org.trestle.net.port;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.trestle.net.AcceptGuard;
import org.trestle.net.Admission;
import org.trestle.net.EventCounters;
import org.trestle.net.Transports;
import org.trestle.net.buffer.BufferBudgets;
import org.trestle.net.buffer.BufferGuard;

/** A listening socket that several services share. Thread-safe. */
public final class SharedPort {
    private final Channel socket;
    private final State parts;
    private final ChannelGroup undecided;

    /**
     * The settings of a shared port.
     *
     * @param services the services; the first one is the default for TLS clients that indicate no service
     * @param option the configuration option that sets the port, for error messages
     * @param proxies the peers that send a PROXY protocol version 2 header first
     * @param buffers the budgets that its connections are charged to
     */
    public record Settings(
            List<PortService> services, String option, Proxies proxies, SharedLimits limits, BufferBudgets buffers) {
        public Settings(List<PortService> services, String option, Proxies proxies, SharedLimits limits) {
            this(services, option, proxies, limits, BufferBudgets.standalone());
        }
    }

    /**
     * The addresses of proxies.
     *
     * @param must the peers whose connections are closed unless they begin with a PROXY header
     * @param may the peers whose connections may begin with a PROXY header
     */
    public record Proxies(Predicate<InetAddress> must, Predicate<InetAddress> may) {
        public static final Proxies NONE = new Proxies(address -> false, address -> false);
    }

    /** The state that all connections of the port share. */
    record State(
            PortServices services,
            Proxies proxies,
            SharedLimits limits,
            Admission admission,
            EventCounters<Admission.Event> arrivals,
            PortCounters counters) {}

    private SharedPort(Channel socket, State parts, ChannelGroup undecided) {
        this.socket = socket;
        this.parts = parts;
        this.undecided = undecided;
    }

    /**
     * Starts listening.
     *
     * @param group the event loops of the XMPP streams, so that XMPP connections need not move
     * @param address the listening address; port 0 selects a free port
     * @return a stage that fails with a descriptive {@link IOException} if binding fails
     */
    public static CompletionStage<SharedPort> open(EventLoopGroup group, InetSocketAddress address, Settings settings) {
        EventCounters<Admission.Event> arrivals = new EventCounters<>(Admission.Event.class);
        SharedLimits limits = settings.limits();
        State parts = new State(
                new PortServices(settings.services()),
                settings.proxies(),
                limits,
                new Admission(limits.undecided(), limits.undecidedPerAddress(), arrivals, limits.gate()),
                arrivals,
                new PortCounters(settings.services()));
        ChannelGroup undecided = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
        ChannelFuture bound = new ServerBootstrap()
                .group(group)
                .channel(Transports.serverChannel(group))
                .option(ChannelOption.SO_BACKLOG, AcceptGuard.BACKLOG)
                .option(ChannelOption.RECVBUF_ALLOCATOR, AcceptGuard.batches())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .handler(new AcceptGuard(arrivals))
                .childHandler(new Initializer(parts, undecided, settings.buffers()))
                .bind(address);
        CompletableFuture<SharedPort> listening = new CompletableFuture<>();
        bound.addListener(done -> {
            if (done.isSuccess()) {
                listening.complete(new SharedPort(bound.channel(), parts, undecided));
            } else {
                listening.completeExceptionally(new IOException(
                        "cannot listen on " + address.getAddress().getHostAddress() + " port " + address.getPort()
                                + ": " + done.cause().getMessage() + "; stop what uses this port, or set "
                                + settings.option(),
                        done.cause()));
            }
        });
        return listening;
    }

    /** Admits connections and starts protocol detection. */
    private static final class Initializer extends ChannelInitializer<Channel> {
        private final State parts;
        private final ChannelGroup open;
        private final BufferBudgets buffers;

        Initializer(State parts, ChannelGroup open, BufferBudgets buffers) {
            this.buffers = buffers;
            this.parts = parts;
            this.open = open;
        }

        private ProtocolDetector.Header header(PendingConnection connection) {
            InetAddress peer = connection.peer().getAddress();
            if (parts.proxies().must().test(peer)) {
                return ProtocolDetector.Header.DUE;
            }
            return parts.proxies().may().test(peer) ? ProtocolDetector.Header.POSSIBLE : ProtocolDetector.Header.NONE;
        }

        @Override
        protected void initChannel(Channel channel) {
            PendingConnection connection = PendingConnection.of(channel, parts);
            if (connection == null) {
                return;
            }
            BufferGuard guard = BufferGuard.install(channel, buffers);
            channel.pipeline().addLast(guard.watch(new ProtocolDetector(connection, header(connection), false)));
            open.add(channel);
            if (parts.admission().closed()) {
                // The port was closed concurrently, and the closing thread may have missed this connection.
                channel.close();
            }
        }
    }

    /** Returns the listening address. */
    public InetSocketAddress address() {
        return (InetSocketAddress) socket.localAddress();
    }

    /** Returns the number of connections whose protocol has not been detected yet. */
    public int undecided() {
        return parts.admission().connections();
    }

    /** Returns the counters for the outcomes of connections. */
    public PortCounters counters() {
        return parts.counters();
    }

    /** Returns the counters for accepted, refused and displaced connections. */
    public EventCounters<Admission.Event> arrivals() {
        return parts.arrivals();
    }

    /**
     * Closes the port and the connections that are still in detection. Connections that a service has taken over stay
     * open.
     */
    public CompletionStage<Void> close() {
        CompletableFuture<Void> closed = new CompletableFuture<>();
        socket.close().addListener(done -> {
            parts.admission().close();
            undecided
                    .close(channel -> channel.pipeline().get(ProtocolDetector.class) != null)
                    .addListener(gone -> closed.complete(null));
        });
        return closed;
    }
}
