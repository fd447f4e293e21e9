package org.trestle.node.alarms;

import io.netty.util.NetUtil;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.trestle.turn.journal.RefusalLine;
import org.trestle.turn.journal.RelayJournal;
import org.trestle.turn.relay.Refusal;

/**
 * Raises an alarm when this node's relay has recently refused credentials that appear to come from a legitimate client.
 */
public final class RelayAlarms implements Alarms.Source {
    private static final Duration LATELY = Duration.ofMinutes(10);

    /**
     * These causes indicate a misconfiguration. An attacker who guesses knows no user or key, and is refused for
     * another cause.
     */
    private static final Set<Refusal> IN_GOOD_FAITH = EnumSet.of(
            Refusal.WRONG_PASSWORD, Refusal.EXPIRED, Refusal.RETIRED_KEY, Refusal.NOT_YET_VALID, Refusal.SWITCHED_OFF);

    /** The prefix bits of unique local addresses (RFC 4193). Multicast addresses also match, but are never a source. */
    private static final int UNIQUE_LOCAL = 0xfc;

    private final RelayJournal journal;
    private final Supplier<Instant> clock;

    public RelayAlarms(RelayJournal journal, Supplier<Instant> clock) {
        this.journal = journal;
        this.clock = clock;
    }

    @Override
    public List<Alarm> now() {
        Instant since = clock.get().minus(LATELY);
        return journal.refusals().stream()
                .filter(line -> line.last().isAfter(since) && isInGoodFaith(line))
                .findFirst()
                .map(RelayAlarms::alarm)
                .stream()
                .toList();
    }

    private static boolean isInGoodFaith(RefusalLine<Refusal> line) {
        return IN_GOOD_FAITH.contains(line.cause()) || (line.cause() == Refusal.UNKNOWN_USER && isNear(line.address()));
    }

    /**
     * An unknown user from a private network indicates a misconfiguration, whereas one from the internet is probably a
     * scan.
     */
    private static boolean isNear(String address) {
        InetAddress client = NetUtil.createInetAddressFromIpAddressString(address);
        return client != null
                && (client.isSiteLocalAddress()
                        || client.isLoopbackAddress()
                        || (client instanceof Inet6Address && (client.getAddress()[0] & UNIQUE_LOCAL) == UNIQUE_LOCAL));
    }

    private static Alarm alarm(RefusalLine<Refusal> line) {
        return new Alarm(
                Alarm.RELAY_CREDENTIALS_REFUSED,
                "",
                "authenticationFailure",
                "the relay of this node has refused "
                        + (line.username() == null ? "" : "the user " + line.username() + " at ") + line.address()
                        + ": " + line.detail(),
                "configure the service that issued these credentials with the user or key that "
                        + "\"turn credentials list --show-secrets\" shows; \"turn refusals\" lists all refusals");
    }
}
