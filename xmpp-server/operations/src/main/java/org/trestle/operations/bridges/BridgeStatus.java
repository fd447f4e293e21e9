package org.trestle.operations.bridges;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.BacklogOutput;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.operations.diagnostics.journal.EndedCalls;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.xmpp.component.BridgeMeasurement;
import org.trestle.xmpp.component.Disconnect;
import org.trestle.xmpp.component.OldSecretUsers;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.endpoint.TrafficSummary;
import org.trestle.xmpp.handover.ProtectedRooms.Dependent;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.pool.PoolOutage;
import org.trestle.xmpp.pool.PoolReport;

/**
 * The state of a call bridge, a gateway or a service account, for display.
 *
 * @param nodes the nodes of its connections, beginning with the receiving one
 * @param lastingBacklog null unless it has one
 * @param calls null for a pool, whose instances have their own, and for a gateway or service account
 * @param isDraining whether the whole bridge is drained
 * @param outage null unless it is a pool that cannot serve a new call
 * @param waitingRooms the rooms of a pool that depend on an instance that accepts no calls
 * @param rotation null unless it has two secrets
 * @param traffic null for a service account, and during an upgrade
 */
public record BridgeStatus(
        String address,
        List<Instance> instances,
        List<String> nodes,
        BridgeMeasurement measured,
        @Nullable Backlog lastingBacklog,
        BridgeHistory history,
        @Nullable Calls calls,
        boolean isDraining,
        boolean isPool,
        @Nullable PoolOutage outage,
        List<Dependent> waitingRooms,
        @Nullable OldSecretUsers rotation,
        @Nullable TrafficSummary traffic) {
    private static final int MAX_ROOM_LINES = 20;

    /** The calls in progress, as a drain counts them. */
    record Calls(int count, int participants) {
        String text() {
            return count == 0 ? "none" : count + " (participants: " + participants + ")";
        }
    }

    /**
     * @param name null for a connection without a lease
     * @param role {@code active}, {@code starting}, {@code unresponsive}, {@code unreachable} or {@code standby}; in a pool, the label of a
     *     {@link PoolReport.State}; or {@code waiting} or {@code refused}
     * @param pool null unless the instance belongs to a pool
     * @param lastingBacklog null unless the instance belongs to a pool and has one
     * @param reason why it waits, is refused or is interrupted
     */
    record Instance(
            @Nullable String name,
            String host,
            String role,
            @Nullable Instant since,
            @Nullable PoolReport pool,
            @Nullable Backlog lastingBacklog,
            @Nullable String reason) {
        Instance(@Nullable String name, String host, String role, @Nullable Instant since) {
            this(name, host, role, since, null, null, null);
        }

        static Instance inactive(@Nullable String name, String host, String role, String reason) {
            return new Instance(name, host, role, null, null, null, reason);
        }

        Instance withReason(String text) {
            return new Instance(name, host, role, since, pool, lastingBacklog, text);
        }

        Instance inPool(@Nullable PoolReport report) {
            return new Instance(name, host, role, since, report, lastingBacklog, reason);
        }

        boolean isSamePeer(Instance other) {
            return Objects.equals(name, other.name) && host.equals(other.host);
        }

        static Instance of(PoolReport report, @Nullable Backlog lastingBacklog) {
            Lease.Holder holder = report.holder();
            Lease.Ending ending = report.ending();
            String host = holder != null
                    ? holder.instance().host()
                    : ending != null ? ending.instance().host() : "unknown";
            Instant since = holder != null && report.state() == PoolReport.State.ACTIVE
                    ? holder.since().truncatedTo(ChronoUnit.SECONDS)
                    : null;
            String reason = report.state() == PoolReport.State.SUSPECTED
                    ? "it has failed its latest new calls, so they go to the others; check the log of its program"
                    : null;
            return new Instance(report.name(), host, report.state().label(), since, report, lastingBacklog, reason);
        }

        boolean isDraining() {
            return pool != null && pool.drain() != Drain.NONE;
        }

        String text() {
            return (name == null ? "(no lease)" : name) + " at " + host + ", " + role
                    + (since == null ? "" : " since " + since)
                    + (isDraining() && !role.startsWith("drain") ? ", drained" : "")
                    + load() + (lastingBacklog == null ? "" : ", lasting backlog of " + lastingBacklog.describe())
                    + (reason == null ? "" : ": " + reason);
        }

        String load() {
            return pool == null ? "" : " (" + DrainTarget.describe(pool.calls(), pool.participants()) + ")";
        }
    }

    /**
     * @param cause {@code node} if the connection has moved between nodes, {@code spare} if a spare connection has ended, and otherwise why an instance has lost the lease
     * @param to null if no node or instance has followed
     */
    record Failover(
            Instant at, String cause, String from, @Nullable String to) {
        String text() {
            return at + " " + from + " -> " + (to == null ? "none" : to) + " (" + cause + ")";
        }
    }

    private static final OutputFields<Instance> INSTANCE = OutputFields.of(fields -> fields.optional(
                    "instance", OutputSchema.TEXT, Instance::name)
            .with("host", OutputSchema.TEXT, Instance::host)
            .with("role", OutputSchema.TEXT, Instance::role)
            .optional("since", OutputSchema.TEXT, Instance::since)
            .optional("calls", OutputSchema.NUMBER, each -> each.pool == null ? null : each.pool.calls())
            .optional("participants", OutputSchema.NUMBER, each -> each.pool == null ? null : each.pool.participants())
            .optional("draining", OutputSchema.FLAG, each -> each.isDraining() ? true : null)
            .optional(BacklogOutput.NAME, BacklogOutput.FIELDS, Instance::lastingBacklog)
            .optional("reason", OutputSchema.TEXT, Instance::reason));

    private static final OutputFields<Failover> FAILOVER =
            OutputFields.of(fields -> fields.with("at", OutputSchema.TEXT, Failover::at)
                    .with("cause", OutputSchema.TEXT, Failover::cause)
                    .with("from", OutputSchema.TEXT, Failover::from)
                    .optional("to", OutputSchema.TEXT, Failover::to));

    private static final OutputFields<Disconnect> DISCONNECT =
            OutputFields.of(fields -> fields.with("at", OutputSchema.TEXT, BridgeStatus::timeOf)
                    .with("cause", OutputSchema.TEXT, Disconnect::cause));

    private static final OutputFields<Dependent> ROOM = OutputFields.of(
            fields -> fields.with("room", OutputSchema.TEXT, each -> each.room().toString())
                    .with("home", OutputSchema.TEXT, Dependent::home)
                    .with("certain", OutputSchema.FLAG, Dependent::isCertain));

    private static final OutputFields<OldSecretUsers.User> SECRET_USER = OutputFields.of(fields -> fields.with(
                    "host", OutputSchema.TEXT, each -> each.use().host())
            .optional(
                    "instance",
                    OutputSchema.TEXT,
                    each -> each.use().instance().isEmpty() ? null : each.use().instance())
            .with("node", OutputSchema.TEXT, OldSecretUsers.User::node)
            .with("connected", OutputSchema.FLAG, each -> each.use().isConnected()));

    private static final OutputFields<OldSecretUsers> ROTATION = OutputFields.of(
            fields -> fields.with("since", OutputSchema.TEXT, each -> each.old().since())
                    .with(
                            "oldFingerprint",
                            OutputSchema.TEXT,
                            each -> each.old().secret().fingerprint())
                    .with("users", OutputSchema.list(SECRET_USER), OldSecretUsers::users)
                    .optional(
                            "unresponsive",
                            OutputSchema.list(OutputSchema.TEXT),
                            each -> each.silentNodes().isEmpty() ? null : each.silentNodes()));

    private static final OutputFields<BridgeStatus> TEXT = OutputFields.of(fields -> fields.with(
                    "Address", "address", OutputSchema.TEXT, BridgeStatus::address)
            .optional("Pool", "pool", OutputSchema.TEXT, BridgeStatus::poolText)
            .with(
                    "Instance",
                    "instances",
                    OutputSchema.column(OutputSchema.TEXT),
                    each -> each.instances.stream().map(Instance::text).toList())
            .optional(
                    "Room",
                    "waitingRooms",
                    OutputSchema.column(OutputSchema.TEXT),
                    each -> each.waitingRooms.isEmpty()
                            ? null
                            : describe(each.waitingRooms, MAX_ROOM_LINES, BridgeStatus::waitOf))
            .with(
                    "Connected to",
                    "connectedTo",
                    OutputSchema.TEXT,
                    each -> each.nodes.isEmpty() ? "no node" : String.join(", ", each.nodes))
            .optional("Calls", "calls", OutputSchema.TEXT, each -> each.calls == null ? null : each.calls.text())
            .optional("Draining", "draining", OutputSchema.FLAG, each -> each.isDraining ? true : null)
            .with("Backlog", "backlog", OutputSchema.TEXT, BridgeStatus::backlogText)
            .optional("Stanzas", "stanzas", OutputSchema.TEXT, each -> each.ofTraffic(TrafficOutput::stanzas))
            .optional("Returned", "returned", OutputSchema.TEXT, each -> each.ofTraffic(TrafficOutput::returned))
            .optional("Response time", "iqs", OutputSchema.TEXT, each -> each.ofTraffic(TrafficOutput::responseTime))
            .optional("Ping", "responseMillis", OutputSchema.TEXT, BridgeStatus::pingText)
            .optional("Disconnected", "lastDisconnect", OutputSchema.TEXT, BridgeStatus::disconnectText)
            .optional("Old secret", "rotation", OutputSchema.column(OutputSchema.TEXT), BridgeStatus::rotationLines)
            .with("Failover", "failovers", OutputSchema.column(OutputSchema.TEXT), each -> each.history.lines()));

    public static final OutputFields<BridgeStatus> FIELDS = OutputFields.of(fields -> fields.with(
                    "address", OutputSchema.TEXT, BridgeStatus::address)
            .optional("pool", OutputSchema.FLAG, each -> each.isPool ? true : null)
            .optional("outage", OutputSchema.TEXT, each -> each.outage == null ? null : each.outage.reason())
            .with("instances", OutputSchema.list(INSTANCE), BridgeStatus::instances)
            .optional(
                    "waitingRooms",
                    OutputSchema.list(ROOM),
                    each -> each.waitingRooms.isEmpty() ? null : each.waitingRooms)
            .with("connectedTo", OutputSchema.list(OutputSchema.TEXT), BridgeStatus::nodes)
            .optional("calls", OutputSchema.NUMBER, each -> each.calls == null ? null : each.calls.count())
            .optional(
                    "participants", OutputSchema.NUMBER, each -> each.calls == null ? null : each.calls.participants())
            .optional("draining", OutputSchema.FLAG, each -> each.isDraining ? true : null)
            .with("backlog", OutputSchema.NUMBER, each -> each.measured.backlog())
            .optional(BacklogOutput.NAME, BacklogOutput.FIELDS, BridgeStatus::lastingBacklog)
            .optional("traffic", TrafficOutput.FIELDS, BridgeStatus::traffic)
            .optional("responseMillis", OutputSchema.NUMBER, each -> each.measured.responseMillis())
            .optional("lastDisconnect", DISCONNECT, each -> each.history.lastDisconnect())
            .optional("rotation", ROTATION, BridgeStatus::rotation)
            .with("failovers", OutputSchema.list(FAILOVER), each -> each.history.failovers())
            .optional(
                    "endedCalls",
                    OutputSchema.list(EndedCalls.FIELDS),
                    each -> each.history.endedCalls().isEmpty() ? null : each.history.endedCalls())
            .optional(
                    "unresponsive",
                    OutputSchema.list(OutputSchema.TEXT),
                    each -> each.history.silent().isEmpty() ? null : each.history.silent())
            .withText(TEXT::text));

    static final OutputFields<List<BridgeStatus>> LIST =
            OutputFields.blocks("bridges", FIELDS, "no call bridges; add one with \"xmpp callbridge add <name>\"");

    /** Returns whether it is connected, serves new calls, and no instance is known to be starting or failing. */
    public boolean works() {
        return !nodes.isEmpty()
                && outage == null
                && instances.stream()
                        .allMatch(each ->
                                each.role.matches("active|standby|draining|drained|disconnected|waiting|refused"));
    }

    /** Returns one line for an overview. */
    public String summary() {
        return address + ": " + (nodes.isEmpty() ? "NOT CONNECTED" : "connected to " + String.join(", ", nodes))
                + (isDraining ? "; draining" : "") + (outage == null ? "" : "; the pool " + poolText())
                + (waitingRooms.stream().anyMatch(Dependent::isCertain) ? "; rooms wait for their home" : "")
                + (lastingBacklog == null ? "" : "; lasting backlog of " + lastingBacklog.describe())
                + instances.stream()
                        .map(each -> "; " + each.role + " at " + each.host + each.load())
                        .collect(Collectors.joining());
    }

    /** Returns a line for each of the first rooms, and one that counts the others. */
    static List<String> describe(List<Dependent> rooms, int limit, Function<Dependent, String> suffix) {
        Stream<String> lines = rooms.stream()
                .limit(limit)
                .map(each -> TerminalEscaper.of(each.room().toString()) + suffix.apply(each));
        return Stream.concat(
                        lines,
                        Stream.ofNullable(
                                rooms.size() > limit
                                        ? "and " + (rooms.size() - limit)
                                                + " more, which \"xmpp callbridge status --json\" lists"
                                        : null))
                .toList();
    }

    static String homeOf(Dependent room) {
        return room.home().isEmpty() ? "an unknown instance" : room.home();
    }

    private static String waitOf(Dependent room) {
        return " waits for " + homeOf(room) + (room.isCertain() ? "" : ", unless another instance has it in storage");
    }

    private static Instant timeOf(Disconnect disconnect) {
        return disconnect.at().truncatedTo(ChronoUnit.SECONDS);
    }

    private @Nullable String poolText() {
        if (outage != null) {
            return "CANNOT SERVE NEW CALLS, because " + outage.reason();
        }
        return isPool ? "accepts new calls" : null;
    }

    private @Nullable List<String> rotationLines() {
        if (rotation == null) {
            return null;
        }
        List<String> lines = new ArrayList<>();
        rotation.users().forEach(user -> lines.add("used by " + user.text()));
        rotation.silentNodes().forEach(node -> lines.add("may be used on " + node + ", which did not answer"));
        return lines.isEmpty() ? List.of("valid, but no longer used") : lines;
    }

    private String backlogText() {
        return lastingBacklog == null ? measured.backlog() + " stanzas" : lastingBacklog.describe();
    }

    private @Nullable String disconnectText() {
        Disconnect last = history.lastDisconnect();
        return last == null ? null : timeOf(last) + " " + last.cause();
    }

    private @Nullable String ofTraffic(Function<TrafficSummary, String> text) {
        return traffic == null ? null : text.apply(traffic);
    }

    private @Nullable String pingText() {
        if (measured.host() == null) {
            return null;
        }
        return measured.responseMillis() == null ? "no answer" : measured.responseMillis() + " ms";
    }
}
