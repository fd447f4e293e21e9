package org.trestle.node.alarms;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.trestle.node.people.Cause;
import org.trestle.turn.journal.RefusalLine;

/** Refusals of call bridges that have none of the names that this server knows: somebody has set them up wrongly. */
final class StrangeBridges {
    /** What cures each cause. */
    private static final Map<String, String> CURES = Map.of(
            "no-call-bridge",
                    "correct its name in its own settings, or add it: \"xmpp callbridge list\" shows those that may connect",
            "unknown-domain",
                    "correct the domain in its own settings; \"xmpp multi_domain list\" shows those of this server",
            "tls-required",
                    "switch TLS on in its own settings, or name its network in trestle.components.plain-networks");

    /** Whoever looks for open ports comes once or twice; a call bridge tries again and again. */
    private static final int TRIES = 3;

    private static final int MOST = 5;

    /** How often each had been refused before it came back. */
    private final Map<String, Long> before = new ConcurrentHashMap<>();

    static boolean isStrange(RefusalLine<Cause> line) {
        return CURES.containsKey(line.cause().word());
    }

    /**
     * @param refusals of components, none that is older than {@code since}
     * @param since when they began to count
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
