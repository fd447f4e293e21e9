package org.trestle.runtime.shell;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import jdk.net.ExtendedSocketOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.AcceptBackoff;

/**
 * The node's side of the console. It listens on {@code admin.sock} and runs each command on a thread of its own bounded
 * executor, so commands may block. A command beyond the limit is refused with a message.
 */
public final class ConsoleServer implements AutoCloseable {
    /** The socket's name in the data directory. */
    public static final String SOCKET = "admin.sock";

    private static final Logger log = LoggerFactory.getLogger(ConsoleServer.class);

    /**
     * The names under which the root user may appear. Resolving a user name needs a file descriptor; if none is
     * available, root is reported by its numeric ID.
     */
    private static final Set<String> ROOT = Set.of("root", "0");

    private static final long IDLE_SECONDS = 60;

    /**
     * The number of extra threads that send an error message to clients when too many commands are running, or run
     * a health check. If these
     * threads are busy too, a new connection is closed without a message.
     */
    private static final int REFUSAL_THREADS = 4;

    private final Path socket;
    private final Console console;
    private final int limit;
    private final ServerSocketChannel listener;
    private final ThreadPoolExecutor executor;
    private final Semaphore permits;
    private final AcceptBackoff backoff = new AcceptBackoff(log, "console commands");
    private final CountDownLatch closed = new CountDownLatch(1);
    private final ConsoleFileDescriptorReserve reserve = new ConsoleFileDescriptorReserve();
    private final Set<SocketChannel> open = ConcurrentHashMap.newKeySet();

    private ConsoleServer(Path socket, Console console, int limit, ServerSocketChannel listener) {
        this.socket = socket;
        this.console = console;
        this.limit = limit;
        this.listener = listener;
        this.permits = new Semaphore(limit);
        this.executor = new ThreadPoolExecutor(
                0,
                limit + REFUSAL_THREADS,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                Thread.ofPlatform().name("console-", 1).daemon().factory());
    }

    /**
     * Listens in {@code directory}. The caller has locked it, so an existing socket belongs to a dead node and is
     * removed.
     *
     * @param limit the maximum number of concurrent commands
     */
    public static ConsoleServer open(Path directory, int limit, Console console) throws ConsoleException {
        Path socket = directory.resolve(SOCKET);
        try {
            Files.deleteIfExists(socket);
            ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
            try (ConsoleSocketAddress address = new ConsoleSocketAddress(socket)) {
                listener.bind(address.address());
            }
            Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
            ConsoleServer server = new ConsoleServer(socket, console, limit, listener);
            Thread.ofPlatform().name("console").daemon().start(server::accept);
            return server;
        } catch (IOException unusable) {
            throw new ConsoleException(
                    "the console cannot listen on " + socket + ": " + unusable.getMessage(), unusable);
        }
    }

    private void accept() {
        while (listener.isOpen()) {
            try {
                SocketChannel channel = listener.accept();
                backoff.accepted(socket);
                if (isAuthorized(channel)) {
                    open.add(channel);
                    dispatch(channel);
                } else {
                    channel.close();
                }
            } catch (AsynchronousCloseException closing) {
                return;
            } catch (IOException failed) {
                Duration rest = backoff.failed(socket, failed);
                if (!releaseSpareDescriptor() && isClosedWithin(rest)) {
                    return;
                }
            }
        }
    }

    private boolean isClosedWithin(Duration time) {
        try {
            return closed.await(time.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return true;
        }
    }

    /**
     * Closes the file descriptor that is held in reserve, so that a pending connection can be accepted. Returns false
     * if none was held.
     */
    private boolean releaseSpareDescriptor() {
        try {
            return reserve.release();
        } catch (IOException unusable) {
            return false;
        }
    }

    /**
     * Returns whether the peer is root or the node's own user. The socket's file mode enforces this too, but is set
     * only after binding.
     */
    private boolean isAuthorized(SocketChannel channel) throws IOException {
        UserPrincipal user =
                channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user();
        return ROOT.contains(user.getName()) || user.equals(Files.getOwner(socket));
    }

    private void dispatch(SocketChannel channel) throws IOException {
        try {
            executor.execute(() -> serve(channel));
        } catch (RejectedExecutionException full) {
            open.remove(channel);
            channel.close();
        }
    }

    private void serve(SocketChannel channel) {
        try (channel) {
            RemoteTerminal terminal = new RemoteTerminal(channel);
            CommandLineInvocation invocation = terminal.invocation();
            ConsoleFrames.send(channel, ConsoleFrames.EXIT, new byte[] {(byte) run(invocation, terminal)});
        } catch (IOException failure) {
            log.debug("console: the client disconnected before the command ended: {}", failure.getMessage());
        } catch (RuntimeException unexpected) {
            // Log an unexpected exception here, at the top of the thread. Only this command fails; the console keeps
            // running.
            log.error("console: a command failed unexpectedly", unexpected);
        } finally {
            open.remove(channel);
            reserve.acquire();
        }
    }

    private int run(CommandLineInvocation invocation, Terminal terminal) throws IOException {
        // A monitoring system must learn the node's state, however many other commands run or hang. The threads limit
        // these.
        if (invocation.arguments().contains(CommandLineClient.CHECK_OPTION)) {
            return console.run(invocation, terminal);
        }
        if (!permits.tryAcquire()) {
            String refusal = limit + " console commands are already running on this node; try again in a moment";
            terminal.err("FAILURE: " + refusal + "\n");
            if (invocation.arguments().contains("--json")) {
                terminal.out(CommandLineClient.failureJson(ErrorCategory.BUSY.code(), refusal));
            }
            return 1;
        }
        try {
            return console.run(invocation, terminal);
        } finally {
            permits.release();
        }
    }

    /** Stops listening and interrupts the commands that are still running. */
    @Override
    public void close() {
        closed.countDown();
        try {
            listener.close();
            reserve.close();
            Files.deleteIfExists(socket);
            for (SocketChannel channel : open) {
                channel.close();
            }
        } catch (IOException unusable) {
            log.debug("console: closing: {}", unusable.getMessage());
        }
        executor.shutdownNow();
    }
}
