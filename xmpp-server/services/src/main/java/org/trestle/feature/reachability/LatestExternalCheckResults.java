package org.trestle.feature.reachability;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.trestle.feature.reachability.OutsideCheck.Subject;
import org.trestle.runtime.console.CheckOutcome;

/**
 * The results of the latest reachability tests in the cluster. They come from two reports: the newest one from the
 * probe outside the firewall, and the newest one from the browser's TURN relay test.
 */
public record LatestExternalCheckResults(List<Reported> all) {

    /** A check and the report that contains it. */
    public record Reported(OutsideCheck check, ReceivedProbeReport report) {
        public String description() {
            return check.description() + " (" + report.origin() + ")";
        }
    }

    public static LatestExternalCheckResults of(List<NodeReachabilityObservations> nodes) {
        List<ReceivedProbeReport> newestFirst = nodes.stream()
                .flatMap(node -> node.reports().stream())
                .sorted(Comparator.comparing(ReceivedProbeReport::age))
                .toList();
        Set<ReceivedProbeReport.Reporter> seen = EnumSet.noneOf(ReceivedProbeReport.Reporter.class);
        List<Reported> all = new ArrayList<>();
        for (ReceivedProbeReport received : newestFirst) {
            if (seen.add(received.reporter())) {
                received.report().checks().forEach(check -> all.add(new Reported(check, received)));
            }
        }
        return new LatestExternalCheckResults(all);
    }

    public List<Reported> about(Subject subject) {
        return all.stream().filter(each -> each.check().subject() == subject).toList();
    }

    /** Returns the newest conclusive check of a port, or else the newest inconclusive one. */
    public Optional<Reported> newest(Subject subject, String host, int port) {
        return about(subject).stream()
                .filter(each -> each.check().host().equals(host) && each.check().port() == port)
                .min(Comparator.comparing((Reported each) -> each.check().outcome() == CheckOutcome.NOT_VERIFIED)
                        .thenComparing(each -> each.report().age()));
    }
}
