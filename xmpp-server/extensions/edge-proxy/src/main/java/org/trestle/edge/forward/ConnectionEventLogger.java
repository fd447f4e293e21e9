package org.trestle.edge.forward;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.edge.protocol.EdgeStatusReport;
import org.trestle.edge.protocol.PublicPort;
import org.trestle.net.EnumMetricCounters;
import org.trestle.net.ListenerConnectionLimiter;

/** Counts and logs what happens to connections. Confined to the event loop. */
final class ConnectionEventLogger {
    private static final Logger log = LoggerFactory.getLogger(ConnectionEventLogger.class);
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

    /** The outcomes of client connections. */
    enum Outcome {
        FORWARDED,
        PASSED_TO_RELAY,
        UNKNOWN_PROTOCOL,
        UNPUBLISHED_NAME,
        INVALID_PROXY_HEADER,
        TIMED_OUT,
        NO_NODE,
        NO_RELAY,
        /** The connection was reset because too much data was waiting for slow receivers. */
        SHED
    }

    private final Map<Outcome, Long> outcomes = new EnumMap<>(Outcome.class);
    private final EnumMetricCounters<ListenerConnectionLimiter.Event> admissions =
            new EnumMetricCounters<>(ListenerConnectionLimiter.Event.class);
    private final LruEventCounter arrivals = new LruEventCounter();
    private final LruEventCounter unpublished = new LruEventCounter();
    private final LruEventCounter tunnelRefusals = new LruEventCounter();

    /**
     * The time at which each kind of log message was last written, by its format string. These messages are rate
     * limited because unauthenticated peers can trigger them.
     */
    private final Map<String, Long> loggedNanos = new HashMap<>();

    EnumMetricCounters<ListenerConnectionLimiter.Event> admissions() {
        return admissions;
    }

    void count(Outcome outcome) {
        outcomes.merge(outcome, 1L, Long::sum);
    }

    void arrived(PublicPort port, InetAddress client) {
        arrivals.record(port.label(), client);
    }

    void unpublishedName(String name, InetAddress client) {
        String shown = TerminalEscaper.of(name);
        unpublished.record(shown, client);
        if (isDue("unpublished")) {
            log.warn(
                    "refused a client: peer={} asked for the name {}, which is not published (\"trestle edge publish\")",
                    NetUtil.toAddressString(client),
                    shown);
        }
    }

    /**
     * @param cause the reason for refusing the connection. It must come from a fixed set of texts, because it is the
     *     key for counting and rate limiting.
     */
    void tunnelRefused(String cause, InetAddress peer) {
        tunnelRefusals.record(cause, peer);
        if (isDue(cause)) {
            log.warn("refused a connection to the tunnel port: peer={}: {}", NetUtil.toAddressString(peer), cause);
        }
    }

    private boolean isDue(String kind) {
        long now = System.nanoTime();
        Long last = loggedNanos.get(kind);
        if (last != null && now - last < LOG_INTERVAL.toNanos()) {
            return false;
        }
        loggedNanos.put(kind, now);
        return true;
    }

    EdgeStatusReport report(
            int connections, EdgeStatusReport.RelayState relay, List<String> logLines, String reloadWarning) {
        Map<String, Long> counters = new TreeMap<>();
        outcomes.forEach((outcome, count) -> counters.put(label(outcome), count));
        for (ListenerConnectionLimiter.Event event : ListenerConnectionLimiter.Event.values()) {
            counters.put(label(event), admissions.total(event));
        }
        counters.put("open", (long) connections);
        return new EdgeStatusReport(
                arrivals.recent(),
                unpublished.recent(),
                tunnelRefusals.recent(),
                counters,
                relay,
                logLines,
                reloadWarning);
    }

    private static String label(Enum<?> event) {
        return event.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
