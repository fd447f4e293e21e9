package org.trestle.feature.reachability;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.trestle.runtime.console.CheckOutcome;
import org.trestle.runtime.console.CheckResult;

/**
 * The result of one check that was made from outside the firewall.
 *
 * @param host the address or name that was tested
 * @param port the port that was tested; 0 if the subject has none
 */
public record OutsideCheck(Subject subject, String host, int port, CheckResult result)
        implements CheckResult.WithSubject {

    /** What a check tests. */
    public enum Subject {
        /** Checks whether DNS gives the clients of an XMPP domain any usable address. */
        DOMAIN,
        /** Checks one of the DNS records that clients use. */
        DNS,
        CERTIFICATE,
        /** Checks a port for XMPP clients by connecting and proceeding until the server offers SASL mechanisms. */
        CLIENT_PORT,
        /** Checks a host name under which guests open the web page for joining calls. */
        JOIN_NAME,
        TURN_UDP,
        /** Checks a TURN port over TCP or TLS. */
        TURN_TCP,
        RELAY_RANGE
    }

    public static OutsideCheck verified(Subject subject, String host, int port, String evidence) {
        return new OutsideCheck(subject, host, port, CheckResult.verified(evidence));
    }

    public static OutsideCheck failed(Subject subject, String host, int port, String description, String remedy) {
        return new OutsideCheck(subject, host, port, CheckResult.failed(description, remedy));
    }

    public static OutsideCheck notVerified(Subject subject, String host, int port, String reason, String remedy) {
        return new OutsideCheck(subject, host, port, CheckResult.notVerified(reason, remedy));
    }

    List<String> row() {
        return List.of(subject.name(), host, Integer.toString(port), outcome().jsonName(), description(), remedy());
    }

    /**
     * Decodes a check result from its serialized form. Returns an empty result for an unknown {@link Subject}, which a
     * later release may send.
     */
    static Optional<OutsideCheck> of(List<String> row) {
        return Stream.of(Subject.values())
                .filter(subject -> subject.name().equals(row.get(0)))
                .findFirst()
                .map(subject -> new OutsideCheck(
                        subject,
                        row.get(1),
                        Integer.parseInt(row.get(2)),
                        new CheckResult(CheckOutcome.ofJsonName(row.get(3)), row.get(4), row.get(5))));
    }
}
