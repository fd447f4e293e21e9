package org.trestle.operations.bridges;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.HostedCalls;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.ComponentSecrets;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.MemberQuery;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.api.RpcMethod;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.operations.diagnostics.journal.BridgeJournal;
import org.trestle.operations.diagnostics.journal.Journal;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.console.ReportedConnections;
import org.trestle.runtime.console.TimeArgument;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.server.RecipientBacklog;
import org.trestle.xmpp.component.BridgeMeasurement;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.component.OldSecretUsers;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.TrafficSummary;
import org.trestle.xmpp.handover.CallParticipants;
import org.trestle.xmpp.handover.HandoverCensus;
import org.trestle.xmpp.handover.HandoverReport;
import org.trestle.xmpp.handover.ProtectedRooms;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.pool.PoolOutage;
import org.trestle.xmpp.pool.PoolReport;

/** The commands {@code xmpp callbridge status}, {@code switch} and {@code retire-standby}. */
public final class BridgeInstanceCommands implements InstanceSwitch.Connections {
    private static final int MAX_UNKNOWN_ADDRESSES = 5;
    private static final int MAX_RELEASED_ROOMS_LISTED = 100;

    /** This equals the default response timeout of a connector's program. */
    private static final Duration SWITCH_TIMEOUT = Duration.ofSeconds(12);

    private static final Duration MAX_SWITCH_TIMEOUT = Duration.ofHours(1);

    private final Cluster cluster;
    private final CallBridges callBridges;
    private final ClusterWideSettingsStore settings;
    private final Pools pools;
    private final ConnectorLeases leases;
    private final HostedCalls spaceCalls;
    private final Timers timers;
    private final Journal journal;

    public BridgeInstanceCommands(
            Cluster cluster, CallBridges callBridges, Timers timers, HostedCalls spaceCalls, Journal journal) {
        this.cluster = cluster;
        this.callBridges = callBridges;
        this.settings = new ClusterWideSettingsStore(cluster.tables());
        this.pools = Pools.of(cluster, callBridges, timers);
        this.leases = pools.leases();
        this.spaceCalls = spaceCalls;
        this.timers = timers;
        this.journal = journal;
    }

    public static List<CommandDefinition<BridgeInstanceCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp callbridge status",
                        "[<name>]",
                        "shows the instances, hosts, calls, backlog, traffic, response time, last failovers and ended calls of call bridges, gateways and service accounts",
                        BridgeStatus.LIST,
                        BridgeInstanceCommands::status),
                CommandDefinition.change(
                        "xmpp callbridge switch",
                        "<name> [--to INSTANCE] [--wait TIME] [--force]",
                        "makes a standby instance active as soon as its program reacts, and ends the session of the active one; waits up to 12s;"
                                + " --force: also if that ends calls or removes participants",
                        BridgeInstanceCommands::switchOver),
                CommandDefinition.change(
                        "xmpp callbridge retire-standby",
                        "<name> [--force]",
                        "ends the alarm for a standby that will not return, and forgets the disconnected instances of a pool;"
                                + " --force: also if rooms that wait for them lose their protection",
                        BridgeInstanceCommands::retireStandby));
    }

    /** Returns the addresses in use, and for each unused component its address in the primary domain. */
    private List<String> addresses() {
        Set<String> leased = leases.all().keySet().stream()
                .map(LeaseAddress::jidOf)
                .collect(Collectors.toCollection(LinkedHashSet::new));
        List<String> addresses = new ArrayList<>();
        for (String name : callBridges.componentNames()) {
            List<String> used = ComponentAddresses.all(name, settings.domainNames()).stream()
                    .filter(each -> leased.contains(each) || cluster.directory().active(each) != null)
                    .toList();
            addresses.addAll(
                    used.isEmpty()
                            ? List.of(settings.domain() == null ? name : ComponentAddresses.of(name, settings.domain()))
                            : used);
        }
        leased.stream().filter(each -> !ConnectorLeases.isComponent(each)).forEach(addresses::add);
        return addresses;
    }

    /** @param name an address, a component's name, or a service account with or without its domain */
    private List<String> addressesOf(String name) throws ConsoleException {
        Pattern pattern = Pattern.compile(Pattern.quote(name) + "([.@/].*)?", Pattern.CASE_INSENSITIVE);
        String component = ComponentArguments.name(cluster.tables(), name);
        List<String> all = addresses();
        List<String> found = all.contains(name)
                ? List.of(name)
                : all.stream()
                        .filter(pattern.asMatchPredicate())
                        // A full address is not meant by its first label, which may be the name of another component.
                        .filter(each -> each.equals(component)
                                || !ComponentAddresses.isFullAddress(each)
                                || !callBridges.isComponent(each))
                        .toList();
        if (found.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    name
                            + " is no call bridge, gateway, or service account behind a connector; \"xmpp callbridge status\" lists them");
        }
        return found;
    }

    /** Returns the state of the call bridge that the request names, or of all. */
    public List<BridgeStatus> status(ConsoleRequest request) throws ConsoleException {
        ReportedConnections.await(cluster, request);
        List<String> addresses = request.arguments().isEmpty() ? addresses() : addressesOf(request.argument(0));
        Set<String> silentNodes = new ConcurrentSkipListSet<>();
        List<CompletionStage<BridgeMeasurement>> measurements =
                addresses.stream().map(each -> measure(each, silentNodes)).toList();
        Map<String, CompletionStage<TrafficSummary>> counted = addresses.stream()
                .filter(ConnectorLeases::isComponent)
                .collect(Collectors.toMap(each -> each, each -> countTraffic(each, silentNodes)));
        CompletionStage<BridgeJournal> collected = journal.ofBridges();
        CompletionStage<List<ConnectorNote>> notes = InactiveConnectors.notesOf(cluster, silentNodes::add);
        Map<String, RecipientBacklog> backlogs = Await.done(
                ServiceBacklogQuery.of(cluster, MemberQuery.servers(cluster.members()), silentNodes::add),
                Await.CHANGE_TIMEOUT);
        InactiveConnectors inactive =
                new InactiveConnectors(leases, Await.done(notes, Await.CHANGE_TIMEOUT), timers.now());
        BridgeJournal recorded = Await.done(collected, Await.CHANGE_TIMEOUT);
        List<BridgeStatus> all = new ArrayList<>();
        for (int i = 0; i < addresses.size(); i++) {
            String address = addresses.get(i);
            BridgeMeasurement measured = Await.done(measurements.get(i), Await.CHANGE_TIMEOUT);
            CompletionStage<TrafficSummary> count = counted.get(address);
            TrafficSummary traffic = count == null ? null : Await.done(count, Await.CHANGE_TIMEOUT);
            RecipientBacklog backlog = backlogs.get(address);
            RecipientBacklog lasting = backlog != null && backlog.isLasting() ? backlog : null;
            all.add(
                    isPool(address)
                            ? statusOfPool(address, measured, traffic, lasting, inactive, recorded)
                            : statusOf(address, measured, traffic, lasting, inactive, recorded));
        }
        inactive.refusedOutside(addresses()).stream()
                .limit(MAX_UNKNOWN_ADDRESSES)
                .forEach(request::progress);
        if (!silentNodes.isEmpty()) {
            request.progress("the backlogs, traffic and response times omit " + String.join(", ", silentNodes)
                    + ", which did not answer");
        }
        return all;
    }

    private boolean isPool(String address) {
        return ConnectorLeases.isComponent(address) && pools.isPool(address);
    }

    private BridgeStatus statusOf(
            String address,
            BridgeMeasurement measured,
            @Nullable TrafficSummary traffic,
            @Nullable RecipientBacklog lasting,
            InactiveConnectors inactive,
            BridgeJournal recorded)
            throws ConsoleException {
        Lease lease = leases.of(address);
        return new BridgeStatus(
                address,
                inactive.addTo(instances(address, lease, measured), address),
                nodes(address),
                measured,
                lasting == null ? null : lasting.total(),
                BridgeHistory.of(address, failovers(lease), measured.lastDisconnect(), recorded),
                callsOf(address),
                ConnectorLeases.isComponent(address)
                        && pools.drains().of(address, BridgeDrains.WHOLE_BRIDGE) != BridgeDrains.Drain.NONE,
                false,
                null,
                List.of(),
                rotationOf(address),
                traffic);
    }

    private @Nullable OldSecretUsers rotationOf(String address) throws ConsoleException {
        String name = ComponentAddresses.presumedNameOf(address, callBridges::isComponent);
        ComponentSecrets secrets = ConnectorLeases.isComponent(address) ? callBridges.secretsOf(name) : null;
        ComponentSecrets.Old old = secrets == null ? null : secrets.old();
        return old == null ? null : Await.done(OldSecretUsers.query(cluster, name, old), Await.CHANGE_TIMEOUT);
    }

    private BridgeStatus.@Nullable Calls callsOf(String address) {
        String name = ComponentAddresses.presumedNameOf(address, callBridges::isComponent);
        return ConnectorLeases.isComponent(address) && callBridges.find(name) != null
                ? new DrainedBridge(pools, spaceCalls, name, List.of(address), List.of()).count()
                : null;
    }

    private BridgeStatus statusOfPool(
            String address,
            BridgeMeasurement measured,
            @Nullable TrafficSummary traffic,
            @Nullable RecipientBacklog lasting,
            InactiveConnectors inactive,
            BridgeJournal recorded)
            throws ConsoleException {
        List<BridgeStatus.Failover> endings = leases.poolOf(address).values().stream()
                .flatMap(lease -> lease.history().stream())
                .sorted(Comparator.comparing(Lease.Ending::time).reversed())
                .limit(BridgeHistory.MAX_ENTRIES)
                .map(each -> failoverOf(each, null))
                .toList();
        return new BridgeStatus(
                address,
                inactive.addTo(
                        PoolReport.of(pools, address).stream()
                                .map(report -> BridgeStatus.Instance.of(
                                        report,
                                        lasting == null
                                                ? null
                                                : lasting.ofSlowInstances().get(report.name())))
                                .toList(),
                        address),
                nodes(address).stream().distinct().toList(),
                measured,
                lasting == null ? null : lasting.total(),
                BridgeHistory.ofPool(address, endings, measured.lastDisconnect(), recorded),
                null,
                false,
                true,
                PoolOutage.of(pools, address),
                new ProtectedRooms(pools, List.of(address)).waiting(),
                rotationOf(address),
                traffic);
    }

    private static BridgeStatus.Failover failoverOf(Lease.Ending ending, @Nullable String next) {
        return new BridgeStatus.Failover(
                ending.time().truncatedTo(ChronoUnit.SECONDS),
                ending.cause().name().toLowerCase(Locale.ROOT),
                ending.instance().name(),
                next);
    }

    private CompletionStage<BridgeMeasurement> measure(String address, Set<String> silentNodes) {
        return askNodes(BridgeMeasurement.RPC, address, silentNodes)
                .thenApply(parts -> parts.stream().reduce(BridgeMeasurement.NONE, BridgeMeasurement::plus));
    }

    private CompletionStage<TrafficSummary> countTraffic(String address, Set<String> silentNodes) {
        return askNodes(TrafficSummary.RPC, address, silentNodes)
                .thenApply(parts -> parts.stream().reduce(TrafficSummary.NONE, TrafficSummary::plus));
    }

    private <T> CompletionStage<List<T>> askNodes(
            RpcMethod<String, T> method, String address, Set<String> silentNodes) {
        return MemberQuery.servers(cluster.members())
                .withoutWaitingForDownMembers()
                .call(cluster.rpc(), method, address)
                .thenApply(replies -> replies.values(missing -> silentNodes.add(missing.name())));
    }

    private List<BridgeStatus.Instance> instances(String address, Lease lease, BridgeMeasurement measured) {
        List<BridgeStatus.Instance> all = new ArrayList<>();
        if (measured.host() != null && !holderReceives(address, lease)) {
            all.add(new BridgeStatus.Instance(null, measured.host(), "active", null));
        }
        Lease.Holder holder = lease.holder();
        if (holder != null) {
            boolean isUnreachable = holder.isOverdue() || nodes(address).isEmpty();
            all.add(new BridgeStatus.Instance(
                    holder.instance().name(),
                    holder.instance().host(),
                    isUnreachable ? "unreachable" : roleOf(holder.program()),
                    isUnreachable ? null : holder.since().truncatedTo(ChronoUnit.SECONDS)));
        }
        lease.standbyInstances()
                .forEach(each -> all.add(new BridgeStatus.Instance(each.name(), each.host(), "standby", null)));
        return all;
    }

    private static String roleOf(ProgramState program) {
        return switch (program) {
            case UNKNOWN, WORKING -> "active";
            case STARTING, UNRESPONSIVE -> program.label();
        };
    }

    @Override
    public boolean holderReceives(String address, Lease lease) {
        Binding binding = leases.bindingOf(address);
        ComponentConnectionEntry active = cluster.directory().active(address);
        return binding != null
                ? lease.isHeldBy(binding.session())
                : active != null && lease.isHeldBy(ConnectorSessions.sessionOf(address, active.connection()));
    }

    private List<String> nodes(String address) {
        if (!new ReportedConnections(cluster).areKnown()) {
            return List.of();
        }
        Binding binding = leases.bindingOf(address);
        Stream<NodeId> nodes = binding != null && !binding.waiting()
                ? Stream.of(binding.node())
                : cluster.directory().attachments(address).stream().map(ComponentConnectionEntry::node);
        Map<NodeId, String> names = new HashMap<>();
        cluster.status().peers().forEach(peer -> names.put(peer.id(), peer.name()));
        return nodes.map(id -> names.getOrDefault(id, id.value())).toList();
    }

    private static List<BridgeStatus.Failover> failovers(Lease lease) {
        List<BridgeStatus.Failover> all = new ArrayList<>();
        String next = lease.holder() == null ? null : lease.holder().instance().name();
        for (Lease.Ending ending : lease.history()) {
            all.add(failoverOf(ending, next));
            next = ending.instance().name();
        }
        return all;
    }

    private Confirmation switchOver(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        String address = switchableAddress(request.argument(0));
        String wait = request.option("--wait");
        Duration timeout = wait == null ? SWITCH_TIMEOUT : TimeArgument.parseDuration(wait, MAX_SWITCH_TIMEOUT);
        Lease.Holder former = leases.of(address).holder();
        boolean isComponent = ConnectorLeases.isComponent(address);
        HandoverCensus census =
                new HandoverCensus(pools, isComponent && former != null ? Set.of(former.session()) : Set.of());
        boolean losesCalls = isComponent
                && !callBridges.hasHandover(ComponentAddresses.presumedNameOf(address, callBridges::isComponent));
        HandoverConfirmation handover = new HandoverConfirmation(census);
        String losses = request.has("--force")
                ? null
                : losesCalls ? lossesWithoutHandover(address, census) : handover.foreseeableLosses();
        if (losses != null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "switching " + address + " would remove " + losses
                            + "; try again when they have left, or add --force; nothing was changed");
        }
        String target =
                new InstanceSwitch(leases, timers, this, address, census).run(request.option("--to"), timeout, request);
        String switched = target + " is now the active instance of " + address;
        if (losesCalls) {
            int removed = census.update().total();
            return removed == 0
                    ? Confirmation.of(switched)
                    : Confirmation.of(
                            switched, "participants who must join again, because the handover is off: " + removed);
        }
        HandoverReport report = handover.await(request, switched, "check the log of the program on " + target);
        Lease.Holder holder = leases.of(address).holder();
        if (holder == null || !holder.instance().name().equals(target)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    target + " has lost the lease of " + address
                            + " again; the next instance takes over; see \"xmpp callbridge status " + address + "\"");
        }
        return report.total() == 0 ? Confirmation.of(switched) : Confirmation.of(switched, report.summary());
    }

    /** Describes the participants of the calls that a switch ends, or returns null if none is known. */
    private @Nullable String lossesWithoutHandover(String address, HandoverCensus census) {
        // Presence for a gateway's bare JID is that for a contact, which the census omits.
        int participants =
                callBridges.gateways().exists(ComponentAddresses.presumedNameOf(address, callBridges::isComponent))
                        ? census.update().total()
                        : CallParticipants.of(cluster, address).byCall().values().stream()
                                .mapToInt(Set::size)
                                .sum();
        return participants == 0
                ? null
                : "the participants of all its calls, because the handover is off: " + participants;
    }

    private Confirmation retireStandby(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        List<String> addresses = addressesOf(request.argument(0)).stream()
                .filter(each -> leases.of(each).standbyInstances().isEmpty())
                .toList();
        if (addresses.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    request.argument(0)
                            + " still has a standby; stop its program and connector, and try again after 15 s");
        }
        ProtectedRooms rooms = new ProtectedRooms(pools, addresses);
        List<ProtectedRooms.Dependent> orphans = rooms.waiting().stream()
                .filter(each -> pools.instance(each.room().domain(), each.home()) == null)
                .toList();
        String listed = String.join(
                ", ",
                BridgeStatus.describe(orphans, MAX_RELEASED_ROOMS_LISTED, each -> " of " + BridgeStatus.homeOf(each)));
        if (!orphans.isEmpty() && !request.has("--force")) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "these rooms would lose their passwords, bans and members: " + listed
                            + "; start their instances, or run \"xmpp callbridge retire-standby " + request.argument(0)
                            + " --force\" to release them; nothing was changed");
        }
        for (ProtectedRooms.Dependent each : orphans) {
            if (!Await.done(rooms.release(each.room()), Await.CHANGE_TIMEOUT)) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        "the room " + TerminalEscaper.of(each.room().toString())
                                + " has just changed, so it and the following ones were not released; run the command again");
            }
        }
        Await.each(addresses, leases::retireStandby);
        Await.each(
                addresses.stream()
                        .flatMap(each -> leases.poolOf(each).keySet().stream())
                        .toList(),
                leases::forget);
        String names = String.join(", ", addresses);
        String retired = addresses.stream().allMatch(this::isPool)
                ? "the disconnected instances of " + names + " are no longer expected"
                : "no standby is expected for " + names + " until one connects";
        return orphans.isEmpty()
                ? Confirmation.of(retired)
                : Confirmation.of(
                        retired,
                        "released, so that the next user creates them again or enters another instance's copy: "
                                + listed);
    }

    /** A program that cannot wait for its handshake is absent while it restarts. */
    private boolean mayHaveStandby(Lease lease) {
        return !lease.standbyInstances().isEmpty()
                || (lease.pairing().standbySeen() != null
                        && lease.holder() != null
                        && !lease.hasLostStandby(timers.now()));
    }

    private String switchableAddress(String name) throws ConsoleException {
        if (addressesOf(name).stream().allMatch(this::isPool)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    name
                            + " is a pool, whose instances are all active; to move the calls of one, run \"xmpp callbridge drain "
                            + name + " <instance> --move\"");
        }
        List<String> found = addressesOf(name).stream()
                .filter(each -> mayHaveStandby(leases.of(each)))
                .toList();
        if (found.isEmpty()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    name + " has no standby instance; start one behind a connector of its own first");
        }
        if (found.size() > 1) {
            throw new ConsoleException(name + " is ambiguous; name one of: " + String.join(", ", found));
        }
        return found.get(0);
    }
}
