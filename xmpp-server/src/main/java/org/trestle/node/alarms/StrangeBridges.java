package org.trestle.node.alarms;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.node.people.Cause;
import org.trestle.turn.journal.RefusalLine;

/**
 * Raises alarms for repeatedly refused components that match no configured call bridge and are probably misconfigured.
 */
final class StrangeBridges {
    /** The remedy for each cause. */
    private static final Map<String, String> CURES = Map.of(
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
    private static final int TRIES = 3;

    private static final int MOST = 5;

    /** The refusal count of each component before its current series of attempts. */
    private final Map<String, Long> before = new ConcurrentHashMap<>();

    static boolean isStrange(RefusalLine<Cause> line) {
        return CURES.containsKey(line.cause().word());
    }

    /**
     * @param refusals the component refusals that last occurred after {@code since}
     * @param since the start of the observation window
     */
    List<Alarm> alarms(List<RefusalLine<Cause>> refusals, Instant since) {
        List<RefusalLine<Cause>> strange =
                refusals.stream().filter(StrangeBridges::isStrange).toList();
        before.keySet().retainAll(strange.stream().map(StrangeBridges::who).toList());
        return strange.stream()
                .filter(line -> line.count() - before(line, since) >= TRIES)
                .limit(MOST)
                .map(StrangeBridges::alarm)
                .toList();
    }

    private long before(RefusalLine<Cause> line, Instant since) {
        return line.first().isAfter(since) ? 0 : before.computeIfAbsent(who(line), back -> line.count() - 1);
    }

    private static String who(RefusalLine<Cause> line) {
        return line.username() == null ? line.address() : line.username() + " at " + line.address();
    }

    private static Alarm alarm(RefusalLine<Cause> line) {
        String who = who(line);
        return new Alarm(
                Alarm.COMPONENT_REFUSED,
                who,
                "authenticationFailure",
                "a call bridge cannot connect (" + who + "): " + line.detail(),
                CURES.getOrDefault(line.cause().word(), ""));
    }
}
