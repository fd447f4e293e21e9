package org.trestle.feature.turn.checks;

import java.security.SecureRandom;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.reachability.OutsideCheck;
import org.trestle.feature.reachability.OutsideCheck.Subject;
import org.trestle.feature.reachability.ProbeTargetsAndCredentials;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.CheckResult;
import org.trestle.turn.probe.ProbeLogin;
import org.trestle.turn.probe.ProbeTarget;
import org.trestle.turn.probe.RelayProbeResult;
import org.trestle.turn.probe.RelayReachabilityProbe;

/**
 * Tests the path from this machine to a relay, and builds the result messages for both the outside probe and the
 * browser's relay check.
 */
public final class RelayPathChecks {
    /**
     * The number of random relay ports that are tested. Twenty are enough to detect a partly blocked port range, and
     * stay well below the allocation quota per user.
     */
    private static final int SAMPLED_PORTS = 20;

    private static final int LISTED_PORTS = 3;
    private static final int UNAUTHORIZED = 401;

    private RelayPathChecks() {}

    /** Builds the check result that says whether a TURN relay's listening port answered from outside the firewall. */
    public static OutsideCheck listener(String host, int port, boolean udp, boolean answered) {
        Subject subject = udp ? Subject.TURN_UDP : Subject.TURN_TCP;
        String protocol = udp ? "UDP" : "TCP";
        String name = protocol + " port " + port + " of the relay " + host;
        return answered
                ? OutsideCheck.verified(subject, host, port, name + " answers")
                : OutsideCheck.failed(
                        subject,
                        host,
                        port,
                        name + " does not answer from outside",
                        "allow incoming " + protocol + " to port " + port + " in the firewall and forward it to the "
                                + "node, and check that \"turn public-ip\" is the address that the NAT maps to it");
    }

    /**
     * Builds the failed check result for a TURN relay that advertises a private address, which outside clients cannot
     * reach.
     */
    public static OutsideCheck privateAddress(String host, int port) {
        return OutsideCheck.failed(
                Subject.TURN_UDP,
                host,
                port,
                "a relay advertises the private address " + host + ", which outside clients cannot reach",
                "run \"turn public-ip <address>\" on that node, with the address that the NAT maps to it");
    }

    /**
     * Builds the check result for a browser's test of some ports in a TURN relay's port range. A browser tests only
     * round trips, so the result cannot say which direction is blocked.
     */
    public static OutsideCheck roundTrips(String host, String range, int sampled, List<Integer> blocked) {
        return blocked.isEmpty()
                ? range(host, range, sampled, List.of(), List.of())
                : OutsideCheck.failed(
                        Subject.RELAY_RANGE,
                        host,
                        0,
                        "a firewall drops UDP " + range + " of the relay " + host + ": " + (sampled - blocked.size())
                                + " of " + sampled + " sampled ports were reachable from outside" + examples(blocked),
                        "allow UDP to and from the ports " + range + " in the firewall, without changing the port "
                                + "numbers; \"probe ticket\" prints a command that tests each direction");
    }

    private static OutsideCheck range(
            String host, String range, int sampled, List<Integer> blockedInbound, List<Integer> blockedOutbound) {
        String name = "UDP " + range + " of the relay " + host;
        if (!blockedInbound.isEmpty()) {
            return OutsideCheck.failed(
                    Subject.RELAY_RANGE,
                    host,
                    0,
                    "a firewall drops inbound " + name + ": " + (sampled - blockedInbound.size()) + " of " + sampled
                            + " sampled ports received packets from outside" + examples(blockedInbound),
                    "allow incoming UDP to the ports " + range + " in the firewall, and forward them to the node "
                            + "without changing the port numbers");
        }
        if (!blockedOutbound.isEmpty()) {
            return OutsideCheck.failed(
                    Subject.RELAY_RANGE,
                    host,
                    0,
                    "a firewall drops outbound " + name + ": " + (sampled - blockedOutbound.size()) + " of " + sampled
                            + " sampled ports could reply to the outside" + examples(blockedOutbound),
                    "allow outgoing UDP from the ports " + range + " in the firewall, and translate it to " + host
                            + " without changing the port numbers");
        }
        return OutsideCheck.verified(
                Subject.RELAY_RANGE,
                host,
                0,
                name + " is open in both directions: " + sampled + " of " + sampled + " sampled ports");
    }

    private static String examples(List<Integer> ports) {
        return ports.stream()
                .sorted()
                .limit(LISTED_PORTS)
                .map(String::valueOf)
                .collect(Collectors.joining(", ", " (blocked: ", ports.size() > LISTED_PORTS ? ", …)" : ")"));
    }

    /**
     * Tests a random sample of the ports in a TURN relay's port range. Blocks.
     *
     * @param working a listening port of the relay that is known to answer; null if there is none
     */
    public static OutsideCheck sampleRange(
            ProbeTargetsAndCredentials.RelayEndpoints relay, @Nullable ProbeTarget working) {
        ProbeLogin login = relay.login();
        String untested = "the relay ports of " + relay.host() + " were not tested: ";
        if (working == null || login == null) {
            return OutsideCheck.notVerified(
                    Subject.RELAY_RANGE,
                    relay.host(),
                    0,
                    untested + (working == null ? "the relay does not answer" : "the probe has no TURN credentials"),
                    working == null
                            ? "open its listening port first"
                            : "run \"probe ticket\" on a node, and give the ticket to this probe");
        }
        RelayReachabilityProbe.PortSample sample =
                new RelayReachabilityProbe(new SecureRandom()).relayPorts(working, login, SAMPLED_PORTS);
        RelayProbeResult error = sample.error();
        if (error == null) {
            return range(
                    relay.host(), relay.range(), sample.sampled(), sample.blockedInbound(), sample.blockedOutbound());
        }
        return new OutsideCheck(
                Subject.RELAY_RANGE,
                relay.host(),
                0,
                new CheckResult(
                        error.code() == UNAUTHORIZED ? CheckOutcome.FAILED : CheckOutcome.NOT_VERIFIED,
                        untested + error.message(),
                        "remove that cause, and run the probe again with a new ticket"));
    }
}
