package org.trestle.operations.bridges;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.xmpp.endpoint.ResponseTimes;
import org.trestle.xmpp.endpoint.TrafficSummary;

/** Formats the traffic of a component for {@code xmpp callbridge status}. */
final class TrafficOutput {
    private static final OutputFields<Map.Entry<String, Long>> CAUSE =
            OutputFields.of(fields -> fields.with("cause", OutputSchema.TEXT, Map.Entry::getKey)
                    .with("count", OutputSchema.NUMBER, Map.Entry::getValue));

    private static final OutputFields<ResponseTimes> IQS =
            OutputFields.of(fields -> fields.with("answered", OutputSchema.NUMBER, ResponseTimes::answered)
                    .with("unanswered", OutputSchema.NUMBER, ResponseTimes::unanswered)
                    .optional("medianMillis", OutputSchema.NUMBER, times -> times.percentileMillis(0.5))
                    .optional("p99Millis", OutputSchema.NUMBER, times -> times.percentileMillis(0.99))
                    .optional("maxMillis", OutputSchema.NUMBER, times -> times.percentileMillis(1)));

    static final OutputFields<TrafficSummary> FIELDS = OutputFields.of(fields -> fields.with(
                    "toBridge", OutputSchema.NUMBER, TrafficSummary::toBridge)
            .with("fromBridge", OutputSchema.NUMBER, TrafficSummary::fromBridge)
            .with("returned", OutputSchema.list(CAUSE), traffic -> largestFirst(traffic.returned()))
            .with("returnedToBridge", OutputSchema.list(CAUSE), traffic -> largestFirst(traffic.returnedToBridge()))
            .with("iqs", IQS, TrafficSummary::iqs));

    private TrafficOutput() {}

    private static List<Map.Entry<String, Long>> largestFirst(Map<String, Long> counts) {
        return counts.entrySet().stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed().thenComparing(Map.Entry::getKey))
                .toList();
    }

    static String stanzas(TrafficSummary traffic) {
        return traffic.toBridge() + " to it, " + traffic.fromBridge() + " from it";
    }

    static String returned(TrafficSummary traffic) {
        return describe(traffic.returned(), " to their senders") + ", "
                + describe(traffic.returnedToBridge(), " to it");
    }

    private static String describe(Map<String, Long> counts, String where) {
        String causes = largestFirst(counts).stream()
                .map(each -> each.getKey() + ": " + each.getValue())
                .collect(Collectors.joining(", ", " (", ")"));
        return counts.values().stream().mapToLong(Long::longValue).sum() + where + (counts.isEmpty() ? "" : causes);
    }

    static String responseTime(TrafficSummary traffic) {
        ResponseTimes times = traffic.iqs();
        String window = " in the last " + ResponseTimes.WINDOW_MINUTES + " min";
        if (times.answered() + times.unanswered() == 0) {
            return "no IQs" + window;
        }
        return (times.answered() == 0
                        ? "no answer"
                        : "median " + times.percentileMillis(0.5) + " ms, 99 % " + times.percentileMillis(0.99)
                                + " ms, slowest " + times.maxMillis() + " ms")
                + " (IQs" + window + ": " + times.answered() + " answered, " + times.unanswered() + " unanswered)";
    }
}
