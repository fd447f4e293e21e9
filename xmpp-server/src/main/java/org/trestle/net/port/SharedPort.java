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
import org.trestle.net.Tally;
import org.trestle.net.Transports;
import org.trestle.net.buffer.BufferBudgets;
import org.trestle.net.buffer.BufferGuard;

/** One address of a port that several services share. Any thread. */
public final class SharedPort {
    private final Channel socket;
    private final Parts parts;
    private final ChannelGroup undecided;

    /**
     * How a shared port is run.
     *
     * @param services who takes its connections; the first one gets those who do not say in TLS what they want
     * @param option that names the port, for the one who has to choose another one
     * @param proxies who sends a PROXY protocol version 2 header first
     * @param buffers the budgets that its connections are charged to
     */
    public record Settings(
            List<PortService> services, String option, Proxies proxies, SharedLimits limits, BufferBudgets buffers) {
        public Settings(List<PortService> services, String option, Proxies proxies, SharedLimits limits) {
            this(services, option, proxies, limits, BufferBudgets.standalone());
        }
    }

    /**
     * Addresses of proxies.
     *
     * @param must whose connections begin with a header, or are closed
     * @param may whose connections may begin with one
     */
    public record Proxies(Predicate<InetAddress> must, Predicate<InetAddress> may) {
        public static final Proxies NONE = new Proxies(address -> false, address -> false);
    }

    /** What all connections of the port have in common. */
    record Parts(
            PortServices services,
            Proxies proxies,
            SharedLimits limits,
            Admission admission,
            Tally<Admission.Event> arrivals,
            PortCounters counters) {}

    private SharedPort(Channel socket, Parts parts, ChannelGroup undecided) {
        this.socket = socket;
        this.parts = parts;
        this.undecided = undecided;
    }

    /**
     * Listens.
     *
     * @param group the event loops of XMPP's streams, where connections of XMPP stay
     * @param address port 0 chooses one
     * @return fails with the {@link IOException} of the socket, in words
     */
    public static CompletionStage<SharedPort> open(EventLoopGroup group, InetSocketAddress address, Settings settings) {
        Tally<Admission.Event> arrivals = new Tally<>(Admission.Event.class);
        SharedLimits limits = settings.limits();
        Parts parts = new Parts(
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

    /** Lets connections in. */
    private static final class Initializer extends ChannelInitializer<Channel> {
        private final Parts parts;
        private final ChannelGroup open;
        private final BufferBudgets buffers;

        Initializer(Parts parts, ChannelGroup open, BufferBudgets buffers) {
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
                // the port was closed meanwhile, and whoever closed it may have missed this connection
                channel.close();
            }
        }
    }

    /** Where it listens. */
    public InetSocketAddress address() {
        return (InetSocketAddress) socket.localAddress();
    }

    /** Connections that have not shown yet whose they are. */
    public int undecided() {
        return parts.admission().connections();
    }

    /** What has become of the connections. */
    public PortCounters counters() {
        return parts.counters();
    }

    /** How connections were let in: taken, refused, displaced by another one of their address. */
    public Tally<Admission.Event> arrivals() {
        return parts.arrivals();
    }

    /** Closes the port and the connections that are nobody's yet; those that were handed over go on. */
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
