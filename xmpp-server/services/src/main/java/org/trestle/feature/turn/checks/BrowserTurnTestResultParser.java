package org.trestle.feature.turn.checks;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.feature.reachability.OutsideCheck;
import org.trestle.feature.reachability.OutsideReport;
import org.trestle.feature.turn.ClusterRelayRegistry.KnownRelay;

/**
 * Converts the results of the TURN relay test that runs in a browser into a report. The browser sends only whether each
 * port of a known relay answered; all message text is generated on the node.
 */
public final class BrowserTurnTestResultParser {
    private static final Pattern LISTENER = Pattern.compile("(\\S+) (udp|tcp|tls) (\\d{1,5}) (answered|silent)");
    private static final Pattern RANGE = Pattern.compile("(\\S+) (\\d{1,5}) (open|blocked)");

    private BrowserTurnTestResultParser() {}

    /**
     * @param fields {@code address} (optional), {@code millis}, and lists {@code listeners} and {@code relayPorts} in
     *     the forms {@code 192.0.2.1 udp 3478 answered} and {@code 192.0.2.1 24017 blocked}
     * @throws IllegalArgumentException with a message for the client, if a field is invalid
     */
    public static OutsideReport parse(Map<String, List<String>> fields, List<KnownRelay> relays, Instant now) {
        List<Matcher> listeners = matches(fields, "listeners", LISTENER);
        List<Matcher> relayPorts = matches(fields, "relayPorts", RANGE);
        List<OutsideCheck> checks = new ArrayList<>();
        for (KnownRelay known : relays) {
            String host = known.relay().host();
            for (Matcher listener : listeners) {
                boolean answered = listener.group(4).equals("answered");
                // A TLS port that did not answer is omitted, because a browser cannot distinguish a closed port from a
                // rejected certificate.
                if (listener.group(1).equals(host)
                        && (answered || !listener.group(2).equals("tls"))) {
                    checks.add(RelayPathChecks.listener(
                            host,
                            Integer.parseInt(listener.group(3)),
                            listener.group(2).equals("udp"),
                            answered));
                }
            }
            List<Matcher> samples = relayPorts.stream()
                    .filter(sample -> sample.group(1).equals(host))
                    .toList();
            if (!samples.isEmpty()) {
                checks.add(RelayPathChecks.roundTrips(
                        host,
                        known.relay().relayPorts().first() + "-"
                                + known.relay().relayPorts().last(),
                        samples.size(),
                        samples.stream()
                                .filter(sample -> sample.group(3).equals("blocked"))
                                .map(sample -> Integer.valueOf(sample.group(2)))
                                .toList()));
            }
        }
        if (checks.isEmpty()) {
            throw new IllegalArgumentException("the report has no result for any relay of this cluster");
        }
        String millis = field(fields, "millis");
        if (!millis.matches("\\d{1,7}")) {
            throw new IllegalArgumentException("\"millis\" must be the duration of the check in milliseconds");
        }
        return new OutsideReport(field(fields, "address"), now, Duration.ofMillis(Long.parseLong(millis)), checks);
    }

    /** Returns the first value of a field, or an empty string. */
    public static String field(Map<String, List<String>> fields, String name) {
        return fields.getOrDefault(name, List.of()).stream().findFirst().orElse("");
    }

    private static List<Matcher> matches(Map<String, List<String>> fields, String name, Pattern form) {
        List<Matcher> all = fields.getOrDefault(name, List.of()).stream()
                .distinct()
                .map(form::matcher)
                .toList();
        if (!all.stream().allMatch(Matcher::matches)) {
            throw new IllegalArgumentException("\"" + name + "\" has an entry in an unknown form");
        }
        return all;
    }
}
