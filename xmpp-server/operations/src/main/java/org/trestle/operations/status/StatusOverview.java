package org.trestle.operations.status;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.AlarmCollector.ReportedAlarm;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.bridges.BridgeStatus;
import org.trestle.operations.cluster.ClusterReport;
import org.trestle.operations.diagnostics.alarms.AlarmCommands;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;

/**
 * The output of {@code trestle status}. The text is shortened to one screen, and the JSON is complete.
 *
 * @param bridges null on a witness, and on a node that has not loaded its state
 * @param chosenPorts the ports of this node's listeners whose option is 0, by option
 */
record StatusOverview(
        ClusterReport cluster,
        boolean isWitness,
        @Nullable List<BridgeStatus> bridges,
        List<ReportedAlarm> alarms,
        Map<String, Integer> chosenPorts) {
    private static final int MAX_BRIDGE_LINES = 5;
    private static final int MAX_ALARM_LINES = 4;

    static final OutputFields<StatusOverview> FIELDS =
            OutputFields.of(fields -> fields.with("cluster", ClusterReport.FIELDS, StatusOverview::cluster)
                    .optional("bridges", OutputSchema.list(BridgeStatus.FIELDS), StatusOverview::bridges)
                    .with("alarms", OutputSchema.list(AlarmCommands.ALARM), StatusOverview::alarms)
                    .optional(
                            "chosenPorts",
                            OutputSchema.map(OutputSchema.NUMBER),
                            overview -> overview.chosenPorts().isEmpty() ? null : overview.chosenPorts())
                    .withText(StatusOverview::text)
                    .exit(overview -> ClusterReport.FIELDS.exitCode(overview.cluster())));

    private String text() {
        List<String> lines = new ArrayList<>(cluster.summary());
        if (!chosenPorts.isEmpty()) {
            lines.add(chosenPorts.entrySet().stream()
                    .map(each -> each.getKey().replace("trestle.", "") + " " + each.getValue())
                    .collect(Collectors.joining(", ", "Chosen ports: ", "")));
        }
        if (bridges != null) {
            long working = bridges.stream().filter(BridgeStatus::works).count();
            lines.add("Bridges: " + (bridges.isEmpty() ? "none" : working + " of " + bridges.size() + " working"));
            List<String> problemsFirst = bridges.stream()
                    .sorted(Comparator.comparing(BridgeStatus::works)
                            .thenComparing(each -> each.lastingBacklog() == null))
                    .map(BridgeStatus::summary)
                    .toList();
            lines.addAll(shortened(problemsFirst, MAX_BRIDGE_LINES, "xmpp callbridge status"));
        } else if (!isWitness) {
            lines.add("Bridges: unknown without a quorum");
        }
        String details = isWitness ? "xmpp doctor" : "xmpp alarms";
        lines.add(
                "Alarms: " + (alarms.isEmpty() ? "none" : alarms.size() + "; \"" + details + "\" shows the remedies"));
        lines.addAll(shortened(alarms.stream().map(ReportedAlarm::description).toList(), MAX_ALARM_LINES, details));
        return lines.stream().map(line -> TerminalEscaper.of(line) + "\n").collect(Collectors.joining());
    }

    private static List<String> shortened(List<String> items, int max, String command) {
        int shown = items.size() <= max ? items.size() : max - 1;
        List<String> lines = new ArrayList<>();
        items.subList(0, shown).forEach(item -> lines.add("  " + item));
        if (shown < items.size()) {
            lines.add("  and " + (items.size() - shown) + " more; see \"" + command + "\"");
        }
        return lines;
    }
}
