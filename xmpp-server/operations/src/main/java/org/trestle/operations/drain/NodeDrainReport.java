package org.trestle.operations.drain;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.DurationText;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.server.DrainProgress;
import org.trestle.xmpp.component.UnmovedComponent;
import org.trestle.xmpp.component.UnmovedComponent.State;

/**
 * The load and the drain status of a node.
 *
 * @param accepts describes which connections the node accepts while it is not draining
 * @param site the label of the node's site if that is being drained, or null
 * @param age the time since the drain was recorded in the cluster, or null if no drain is recorded
 * @param calls the age of each TURN allocation, oldest first
 */
record NodeDrainReport(
        String node,
        String accepts,
        boolean draining,
        @Nullable String site,
        @Nullable Duration age,
        boolean leads,
        DrainProgress streams,
        List<Duration> calls) {
    private static final int MAX_CALLS_SHOWN = 10;

    private static final OutputFields<UnmovedComponent> UNMOVED =
            OutputFields.of(fields -> fields.with("address", OutputSchema.TEXT, UnmovedComponent::domain)
                    .with(
                            "state",
                            OutputSchema.TEXT,
                            each -> each.state().name().toLowerCase(Locale.ROOT).replace('_', '-'))
                    .with("calls", OutputSchema.NUMBER, UnmovedComponent::calls)
                    .with("description", OutputSchema.TEXT, UnmovedComponent::describe));

    static final OutputFields<NodeDrainReport> FIELDS = OutputFields.of(fields -> fields.with(
                    "node", OutputSchema.TEXT, NodeDrainReport::node)
            .with("draining", OutputSchema.FLAG, NodeDrainReport::draining)
            .with("leader", OutputSchema.FLAG, NodeDrainReport::leads)
            .with("sessions", OutputSchema.NUMBER, report -> report.streams().sessions())
            .with("callBridges", OutputSchema.NUMBER, report -> report.streams().components())
            .optional("moving", OutputSchema.TEXT, report -> report.streams().moving())
            .with(
                    "unmoved",
                    OutputSchema.list(UNMOVED),
                    report -> report.streams().unmoved())
            .with("replicating", OutputSchema.FLAG, report -> report.streams().replicating())
            .with("allocations", OutputSchema.NUMBER, report -> report.calls().size())
            .with(
                    "allocationMinutes",
                    OutputSchema.list(OutputSchema.NUMBER),
                    report -> report.calls().stream().map(Duration::toMinutes).toList())
            .with("empty", OutputSchema.FLAG, NodeDrainReport::isEmpty)
            .withText(NodeDrainReport::text));

    boolean isEmpty() {
        return isFinished() && streams.components() == 0;
    }

    /** Returns whether the drain has nothing left to wait for. A call bridge that can reach no other node may remain. */
    boolean isFinished() {
        return streams.sessions() == 0
                && streams.onlyStayingComponents()
                && !streams.isHandingOver()
                && calls.isEmpty();
    }

    /** Returns why a finished drain has not succeeded, or null if it has. */
    @Nullable
    String failure() {
        if (streams.has(State.STAYING)) {
            return node + " cannot be emptied: " + describe(streams.unmoved())
                    + ". The drain continues. \"trestle node restart\" keeps the calls of such a bridge, and"
                    + " \"trestle node drain --force\" cuts it off. To let it move, give it a connector, a load"
                    + " balancer or floating addresses";
        }
        return streams.has(State.CALLS_ENDED)
                ? node + " is empty, but " + describe(streams.unmoved())
                        + ". The drain continues; \"xmpp callbridge status\" shows the bridge's state"
                : null;
    }

    static String describe(List<UnmovedComponent> unmoved) {
        return unmoved.stream().map(UnmovedComponent::describe).collect(Collectors.joining("; "));
    }

    /** Returns a one-line summary of what the drain is waiting for. */
    String summary() {
        return "client sessions: " + streams.sessions() + ", call bridge connections: " + streams.components()
                + ", relayed calls: " + calls.size()
                + (streams.replicating() ? "; other nodes are still replicating sessions" : "")
                + (streams.unmoved().isEmpty() ? "" : "; " + describe(streams.unmoved()));
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        text.append("Node: ").append(node).append('\n');
        text.append("State: ").append(state()).append('\n');
        text.append("Leader: ").append(leads ? "yes" : "no").append('\n');
        text.append("Client sessions: ").append(streams.sessions()).append('\n');
        text.append("Call bridge connections: ").append(streams.components()).append('\n');
        if (streams.moving() != null) {
            text.append("Moving to another node: ").append(streams.moving()).append('\n');
        }
        streams.unmoved()
                .forEach(each ->
                        text.append("Not moved: ").append(each.describe()).append('\n'));
        if (streams.replicating()) {
            text.append("Other nodes are still replicating sessions\n");
        }
        text.append("Relayed calls: ").append(calls.size());
        if (!calls.isEmpty()) {
            text.append(", open for ")
                    .append(String.join(
                            ", ",
                            calls.stream()
                                    .limit(MAX_CALLS_SHOWN)
                                    .map(DurationText::format)
                                    .toList()))
                    .append(calls.size() > MAX_CALLS_SHOWN ? " and shorter" : "");
        }
        return text.append('\n').toString();
    }

    private String state() {
        if (!draining) {
            return accepts;
        }
        String since = age == null ? "" : " for " + DurationText.format(age);
        String undo = site == null ? "\"trestle node drain off\"" : "\"trestle site undrain " + site + "\"";
        if (isFinished() && !streams.unmoved().isEmpty()) {
            return (isEmpty() ? "empty" : "drained") + ", but not every call bridge has moved; " + undo
                    + " ends the drain";
        }
        return isEmpty() ? "empty: stop it now, or run " + undo : "draining" + since + "; " + undo + " ends the drain";
    }
}
