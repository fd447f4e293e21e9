package org.trestle.operations.diagnostics.alarms;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmCollector;
import org.trestle.admin.alarm.AlarmCollector.ReportedAlarm;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp alarms} command. */
public final class AlarmCommands implements Subsystem {
    public static final OutputFields<ReportedAlarm> ALARM = OutputFields.<ReportedAlarm>of()
            .with("id", OutputSchema.TEXT, seen -> seen.active().id())
            .with("type", OutputSchema.TEXT, seen -> seen.active().alarm().type())
            .with("about", OutputSchema.TEXT, seen -> seen.active().alarm().about())
            .with(
                    "activeTimeSeconds",
                    OutputSchema.NUMBER,
                    seen -> seen.active().age().toSeconds())
            .with(
                    "failureReason",
                    OutputSchema.TEXT,
                    seen -> seen.active().alarm().reason())
            .with("words", OutputSchema.TEXT, ReportedAlarm::description)
            .with("cure", OutputSchema.TEXT, seen -> seen.active().alarm().remedy())
            .optional("node", OutputSchema.TEXT, seen -> seen.node().isEmpty() ? null : seen.node());

    private static final OutputFields<List<ReportedAlarm>> ALARMS =
            OutputFields.lines("alarms", ALARM, AlarmCommands::line, "this node sees no active alarms");

    /**
     * The types of this node's alarms that are left out of the {@code xmpp doctor} report. That command has its own
     * checks for the same conditions, and those checks also determine the impact.
     */
    private static final Set<String> COVERED_BY_DOCTOR = Set.of(
            Alarm.CERTIFICATE_REFUSED,
            Alarm.SECRET_GUESSABLE,
            Alarm.DISK_FULL,
            Alarm.STORE_FAILED,
            Alarm.STORE_INCOMPLETE,
            Alarm.STORE_FULL,
            Alarm.DESCRIPTORS_USED,
            Alarm.XMPP_DISABLED,
            Alarm.ADDRESS_UNUSABLE,
            Alarm.RELAY_STOPPED);

    private final AlarmCollector alarms;
    private final Set<String> omitted = new HashSet<>(COVERED_BY_DOCTOR);

    /** @param checkedByDoctor the types that the capabilities add to {@link #COVERED_BY_DOCTOR} */
    public AlarmCommands(AlarmCollector alarms, Collection<String> checkedByDoctor) {
        omitted.addAll(checkedByDoctor);
        this.alarms = alarms;
    }

    private static String line(ReportedAlarm seen) {
        return TerminalEscaper.of(seen.description()) + " (for "
                + DurationText.format(seen.active().age()) + ")\n  "
                + TerminalEscaper.of(seen.active().alarm().remedy());
    }

    @Override
    public String name() {
        return "alarms";
    }

    public static List<CommandDefinition<AlarmCommands, ?>> definitions() {
        return List.of(CommandDefinition.readOnly(
                "xmpp alarms",
                "",
                "shows the active alarms of all nodes, with their remedies",
                ALARMS,
                AlarmCommands::list));
    }

    /** Returns the alarms of all nodes, and warns of the nodes that did not answer. */
    public List<ReportedAlarm> list(ConsoleRequest request) throws ConsoleException {
        return alarms.now(silent ->
                request.progress(String.join(", ", silent) + " did not answer: alarms raised there are not shown"));
    }

    @Override
    public List<DiagnosticFinding> findings() throws ConsoleException {
        return alarms.now().stream()
                .filter(seen -> !seen.node().isEmpty()
                        || !omitted.contains(seen.active().alarm().type()))
                .map(AlarmCommands::finding)
                .toList();
    }

    private static DiagnosticFinding finding(ReportedAlarm seen) {
        Alarm alarm = seen.active().alarm();
        String text = seen.description() + " (for "
                + DurationText.format(seen.active().age()) + ")";
        return switch (alarm.type()) {
            case Alarm.QUORUM_LOST ->
                new DiagnosticFinding(
                        Layer.CLUSTER,
                        seen.node().isEmpty()
                                ? Set.of(HealthCheckCategory.LOGINS, HealthCheckCategory.BRIDGES)
                                : Set.of(),
                        text,
                        alarm.remedy());
            case Alarm.PEER_MISSING,
                    Alarm.SITE_NOT_REDUNDANT,
                    Alarm.SITE_LABEL_MISSING,
                    Alarm.SITE_NOT_REJOINED,
                    Alarm.WITNESS_LOG_FULL,
                    Alarm.PEER_DOUBLE,
                    Alarm.PEER_CLONED,
                    Alarm.LINK_BROKEN,
                    Alarm.RESTART_BLOCKED,
                    Alarm.HISTORY_FORKED,
                    Alarm.VERSIONS_MIXED,
                    Alarm.CLUSTER_CERTIFICATE_NOT_RENEWED,
                    Alarm.PEER_DRAINING -> new DiagnosticFinding(Layer.CLUSTER, Set.of(), text, alarm.remedy());
            case Alarm.BRIDGE_REFUSED, Alarm.POOL_UNAVAILABLE ->
                new DiagnosticFinding(Layer.LOGIN, Set.of(HealthCheckCategory.BRIDGES), text, alarm.remedy());
            case Alarm.CERTIFICATE_ENDING,
                    Alarm.CERTIFICATE_NAME_MISSING,
                    Alarm.CERTIFICATE_NOT_RENEWED,
                    Alarm.CERTIFICATE_REFUSED ->
                new DiagnosticFinding(Layer.CERTIFICATE, Set.of(), text, alarm.remedy());
            case Alarm.SECRET_UNUSABLE, Alarm.SECRET_AMBIGUOUS, Alarm.SECRET_GUESSABLE ->
                new DiagnosticFinding(Layer.LOGIN, Set.of(), text, alarm.remedy());
            case Alarm.XMPP_DISABLED, Alarm.RELAY_STOPPED ->
                new DiagnosticFinding(Layer.SERVICE, Set.of(), text, alarm.remedy());
            case Alarm.ADDRESS_UNUSABLE -> new DiagnosticFinding(Layer.ADDRESS, Set.of(), text, alarm.remedy());
            case Alarm.DISK_FULL,
                    Alarm.DISK_STALLED,
                    Alarm.THREAD_STUCK,
                    Alarm.STORE_FAILED,
                    Alarm.STORE_INCOMPLETE,
                    Alarm.STORE_FULL,
                    Alarm.DESCRIPTORS_USED,
                    Alarm.CLOCK_OFF,
                    Alarm.CLOCK_JUMPED,
                    Alarm.STORE_TIME_AHEAD,
                    Alarm.BUDGET_EXHAUSTED,
                    Alarm.OVERLOADED,
                    Alarm.HOST_STARVED,
                    Alarm.LIMIT_REACHED,
                    Alarm.TASK_FAILING -> new DiagnosticFinding(Layer.MACHINE, Set.of(), text, alarm.remedy());
            default -> new DiagnosticFinding(Layer.LOGIN, Set.of(), text, alarm.remedy());
        };
    }

    @Override
    public void start() {
        alarms.own().begin();
    }

    @Override
    public void close() {
        alarms.own().close();
    }
}
