package org.trestle.feature.reachability;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.trestle.runtime.shell.ConsoleException;

/**
 * One node's evidence that it is reachable: the traffic that it has observed and the probe reports that it has
 * received.
 *
 * @param relayHost the advertised address of the node's TURN relay; empty if it runs none
 */
public record NodeReachabilityObservations(
        String name,
        ProbeTargetsAndCredentials.NodeEndpoints endpoints,
        String relayHost,
        List<ExternalTrafficObservation> traffic,
        List<ReceivedProbeReport> reports) {
    private static final String REPORT = "report";

    /** Returns the most recent observation of this kind of traffic on this port. */
    public Optional<ExternalTrafficObservation> latest(ExternalTrafficObservation.Kind kind, int port) {
        return traffic.stream()
                .filter(sighting -> sighting.kind() == kind && sighting.port() == port)
                .min(Comparator.comparing(ExternalTrafficObservation::age));
    }

    List<List<String>> rows() {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of(
                endpoints.host(),
                Integer.toString(endpoints.clientPort()),
                endpoints.identity(),
                endpoints.fingerprint(),
                relayHost));
        rows.add(endpoints.httpsPorts().stream().map(String::valueOf).toList());
        traffic.forEach(sighting -> rows.add(sighting.row()));
        reports.forEach(received -> rows.add(List.of(
                REPORT,
                received.reporter().name(),
                received.report().encode(),
                Long.toString(received.age().toMillis()))));
        return rows;
    }

    static NodeReachabilityObservations of(String name, List<List<String>> rows) throws ConsoleException {
        List<String> first = rows.get(0);
        List<ExternalTrafficObservation> traffic = new ArrayList<>();
        List<ReceivedProbeReport> reports = new ArrayList<>();
        for (List<String> row : rows.subList(2, rows.size())) {
            ExternalTrafficObservation.of(row).ifPresent(traffic::add);
            for (ReceivedProbeReport.Reporter reporter : ReceivedProbeReport.Reporter.values()) {
                if (row.get(0).equals(REPORT) && row.get(1).equals(reporter.name())) {
                    reports.add(new ReceivedProbeReport(
                            reporter, OutsideReport.decode(row.get(2)), Duration.ofMillis(Long.parseLong(row.get(3)))));
                }
            }
        }
        return new NodeReachabilityObservations(
                name,
                new ProbeTargetsAndCredentials.NodeEndpoints(
                        first.get(0),
                        Integer.parseInt(first.get(1)),
                        rows.get(1).stream().map(Integer::valueOf).toList(),
                        first.get(2),
                        first.get(3)),
                first.get(4),
                traffic,
                reports);
    }
}
