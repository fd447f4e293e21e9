package org.trestle.operations.diagnostics.alarms;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.admin.alarm.Alarm;
import org.trestle.base.log.RejectedRequestSummary;
import org.trestle.operations.sessions.LoginRefusalCause;

/**
 * Raises alarms for repeatedly refused components that match no configured call bridge and are probably misconfigured.
 */
final class UnconfiguredComponentAlarms {
    /** The advice to the operator for each cause of a refused component login. */
    private static final Map<String, String> REMEDIES = Map.of(
            "no-call-bridge",
                    "correct the name in the call bridge's settings, or add the call bridge; \"xmpp "
                            + "callbridge list\" shows the configured ones",
            "unknown-domain",
                    "correct the domain in the call bridge's settings; \"xmpp multi_domain list\" shows "
                            + "this server's domains",
            "tls-required",
                    "enable TLS in the call bridge's settings, or add its network to "
                            + "trestle.components.plain-networks");

    /**
     * The number of refusals that raises an alarm. A port scanner connects once or twice, but a call bridge keeps
     * retrying.
     */
    private static final int MIN_REFUSALS = 3;

    private static final int MAX_ALARMS = 5;

    /**
     * A component's current series of attempts.
     *
     * @param before the number of its earlier refusals, which must not raise an alarm
     */
    private record Series(long before, Instant last) {}

    private final Map<String, Series> series = new ConcurrentHashMap<>();

    static boolean isUnknownBridge(RejectedRequestSummary<LoginRefusalCause> line) {
        return REMEDIES.containsKey(line.cause().code());
    }

    /**
     * Returns an alarm for each unknown component that has been refused repeatedly.
     *
     * @param refusals the component refusals that last occurred after {@code since}
     * @param since the start of the observation window
     */
    List<Alarm> alarms(List<RejectedRequestSummary<LoginRefusalCause>> refusals, Instant since) {
        List<RejectedRequestSummary<LoginRefusalCause>> unknown = refusals.stream()
                .filter(UnconfiguredComponentAlarms::isUnknownBridge)
                .toList();
        series.values().removeIf(each -> !each.last().isAfter(since));
        return unknown.stream()
                .filter(line -> line.count() - before(line, since) >= MIN_REFUSALS)
                .limit(MAX_ALARMS)
                .map(UnconfiguredComponentAlarms::alarm)
                .toList();
    }

    private long before(RejectedRequestSummary<LoginRefusalCause> line, Instant since) {
        return series.merge(
                        line.cause().code() + ' ' + identity(line),
                        new Series(line.first().isAfter(since) ? 0 : line.count() - 1, line.last()),
                        (known, seen) -> new Series(Math.min(known.before(), seen.before()), seen.last()))
                .before();
    }

    private static String identity(RejectedRequestSummary<LoginRefusalCause> line) {
        return line.username() == null ? line.address() : line.username() + " at " + line.address();
    }

    private static Alarm alarm(RejectedRequestSummary<LoginRefusalCause> line) {
        String identity = identity(line);
        return new Alarm(
                BridgeAlarms.COMPONENT_REFUSED,
                identity,
                "authenticationFailure",
                "a call bridge cannot connect (" + identity + "): " + line.detail(),
                REMEDIES.getOrDefault(line.cause().code(), ""));
    }
}
