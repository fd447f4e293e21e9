package org.trestle.operations.floating;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.network.HostNetworkMonitor;

/** Builds this node's {@link HostReport}. Thread-safe. */
public final class LocalHostReporter {
    /** The kernel lists the protocol of a raw socket as its local port. That of VRRP is 112. */
    private static final Pattern VRRP_SOCKET = Pattern.compile("\\s*\\d+: \\p{XDigit}+:0070 .*");

    private final HostNetworkMonitor network;
    private volatile BooleanSupplier serves = () -> false;
    private volatile boolean runsVrrp = detectVrrp();

    public LocalHostReporter(HostNetworkMonitor network) {
        this.network = network;
        network.onPoll(polled -> runsVrrp = detectVrrp());
    }

    /** Sets how to find out whether this node accepts clients. Until then, it does not. */
    public void setServes(BooleanSupplier acceptsClients) {
        serves = acceptsClients;
    }

    /** Does not block. */
    public HostReport report() {
        HostNetwork host = network.current();
        return new HostReport(
                host.floating(),
                host.reachable().stream().map(HostAddress::text).toList(),
                serves.getAsBoolean(),
                runsVrrp);
    }

    /** A backup router has no address and sends nothing, so its socket is the only sign of it that needs no privilege. */
    private static boolean detectVrrp() {
        return hasVrrpSocket(Path.of("/proc/net/raw")) || hasVrrpSocket(Path.of("/proc/net/raw6"));
    }

    static boolean hasVrrpSocket(Path table) {
        try (Stream<String> rows = Files.lines(table, StandardCharsets.ISO_8859_1)) {
            return rows.anyMatch(VRRP_SOCKET.asMatchPredicate());
        } catch (IOException | UncheckedIOException absent) {
            return false;
        }
    }
}
