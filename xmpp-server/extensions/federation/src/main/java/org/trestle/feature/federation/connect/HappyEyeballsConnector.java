package org.trestle.feature.federation.connect;

import io.netty.channel.Channel;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.FailureCauses;

/**
 * Connects to the first address that answers. The attempts start a quarter of a second apart and then run concurrently
 * (RFC 8305), so that a dead host or a broken address family causes no long delay. Confined to the event loop.
 */
final class HappyEyeballsConnector {
    private static final int ATTEMPT_DELAY_MILLIS = 250;

    /** An address of a remote server. */
    record Candidate(InetSocketAddress address, boolean directTls) {
        @Override
        public String toString() {
            return NetUtil.toSocketAddressString(address.getAddress().getHostAddress(), address.getPort());
        }
    }

    private final S2sConnectionDependencies context;
    private final List<Candidate> remaining;
    private final Deque<Candidate> untried;
    private final Consumer<ConnectionStepResult> steps;
    private final BiConsumer<Candidate, Channel> connected;
    private final Runnable failed;
    private boolean finished;

    /**
     * Creates the connector.
     *
     * @param remaining the addresses to try. An address is removed from this list when the attempt to connect to it
     *     fails, or is the first to succeed.
     */
    HappyEyeballsConnector(
            S2sConnectionDependencies context,
            List<Candidate> remaining,
            Consumer<ConnectionStepResult> steps,
            BiConsumer<Candidate, Channel> connected,
            Runnable failed) {
        this.context = context;
        this.remaining = remaining;
        this.untried = new ArrayDeque<>(remaining);
        this.steps = steps;
        this.connected = connected;
        this.failed = failed;
    }

    /** Starts the next attempt, or reports the failure if all attempts have failed. */
    void next() {
        if (finished) {
            return;
        }
        Candidate candidate = untried.poll();
        if (candidate == null) {
            if (remaining.isEmpty()) {
                finished = true;
                failed.run();
            }
            return;
        }
        Future<?> timer = context.loop().schedule(this::next, ATTEMPT_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        boolean throughEdge = context.policy().get().throughEdge();
        context.network()
                .connect(candidate.address(), throughEdge, context.loop())
                .whenCompleteAsync(
                        (channel, failure) -> {
                            timer.cancel(false);
                            completed(candidate, channel, failure, throughEdge ? " through an edge" : "");
                        },
                        context.loop());
    }

    private void completed(Candidate candidate, Channel channel, @Nullable Throwable failure, String path) {
        if (finished) {
            if (failure == null) {
                channel.close();
            }
            return;
        }
        remaining.remove(candidate);
        if (failure == null) {
            finished = true;
            steps.accept(ConnectionStepResult.done(ConnectionStepResult.Kind.TCP, "connected to " + candidate + path));
            connected.accept(candidate, channel);
        } else {
            steps.accept(ConnectionStepResult.failed(
                    ConnectionStepResult.Kind.TCP,
                    "cannot connect to " + candidate + path + ": " + FailureCauses.describe(failure)));
            next();
        }
    }
}
