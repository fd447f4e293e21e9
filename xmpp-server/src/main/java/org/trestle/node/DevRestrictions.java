package org.trestle.node;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.ErrorCategory;
import org.trestle.operations.xmpp.XmppService;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.shell.ConsoleException;

/** Adapts the commands for the node of {@code trestle dev}. It has neither HTTPS nor SSH, so its console is the only way to run them. */
final class DevRestrictions {
    /**
     * The commands and groups whose changes could connect the node to a cluster, an edge or a resolver, or open a port beyond
     * loopback. A restore brings such settings along, and a restart would be that of the host's service.
     */
    static final List<String> REFUSED = List.of(
            "xmpp cluster",
            "site",
            "edge",
            "xmpp listen",
            "turn listen",
            "dns",
            "backup restore",
            "backup rollback",
            "node restart",
            "node restart-slot");

    private static final String DRAIN = "node drain";
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final XmppService xmpp;
    private final NodeAddress componentAddress;

    DevRestrictions(XmppService xmpp, NodeConfig config) {
        this.xmpp = xmpp;
        this.componentAddress =
                new NodeAddress(config.listen().address(), config.listen().component());
    }

    ConsoleCommand<?> applyTo(ConsoleCommand<?> command) {
        String words = command.words();
        if (words.equals(DRAIN)) {
            return ConsoleCommand.change(
                    DRAIN,
                    "",
                    "redirects the connected call bridges to this same node, as a drain would to another",
                    _ -> drain());
        }
        boolean isRefused = command.permission() == ConsoleCommand.Permission.CHANGE
                && REFUSED.stream().anyMatch(group -> (words + " ").startsWith(group + " "));
        return isRefused ? refusing(command) : command;
    }

    private static <R> ConsoleCommand<R> refusing(ConsoleCommand<R> command) {
        return command.withAction(_ -> {
            throw new ConsoleException(
                    ErrorCategory.FORBIDDEN,
                    "this is a throw-away node for tests, which stays alone and on loopback; for this command, start a"
                            + " node with \"trestle run\"");
        });
    }

    /** A real drain has no target here, and would only close the ports. The users stay, like those of a cluster's other nodes. */
    private Confirmation drain() throws ConsoleException {
        IntSupplier remaining = xmpp.redirectComponents(componentAddress.toString());
        long start = System.nanoTime();
        while (remaining.getAsInt() > 0) {
            if (System.nanoTime() - start > DRAIN_TIMEOUT.toNanos()) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        "a call bridge is still connected after " + DRAIN_TIMEOUT.toSeconds()
                                + " s; check that it reads its connection");
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
        return Confirmation.of("any connected call bridge has been redirected to " + componentAddress);
    }
}
