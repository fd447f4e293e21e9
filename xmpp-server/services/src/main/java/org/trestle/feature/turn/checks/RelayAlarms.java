package org.trestle.feature.turn.checks;

import io.netty.util.NetUtil;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.log.RejectedRequestSummary;
import org.trestle.feature.turn.external.ExternalTurnAlarms;
import org.trestle.turn.journal.RelayEventLogger;
import org.trestle.turn.relay.RelayRefusal;

/**
 * Raises an alarm when this node's relay has recently refused credentials that appear to come from a legitimate client.
 * The alarm ends when that client obtains an allocation, or the credentials change.
 */
public final class RelayAlarms implements AlarmTracker.Source {
    private static final Duration REFUSAL_WINDOW = Duration.ofMinutes(10);

    /**
     * The causes of refused TURN requests that indicate a misconfigured client rather than an attack. These refusals
     * occur only if the client has a valid user name or key, which a guessing attacker is unlikely to have.
     */
    private static final Set<RelayRefusal> MISCONFIGURATION_CAUSES = EnumSet.of(
            RelayRefusal.WRONG_PASSWORD,
            RelayRefusal.EXPIRED,
            RelayRefusal.RETIRED_KEY,
            RelayRefusal.NOT_YET_VALID,
            RelayRefusal.SWITCHED_OFF);

    /**
     * The first byte of IPv6 unique local addresses (RFC 4193), used as a bit mask. Multicast addresses also match the
     * mask, but they never occur as a source address.
     */
    private static final int UNIQUE_LOCAL = 0xfc;

    private final RelayEventLogger journal;
    private final Supplier<Instant> clock;

    public RelayAlarms(RelayEventLogger journal, Supplier<Instant> clock) {
        this.journal = journal;
        this.clock = clock;
    }

    @Override
    public List<Alarm> now() {
        Instant since = clock.get().minus(REFUSAL_WINDOW);
        return journal.unresolvedRefusals().stream()
                .filter(line -> line.last().isAfter(since) && indicatesMisconfiguration(line))
                .findFirst()
                .map(RelayAlarms::alarm)
                .stream()
                .toList();
    }

    private static boolean indicatesMisconfiguration(RejectedRequestSummary<RelayRefusal> line) {
        return MISCONFIGURATION_CAUSES.contains(line.cause())
                || (line.cause() == RelayRefusal.UNKNOWN_USER && isPrivateAddress(line.address()));
    }

    /**
     * Returns whether the address is private. An unknown user from a private network indicates a misconfiguration,
     * whereas one from the internet is probably a scan.
     */
    private static boolean isPrivateAddress(String address) {
        InetAddress client = NetUtil.createInetAddressFromIpAddressString(address);
        return client != null
                && (client.isSiteLocalAddress()
                        || client.isLoopbackAddress()
                        || (client instanceof Inet6Address && (client.getAddress()[0] & UNIQUE_LOCAL) == UNIQUE_LOCAL));
    }

    private static Alarm alarm(RejectedRequestSummary<RelayRefusal> line) {
        return new Alarm(
                ExternalTurnAlarms.RELAY_CREDENTIALS_REFUSED,
                "",
                "authenticationFailure",
                "the relay of this node has refused "
                        + (line.username() == null ? "" : "the user " + line.username() + " at ") + line.address()
                        + ": " + line.detail(),
                "configure the service that issued these credentials with the user or key that "
                        + "\"turn credentials list --show-secrets\" shows; \"turn refusals\" lists all refusals");
    }
}
