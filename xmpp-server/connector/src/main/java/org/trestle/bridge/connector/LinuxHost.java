package org.trestle.bridge.connector;

import io.netty.channel.Channel;
import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.budget.BoundedExecutors;
import org.trestle.base.error.FailureCauses;
import org.trestle.protocol.jid.DomainJid;

/** Examines sockets and starts commands on a thread of its own, because both block. Thread-safe. */
final class LinuxHost implements LocalComponents.Host {
    private static final Logger log = LoggerFactory.getLogger(LinuxHost.class);

    private final Executor blocking = BoundedExecutors.create("connector-programs", 2, 1024);
    private final String instance;

    LinuxHost(String instance) {
        this.instance = instance;
    }

    @Override
    public CompletionStage<Boolean> hasUnreadInput(Channel channel) {
        return channel.remoteAddress() instanceof InetSocketAddress program
                        && channel.localAddress() instanceof InetSocketAddress connector
                ? BoundedExecutors.supply(blocking, () -> SocketQueues.hasUnreadInput(program, connector))
                : CompletableFuture.completedFuture(false);
    }

    @Override
    public CompletionStage<?> run(List<String> command, DomainJid component) {
        return BoundedExecutors.supply(blocking, () -> start(command, component))
                .thenCompose(exit -> exit)
                .whenComplete((status, failure) -> {
                    if (failure != null || status != 0) {
                        log.warn(
                                "the command {} for {} has failed: {}; check trestle.connector.program, and that the"
                                        + " connector's user may run it",
                                command.get(0),
                                component,
                                failure == null ? "exit status " + status : FailureCauses.describe(failure));
                    }
                })
                .exceptionally(logged -> -1);
    }

    private CompletionStage<Integer> start(List<String> command, DomainJid component) {
        ProcessBuilder builder = new ProcessBuilder(command).inheritIO().redirectInput(new File("/dev/null"));
        builder.environment().put("TRESTLE_COMPONENT", component.domain());
        builder.environment().put("TRESTLE_INSTANCE", instance);
        builder.environment()
                .remove("NOTIFY_SOCKET"); // Otherwise systemd would take the command's reports for the connector's.
        try {
            return builder.start().onExit().thenApplyAsync(Process::exitValue, blocking);
        } catch (IOException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }
}
