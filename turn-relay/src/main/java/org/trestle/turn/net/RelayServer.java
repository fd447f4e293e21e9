package org.trestle.turn.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;
import org.trestle.turn.relay.CrossLoopRequestForwarder;
import org.trestle.turn.relay.Relay;
import org.trestle.turn.relay.RelayCounters;
import org.trestle.turn.relay.RelaySockets;

/**
 * A running TURN server: its event loops, their ports, and one {@link Relay} per loop. Thread-safe.
 *
 * <p>It runs only on Linux. Without epoll, starting fails with an explanation.
 */
public final class RelayServer {

    /** Creates the dependencies of the relay of one event loop. */
    @FunctionalInterface
    public interface DependencyFactory {
        /**
         * Creates the dependencies of the {@link Relay} that runs on one event loop.
         *
         * @param loop the index of the event loop, starting at 0
         * @param sockets creates that loop's peer-facing sockets
         * @param neighbours forwards requests to the relays of the other event loops
         */
        Relay.Dependencies of(
                int loop, RelaySockets sockets, CrossLoopRequestForwarder neighbours, IoEventLoop executor);
    }

    private final EventLoopGroup group;
    private final List<RelayEventLoop> loops;
    private final RelayConnectionLimiter connections;
    private final RelayFileBudget files;
    private final List<NetSettings.Listener> listeners = new CopyOnWriteArrayList<>();

    private RelayServer(
            EventLoopGroup group,
            List<RelayEventLoop> loops,
            RelayConnectionLimiter connections,
            RelayFileBudget files) {
        this.files = files;
        this.group = group;
        this.loops = loops;
        this.connections = connections;
    }

    /**
     * Starts the event loops and opens all ports.
     *
     * @param tls the configuration for TLS and DTLS clients; null to disable both
     * @return a stage that fails with an {@link IOException} that names the port and the reason if a port cannot be
     *     bound; nothing is left open in that case
     */
    public static CompletionStage<RelayServer> start(
            NetSettings settings, @Nullable TurnTls tls, DependencyFactory dependencyFactory) {
        if (!DatagramSyscalls.available()) {
            return CompletableFuture.failedFuture(new IOException(DatagramSyscalls.unavailableMessage()));
        }
        EventLoopGroup group = new MultiThreadIoEventLoopGroup(
                settings.loops(), new DefaultThreadFactory("turn", true), EpollIoHandler.newFactory());
        RelayConnectionLimiter connections = new RelayConnectionLimiter(settings.limits(), System::nanoTime);
        RelayFileBudget files = new RelayFileBudget(settings.limits().maxFiles());
        CrossLoopForwarder passing = new CrossLoopForwarder();
        RelayEventLoop.Shared shared =
                new RelayEventLoop.Shared(connections, files, dependencyFactory, passing, new SecureRandom());
        List<CompletableFuture<RelayEventLoop>> createdLoops = new ArrayList<>();
        for (int i = 0; i < settings.loops(); i++) {
            int index = i;
            IoEventLoop executor = (IoEventLoop) group.next();
            createdLoops.add(CompletableFuture.supplyAsync(
                    () -> {
                        RelayEventLoop loop = new RelayEventLoop(index, executor, settings, shared);
                        loop.tls(tls);
                        return loop;
                    },
                    executor));
        }
        return CompletableFuture.allOf(createdLoops.toArray(CompletableFuture[]::new))
                .thenCompose(all -> {
                    List<RelayEventLoop> loops = new ArrayList<>();
                    createdLoops.forEach(loop -> loop.thenAccept(loops::add));
                    passing.setLoops(loops);
                    return new RelayServer(group, List.copyOf(loops), connections, files).listen(settings.listeners());
                })
                .whenComplete((server, failure) -> {
                    if (failure != null) {
                        group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
                    }
                });
    }

    private CompletionStage<RelayServer> listen(Collection<NetSettings.Listener> wanted) {
        CompletionStage<Void> opened = CompletableFuture.completedFuture(null);
        for (NetSettings.Listener listener : wanted) {
            opened = opened.thenCompose(before -> listen(listener));
        }
        return opened.thenApply(all -> this);
    }

    /**
     * The addresses on which relayed ports are bound, and the addresses advertised to clients. An address is null if
     * its family is unavailable. The ports of the advertised addresses are ignored.
     */
    public record Addresses(
            @Nullable InetAddress ipv4,
            @Nullable InetAddress ipv6,
            @Nullable TransportAddress advertisedIpv4,
            @Nullable TransportAddress advertisedIpv6) {}

    /**
     * Changes the addresses of the running relay. Allocations are kept, except those of UDP and DTLS clients whose
     * listening port is closed by the change.
     *
     * @param wanted all addresses to listen on from now on; no port may be 0
     * @return a stage with the number of allocations that ended. If a port cannot be bound, the stage fails with an
     *     {@link IOException} and the addresses are unchanged.
     */
    public CompletionStage<Integer> move(Collection<NetSettings.Listener> wanted, Addresses addresses, String reason) {
        Set<NetSettings.Listener> before = Set.copyOf(listeners);
        List<NetSettings.Listener> more =
                wanted.stream().filter(listener -> !before.contains(listener)).toList();
        return listen(more)
                .handle((opened, failure) -> {
                    if (failure == null) {
                        return onEach(loop -> loop.setAddresses(addresses))
                                .thenCompose(there -> close(listener -> !wanted.contains(listener), reason));
                    }
                    return close(listener -> !before.contains(listener), reason)
                            .thenCompose(closed -> CompletableFuture.<Integer>failedFuture(failure));
                })
                .thenCompose(outcome -> outcome);
    }

    private CompletableFuture<Integer> close(Predicate<NetSettings.Listener> selected, String reason) {
        List<NetSettings.Listener> closing = listeners.stream().filter(selected).toList();
        listeners.removeAll(closing);
        AtomicInteger ended = new AtomicInteger();
        return onEach(loop -> closing.forEach(listener -> ended.addAndGet(loop.close(listener, reason))))
                .thenApply(closed -> ended.get());
    }

    /** Binds the first event loop, which determines the port, and then binds the other loops to the same port. */
    private CompletionStage<Void> listen(NetSettings.Listener wanted) {
        return open(loops.get(0), wanted).thenCompose(first -> {
            listeners.add(first);
            CompletionStage<?> others = CompletableFuture.completedFuture(null);
            for (RelayEventLoop loop : loops.subList(1, loops.size())) {
                others = others.thenCompose(before -> open(loop, first));
            }
            return others.thenAccept(all -> {});
        });
    }

    private static CompletionStage<NetSettings.Listener> open(RelayEventLoop loop, NetSettings.Listener listener) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        InetSocketAddress address = listener.kind() == NetSettings.Kind.UDP
                                ? loop.listenUdp(listener.address())
                                : loop.listenTcp(listener.address());
                        return new NetSettings.Listener(listener.kind(), address);
                    } catch (IOException e) {
                        throw new CompletionException(bindFailure(listener, e));
                    }
                },
                loop.executor());
    }

    private static BindException bindFailure(NetSettings.Listener listener, IOException cause) {
        BindException exception = new BindException("the relay cannot listen on " + listener.kind() + " "
                + listener.address().getAddress().getHostAddress() + " port "
                + listener.address().getPort() + ": " + cause.getMessage());
        exception.initCause(cause);
        return exception;
    }

    /** Returns the listeners with their actual ports. */
    public List<NetSettings.Listener> listeners() {
        return List.copyOf(listeners);
    }

    /** Returns the number of open client connections over TCP, TLS and DTLS. */
    public int connections() {
        return connections.total();
    }

    /** Returns the number of open files that {@link NetLimits#maxFiles} limits. */
    public int openFiles() {
        return files.used();
    }

    /** Returns the bytes that all connections currently buffer, which {@link NetLimits#bufferBytes} limits. */
    public long bufferedBytes() {
        return loops.stream().mapToLong(RelayEventLoop::bufferedBytes).sum();
    }

    /** Returns the relay counters of each event loop. */
    public List<RelayCounters> relayCounters() {
        return loops.stream().map(loop -> loop.relay().counters()).toList();
    }

    /** Returns the socket counters of each event loop. */
    public List<NetCounters> netCounters() {
        return loops.stream().map(RelayEventLoop::counters).toList();
    }

    /** Calls {@code action} with each relay, on its loop; completes when all have been called. */
    public CompletionStage<Void> onEachRelay(Consumer<Relay> action) {
        return onEach(loop -> action.accept(loop.relay()));
    }

    private CompletableFuture<Void> onEach(Consumer<RelayEventLoop> action) {
        return CompletableFuture.allOf(loops.stream()
                .map(loop -> CompletableFuture.runAsync(() -> action.accept(loop), loop.executor()))
                .toArray(CompletableFuture[]::new));
    }

    /**
     * Returns whether the first bytes of a connection look like TURN, or null if more bytes are needed to decide. A
     * port that is shared with HTTPS or XMPP uses this to detect the protocol. With TLS, pass the decrypted bytes.
     */
    public static @Nullable Boolean beginsLikeTurn(ByteBuf bytes) {
        return TurnProtocolDetector.beginsLikeStun(bytes);
    }

    /**
     * Describes a connection that was accepted on a port shared with other protocols and is handed to the relay.
     *
     * @param encrypted whether TLS has already been terminated
     * @param client the client's address, taken from the PROXY header if there was one
     * @param server the address to which the client connected
     */
    public record AdoptedConnection(boolean encrypted, InetSocketAddress client, InetSocketAddress server) {}

    /**
     * Takes over a connection that another port has accepted. The caller must have removed its handlers, except those
     * for TLS. After the returned stage completes, the caller fires the bytes that it has already read through the
     * pipeline.
     *
     * <p>The other port has already read any PROXY header, so the relay does not expect one.
     *
     * @return a stage that completes when the relay's handlers are installed
     */
    @SuppressWarnings("ReferenceEquality")
    public CompletionStage<Void> adopt(Channel channel, AdoptedConnection info) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        for (RelayEventLoop loop : loops) {
            if (loop.executor() == channel.eventLoop()) {
                loop.executor().execute(() -> {
                    loop.adopted(channel, info);
                    done.complete(null);
                });
                return done;
            }
        }
        RelayEventLoop loop = loops.get(Math.floorMod(channel.id().hashCode(), loops.size()));
        channel.deregister()
                .addListener(left -> ((EventLoop) loop.executor())
                        .register(channel)
                        .addListener(there -> {
                            if (there.isSuccess()) {
                                loop.adopted(channel, info);
                                done.complete(null);
                            } else {
                                channel.close();
                                done.completeExceptionally(there.cause());
                            }
                        }));
        return done;
    }

    /** Ends all allocations and closes all ports. */
    public CompletionStage<Void> stop(String reason) {
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        onEach(loop -> loop.close(reason))
                .whenComplete((closed, failure) ->
                        group.shutdownGracefully(0, 5, TimeUnit.SECONDS).addListener(ended -> stopped.complete(null)));
        return stopped;
    }
}
