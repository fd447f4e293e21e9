package org.trestle.operations.bridges;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.xmpp.component.BridgeMeasurement;
import org.trestle.xmpp.component.Disconnect;

/**
 * The state of a call bridge, a gateway or a service account, for display.
 *
 * @param nodes the nodes of its connections, beginning with the receiving one
 * @param failovers the latest changes of its instance or node, newest first
 */
public record BridgeStatus(
        String address,
        List<Instance> instances,
        List<String> nodes,
        BridgeMeasurement measured,
        List<Failover> failovers) {
    /**
     * @param name null for a connection without a lease
     * @param role {@code active}, {@code starting}, {@code unresponsive}, {@code unreachable} or {@code standby}
     */
    record Instance(
            @Nullable String name,
            String host,
            String role,
            @Nullable Instant since) {
        String text() {
            return (name == null ? "(no lease)" : name) + " at " + host + ", " + role
                    + (since == null ? "" : " since " + since);
        }
    }

    /**
     * @param cause {@code node} if the connection has moved between nodes, and otherwise why an instance has lost the lease
     * @param to null if no node or instance has followed
     */
    record Failover(
            Instant at, String cause, String from, @Nullable String to) {
        String text() {
            return at + " " + from + " -> " + (to == null ? "none" : to) + " (" + cause + ")";
        }
    }

    private static final OutputFields<Instance> INSTANCE = OutputFields.<Instance>of()
            .optional("instance", OutputSchema.TEXT, Instance::name)
            .with("host", OutputSchema.TEXT, Instance::host)
            .with("role", OutputSchema.TEXT, Instance::role)
            .optional("since", OutputSchema.TEXT, Instance::since);

    private static final OutputFields<Failover> FAILOVER = OutputFields.<Failover>of()
            .with("at", OutputSchema.TEXT, Failover::at)
            .with("cause", OutputSchema.TEXT, Failover::cause)
            .with("from", OutputSchema.TEXT, Failover::from)
            .optional("to", OutputSchema.TEXT, Failover::to);

    private static final OutputFields<Disconnect> DISCONNECT = OutputFields.<Disconnect>of()
            .with("at", OutputSchema.TEXT, BridgeStatus::timeOf)
            .with("cause", OutputSchema.TEXT, Disconnect::cause);

    private static final OutputFields<BridgeStatus> TEXT = OutputFields.<BridgeStatus>of()
            .with("Address", "address", OutputSchema.TEXT, BridgeStatus::address)
            .with(
                    "Instance",
                    "instances",
                    OutputSchema.column(OutputSchema.TEXT),
                    each -> each.instances.stream().map(Instance::text).toList())
            .with(
                    "Connected to",
                    "connectedTo",
                    OutputSchema.TEXT,
                    each -> each.nodes.isEmpty() ? "no node" : String.join(", ", each.nodes))
            .with("Backlog", "backlog", OutputSchema.TEXT, each -> each.measured.backlog() + " stanzas")
            .optional("Response time", "responseMillis", OutputSchema.TEXT, BridgeStatus::responseText)
            .optional("Disconnected", "lastDisconnect", OutputSchema.TEXT, BridgeStatus::disconnectText)
            .with(
                    "Failover",
                    "failovers",
                    OutputSchema.column(OutputSchema.TEXT),
                    each -> each.failovers.stream().map(Failover::text).toList());

    public static final OutputFields<BridgeStatus> FIELDS = OutputFields.<BridgeStatus>of()
            .with("address", OutputSchema.TEXT, BridgeStatus::address)
            .with("instances", OutputSchema.list(INSTANCE), BridgeStatus::instances)
            .with("connectedTo", OutputSchema.list(OutputSchema.TEXT), BridgeStatus::nodes)
            .with("backlog", OutputSchema.NUMBER, each -> each.measured.backlog())
            .optional("responseMillis", OutputSchema.NUMBER, each -> each.measured.responseMillis())
            .optional("lastDisconnect", DISCONNECT, each -> each.measured.lastDisconnect())
            .with("failovers", OutputSchema.list(FAILOVER), BridgeStatus::failovers)
            .withText(TEXT::text);

    static final OutputFields<List<BridgeStatus>> LIST =
            OutputFields.blocks("bridges", FIELDS, "no call bridges; add one with \"xmpp callbridge add <name>\"");

    /** Returns whether it is connected, and no instance is known to be starting or failing. */
    public boolean works() {
        return !nodes.isEmpty() && instances.stream().allMatch(each -> each.role.matches("active|standby"));
    }

    /** Returns one line for an overview. */
    public String summary() {
        return address + ": " + (nodes.isEmpty() ? "NOT CONNECTED" : "connected to " + String.join(", ", nodes))
                + instances.stream()
                        .map(each -> "; " + each.role + " at " + each.host)
                        .collect(Collectors.joining());
    }

    private static Instant timeOf(Disconnect disconnect) {
        return disconnect.at().truncatedTo(ChronoUnit.SECONDS);
    }

    private @Nullable String disconnectText() {
        Disconnect last = measured.lastDisconnect();
        return last == null ? null : timeOf(last) + " " + last.cause();
    }

    private @Nullable String responseText() {
        if (measured.host() == null) {
            return null;
        }
        return measured.responseMillis() == null ? "no answer to a ping" : measured.responseMillis() + " ms";
    }
}
