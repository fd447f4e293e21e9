package org.trestle.deploy.bench.xmpp;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;
import org.trestle.deploy.bench.xmpp.LoginAttempt.Outcome;

/** Generates logins at one node from 4,096 loopback addresses, either at a fixed rate or with a fixed concurrency. */
final class LoginLoadGenerator implements AutoCloseable {
    private static final int THREADS = 2;
    private static final int ADDRESSES = 4096;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /**
     * The maximum number of login attempts that one thread keeps open. Further attempts are skipped, which lowers the
     * reported rate.
     */
    private static final int MAX_OPEN = 7000;

    /** The maximum number of login attempts that one thread starts before it serves its open connections again. */
    private static final int MAX_BURST = 100;

    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(
            THREADS, new DefaultThreadFactory("login-load"), EpollIoHandler.newFactory());
    private final InetSocketAddress server;
    private final SslContext tls;
    private final Map<String, byte[]> salted = new ConcurrentHashMap<>();
    private final List<InetSocketAddress> sources = new ArrayList<>();

    /** The outcomes and durations of the logins in one phase. */
    static final class Tally {
        final Map<Outcome, Long> outcomes = new EnumMap<>(Outcome.class);
        final List<Long> loginNanos = new ArrayList<>();
        final List<Long> refusalNanos = new ArrayList<>();
        long arrivals;

        /**
         * The number of logins that completed before the measurement phase ended. Unlike {@link #outcomes}, it excludes
         * logins that completed later.
         */
        long completedInTime;

        String firstFailure = "";

        long count(Outcome outcome) {
            return outcomes.getOrDefault(outcome, 0L);
        }

        private void add(Tally other) {
            other.outcomes.forEach((outcome, count) -> outcomes.merge(outcome, count, Long::sum));
            loginNanos.addAll(other.loginNanos);
            refusalNanos.addAll(other.refusalNanos);
            arrivals += other.arrivals;
            completedInTime += other.completedInTime;
            firstFailure = firstFailure.isEmpty() ? other.firstFailure : firstFailure;
        }
    }

    LoginLoadGenerator(InetSocketAddress server) throws IOException {
        this.server = server;
        tls = SslContextBuilder.forClient()
                .sslProvider(SslProvider.OPENSSL_REFCNT)
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .endpointIdentificationAlgorithm(null)
                .build();
        for (int i = 0; i < ADDRESSES; i++) {
            byte[] address = {127, 1, (byte) (i / 128), (byte) (1 + i % 128)};
            sources.add(new InetSocketAddress(InetAddress.getByAddress(address), 0));
        }
    }

    /** Keeps this many logins in progress: a new one starts when one ends. */
    Tally closedLoop(int concurrency, Duration duration) throws IOException {
        return run(0, concurrency / THREADS, duration);
    }

    /** Starts logins at this rate, regardless of how the server answers. */
    Tally openLoop(double perSecond, Duration duration) throws IOException {
        return run(perSecond / THREADS, 0, duration);
    }

    private Tally run(double perSecond, int concurrency, Duration duration) throws IOException {
        List<Worker> workers = new ArrayList<>();
        for (int i = 0; i < THREADS; i++) {
            Worker worker = new Worker(group.next(), i, perSecond, concurrency, duration);
            workers.add(worker);
            worker.loop.execute(worker::tick);
        }
        Tally total = new Tally();
        int timeoutSeconds = (int) duration.plus(TIMEOUT).toSeconds() + LoadGeneratorConnection.TIMEOUT_SECONDS;
        for (Worker worker : workers) {
            total.add(LoadGeneratorConnection.await(worker.done, "the end of the logins", timeoutSeconds));
        }
        return total;
    }

    /** Generates one thread's part of the logins in one phase. */
    private final class Worker {
        final EventLoop loop;
        final CompletableFuture<Tally> done = new CompletableFuture<>();
        private final int index;
        private final double perSecond;
        private final int concurrency;
        private final long start = System.nanoTime();
        private final long end;
        private final Bootstrap bootstrap;
        private final Set<LoginAttempt> open = new LinkedHashSet<>();
        private final Tally tally = new Tally();

        Worker(EventLoop loop, int index, double perSecond, int concurrency, Duration duration) {
            this.loop = loop;
            this.index = index;
            this.perSecond = perSecond;
            this.concurrency = concurrency;
            this.end = start + duration.toNanos();
            this.bootstrap = new Bootstrap()
                    .group(loop)
                    .channelFactory((io.netty.channel.ChannelFactory<Channel>)
                            () -> new EpollSocketChannel(SocketProtocolFamily.INET))
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, 0)
                    .disableResolver();
        }

        void tick() {
            long now = System.nanoTime();
            while (!open.isEmpty() && now - open.iterator().next().started() > TIMEOUT.toNanos()) {
                open.iterator().next().finish(Outcome.TIMED_OUT);
            }
            if (now - end < 0) {
                long due = concurrency > 0
                        ? concurrency - open.size()
                        : (long) ((now - start) / 1e9 * perSecond) - tally.arrivals;
                for (long i = Math.min(due, MAX_BURST); i > 0 && open.size() < MAX_OPEN; i--) {
                    arrive();
                }
            } else if (open.isEmpty()) {
                done.complete(tally);
                return;
            }
            loop.schedule(this::tick, 2, TimeUnit.MILLISECONDS);
        }

        private void arrive() {
            long number = tally.arrivals++ * THREADS + index;
            LoginAttempt attempt = new LoginAttempt("u" + number % XmppBenchmarkServer.USERS, tls, salted, this::ended);
            open.add(attempt);
            bootstrap
                    .handler(attempt)
                    .connect(server, sources.get((int) (number % ADDRESSES)))
                    .addListener(connected -> {
                        if (!connected.isSuccess()) {
                            attempt.fail(connected.cause());
                        }
                    });
        }

        private void ended(LoginAttempt attempt) {
            long now = System.nanoTime();
            Outcome outcome = attempt.outcome();
            open.remove(attempt);
            tally.outcomes.merge(outcome, 1L, Long::sum);
            if (outcome == Outcome.COMPLETED) {
                tally.completedInTime += now - end < 0 ? 1 : 0;
                tally.loginNanos.add(now - attempt.started());
            } else if (outcome == Outcome.REFUSED) {
                tally.refusalNanos.add(now - attempt.started());
            } else if (outcome == Outcome.FAILED && tally.firstFailure.isEmpty()) {
                tally.firstFailure = attempt.progress();
            }
        }
    }

    @Override
    public void close() {
        group.shutdownGracefully(0, 2, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
