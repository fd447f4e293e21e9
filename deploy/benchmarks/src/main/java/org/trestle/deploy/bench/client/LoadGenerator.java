package org.trestle.deploy.bench.client;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.internal.tcnative.SSL;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Runs the clients of one workload on one event loop. The workload's own thread calls the blocking methods, which throw
 * as soon as any client has reported a failure.
 */
public final class LoadGenerator implements AutoCloseable {
    /** The number of logins or resumptions that are in progress at once. It fits into every server's listen backlog. */
    public static final int PARALLEL_LOGINS = 500;

    public static final int LOOPBACK_NETWORK = 127;

    private static final int TIMEOUT_SECONDS = 120;
    private static final int LOGINS_TIMEOUT_SECONDS = 900;
    private static final int POLL_MILLIS = 20;
    private static final int HOSTS_PER_NETWORK = 250;
    /**
     * Caches the SCRAM salted passwords, as real clients do, so that a repeated login does not run the key derivation
     * again.
     */
    private static final Map<String, byte[]> SALTED_PASSWORDS = new ConcurrentHashMap<>();

    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(
            1, Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    private final EventLoop loop = group.next();
    private final SslContext tls;
    private final int clientNetwork;
    private final List<ResumableClient> clients = new ArrayList<>();
    private final CompletableFuture<Void> failure = new CompletableFuture<>();
    private final AtomicInteger retries = new AtomicInteger();
    private final AtomicInteger refusals = new AtomicInteger();
    private final AtomicInteger resumedHandshakes = new AtomicInteger();
    private final AtomicInteger nextClient;
    private volatile boolean retriesRefusals;
    private volatile BiConsumer<Incident, String> incidents = (kind, description) -> fail(description);

    /** What a server can do to an established client or component. */
    public enum Incident {
        RETURNED_STANZA,
        DISCONNECTION
    }

    public LoadGenerator() throws IOException {
        this(LOOPBACK_NETWORK, 0);
    }

    /**
     * @param clientNetwork the first byte of the clients' addresses, which must be local ones
     * @param firstClient the number of the first client, which determines its address, account and resource
     */
    public LoadGenerator(int clientNetwork, int firstClient) throws IOException {
        this.clientNetwork = clientNetwork;
        nextClient = new AtomicInteger(firstClient);
        tls = SslContextBuilder.forClient()
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                // Offer only classical groups, so that all servers under test do the same key exchange. Prosody and
                // ejabberd lack the post-quantum one.
                .option(OpenSslContextOption.GROUPS, new String[] {"X25519", "P-256"})
                .build();
    }

    /**
     * Logs in {@code count} clients, assigning endpoints and accounts round-robin. Each client connects from its own
     * loopback address, so that the server's default per-address limits apply as they would to real users.
     */
    public List<ResumableClient> login(List<ClientEndpoint> endpoints, int count) throws IOException {
        return login(endpoints, count, false);
    }

    /** Logs in clients, which use SASL2 and obtain a token for their next login if {@code fast} is set. */
    public List<ResumableClient> login(List<ClientEndpoint> endpoints, int count, boolean fast) throws IOException {
        List<ResumableClient> added = add(endpoints, count, fast);
        forEach(count, PARALLEL_LOGINS, i -> added.get(i).connect(), "the logins");
        return added;
    }

    /** Adds clients that the caller will connect. */
    public List<ResumableClient> add(List<ClientEndpoint> endpoints, int count, boolean fast) {
        List<ResumableClient> added = IntStream.range(0, count)
                .mapToObj(i -> newClient(endpoints.get(i % endpoints.size()), fast))
                .toList();
        clients.addAll(added);
        return added;
    }

    /** Creates a client that the caller will both connect and disconnect. Thread-safe. */
    public ResumableClient newClient(ClientEndpoint endpoint, boolean fast) {
        int number = nextClient.getAndIncrement();
        int network = number / HOSTS_PER_NETWORK;
        String source = clientNetwork + "." + (1 + network / 256) + "." + network % 256 + "."
                + (1 + number % HOSTS_PER_NETWORK);
        return new ResumableClient(this, endpoint, new InetSocketAddress(source, 0), number, fast);
    }

    /** Like {@link #newClient(ClientEndpoint, boolean)}, for a client with a password that connects from a given address. */
    public ResumableClient newClient(ClientEndpoint endpoint, String source) {
        return new ResumableClient(
                this, endpoint, new InetSocketAddress(source, 0), nextClient.getAndIncrement(), false);
    }

    /** Runs {@code count} asynchronous tasks on the event loop, {@code parallel} at a time, and waits for all. */
    public void forEach(int count, int parallel, IntFunction<CompletableFuture<Void>> task, String description)
            throws IOException {
        AtomicInteger next = new AtomicInteger();
        CompletableFuture<?>[] workers = new CompletableFuture<?>[parallel];
        for (int i = 0; i < parallel; i++) {
            CompletableFuture<Void> worker = new CompletableFuture<>();
            workers[i] = worker;
            loop.execute(() -> runNext(next, count, task, worker));
        }
        await(CompletableFuture.allOf(workers), description, LOGINS_TIMEOUT_SECONDS);
    }

    private void runNext(
            AtomicInteger next, int count, IntFunction<CompletableFuture<Void>> task, CompletableFuture<Void> worker) {
        int index = next.getAndIncrement();
        if (index >= count) {
            worker.complete(null);
            return;
        }
        var _ = task.apply(index)
                .thenRunAsync(() -> runNext(next, count, task, worker), loop)
                .exceptionally(cause -> {
                    worker.completeExceptionally(cause);
                    return null;
                });
    }

    /** Computes a value on the event loop and waits for it. */
    public <T> T call(Supplier<T> task) throws IOException {
        CompletableFuture<T> result = CompletableFuture.supplyAsync(task, loop);
        await(result, "the load generator", TIMEOUT_SECONDS);
        return result.join();
    }

    /** Runs a task on the event loop and waits for it. */
    public void run(Runnable task) throws IOException {
        await(CompletableFuture.runAsync(task, loop), "the load generator", TIMEOUT_SECONDS);
    }

    /** Waits until a condition, which is evaluated on the event loop, holds. */
    public void awaitCondition(Supplier<Boolean> condition, String description) throws IOException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        while (!call(condition)) {
            if (System.nanoTime() > deadline) {
                throw new IOException("still waiting after " + TIMEOUT_SECONDS + " s for " + description);
            }
            pause(Duration.ofMillis(POLL_MILLIS));
        }
    }

    /** Waits until the server has acknowledged every stanza of every client. */
    public void awaitAcknowledgements() throws IOException {
        awaitCondition(() -> clients.stream().allMatch(ResumableClient::isAcknowledged), "acknowledgements");
    }

    /** Ends all sessions and waits for the server, so that they do not burden the next workload. */
    public void endSessions() throws IOException {
        endSessionsFrom(0);
    }

    /** Returns the number of clients that have logged in so far. */
    public int clientCount() {
        return clients.size();
    }

    /** Ends the sessions of all clients except the {@code first} ones. */
    public void endSessionsFrom(int first) throws IOException {
        List<ResumableClient> ending = clients.subList(first, clients.size());
        run(() -> ending.forEach(ResumableClient::endSession));
        awaitCondition(() -> ending.stream().noneMatch(ResumableClient::isConnected), "the end of the sessions");
    }

    /** Lets the load run for a time. */
    public void pause(Duration time) throws IOException {
        await(
                new CompletableFuture<>().completeOnTimeout(time, time.toNanos(), TimeUnit.NANOSECONDS),
                "a pause",
                time.toSeconds() + TIMEOUT_SECONDS);
    }

    private void await(CompletableFuture<?> future, String description, long seconds) throws IOException {
        try {
            CompletableFuture.anyOf(failure, future).get(seconds, TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            throw new IOException(
                    String.valueOf(Objects.requireNonNullElse(failed.getCause(), failed)
                            .getMessage()),
                    failed);
        } catch (TimeoutException late) {
            throw new IOException("still waiting after " + seconds + " s for " + description, late);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while waiting for " + description, interrupted);
        }
    }

    /** Fails the measurement. Only the first reason is reported. Thread-safe. */
    public void fail(String reason) {
        failure.completeExceptionally(new IOException(reason));
    }

    /** Passes further incidents and their descriptions to a listener on the event loop, instead of failing the measurement. */
    public void onIncident(BiConsumer<Incident, String> listener) {
        incidents = listener;
    }

    void report(Incident kind, String jid, String details) {
        String event = kind == Incident.DISCONNECTION ? " was disconnected: " : " received an error: ";
        incidents.accept(kind, jid + event + XmlTextSearch.excerpt(details));
    }

    /** Returns how many logins and resumptions the server has refused, so that the client had to retry. */
    public int retries() {
        return retries.get();
    }

    /** Sets whether a temporary refusal of a stanza is counted and retried, instead of failing the measurement. */
    public void retryRefusedStanzas(boolean retry) {
        retriesRefusals = retry;
    }

    /** Returns how many stanzas the server has refused temporarily. */
    public int refusals() {
        return refusals.get();
    }

    /** Counts a refused stanza, and returns whether the client may retry it. */
    boolean countRefusal() {
        refusals.incrementAndGet();
        return retriesRefusals;
    }

    /** Returns how many TLS handshakes have resumed an earlier TLS session. */
    public int resumedHandshakes() {
        return resumedHandshakes.get();
    }

    void countRetry() {
        retries.incrementAndGet();
    }

    public void schedule(Runnable task, long delayNanos) {
        var _ = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    ChannelFuture connect(InetSocketAddress server, InetSocketAddress source) {
        return new Bootstrap()
                .group(group)
                .channel(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
                .option(ChannelOption.TCP_NODELAY, true)
                .handler(new ChannelInboundHandlerAdapter())
                .connect(server, source);
    }

    /**
     * Creates the TLS handler of a client. Netty caches session tickets by host and port, so the client's number takes the
     * place of the port. A client thus offers only a ticket that it has received itself.
     */
    SslHandler newTlsHandler(Channel channel, ClientEndpoint endpoint, int clientNumber) {
        SslHandler handler = tls.newHandler(channel.alloc(), endpoint.domain(), 1 + clientNumber);
        handler.handshakeFuture().addListener(handshake -> {
            if (handshake.isSuccess()
                    && handler.engine() instanceof ReferenceCountedOpenSslEngine engine
                    && SSL.isSessionReused(engine.sslPointer())) {
                resumedHandshakes.incrementAndGet();
            }
        });
        handler.setHandshakeTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        return handler;
    }

    Map<String, byte[]> saltedPasswords() {
        return SALTED_PASSWORDS;
    }

    @Override
    public void close() {
        onIncident((kind, description) -> {});
        loop.execute(() -> clients.forEach(ResumableClient::expectDisconnect));
        group.shutdownGracefully(0, 10, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
