package org.trestle.operations.bridges;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.trestle.admin.capability.HostedCalls;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.base.address.ComponentAddresses;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.NameLists;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.cluster.api.ReadSet;
import org.trestle.feature.domains.ComponentArguments;
import org.trestle.operations.drain.DrainCommands;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.handover.HandoverCensus;
import org.trestle.xmpp.handover.HandoverReport;
import org.trestle.xmpp.handover.ProtectedRooms;
import org.trestle.xmpp.placement.Pools;
import org.trestle.xmpp.pool.PoolReport;

/** The commands {@code xmpp callbridge pool}, {@code drain} and {@code undrain}. */
public final class BridgePoolCommands {
    private static final String WAIT = "--wait";
    private static final String MOVE = "--move";
    private static final String FORCE = "--force";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final int MAX_NAMED_ROOMS = 5;

    private final Cluster cluster;
    private final CallBridges callBridges;
    private final ClusterWideSettingsStore settings;
    private final Pools pools;
    private final HostedCalls spaceCalls;

    public BridgePoolCommands(Cluster cluster, CallBridges callBridges, Timers timers, HostedCalls spaceCalls) {
        this.cluster = cluster;
        this.callBridges = callBridges;
        this.settings = new ClusterWideSettingsStore(cluster.tables());
        this.pools = Pools.of(cluster, callBridges, timers);
        this.spaceCalls = spaceCalls;
    }

    public static List<CommandDefinition<BridgePoolCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.transaction(
                        "xmpp callbridge pool",
                        "<name> <on|off> [--force]",
                        "sets whether all instances of a call bridge are active and share its calls; each needs a connector;"
                                + " --force: also if rooms lose their protection",
                        BridgePoolCommands::setPool),
                CommandDefinition.changingValue(
                        BridgePoolCommands::drains,
                        CommandDefinition.transaction(
                                "xmpp callbridge drain",
                                "<name> [<instance>] [--wait [TIME]] [--move] [--force]",
                                "places no new call on a call bridge, or on one instance of a pool; --wait: waits until its calls have ended;"
                                        + " --move: hands them over; --force: also if new calls are refused or participants are removed",
                                BridgePoolCommands::drain)),
                CommandDefinition.changingValue(
                        BridgePoolCommands::drains,
                        CommandDefinition.transaction(
                                "xmpp callbridge undrain",
                                "<name> [<instance>]",
                                "ends the drain of a call bridge, or of one instance of a pool; it gets new calls again",
                                BridgePoolCommands::undrain)));
    }

    private Map<String, Drain> drains() {
        return pools.drains().all();
    }

    private String bridgeOf(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.require(cluster);
        CallBridge bridge = callBridges.find(ComponentArguments.name(cluster.tables(), request.argument(0)));
        if (bridge == null) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "there is no call bridge " + request.argument(0)
                            + "; \"xmpp callbridge list\" shows the call bridges");
        }
        return bridge.name();
    }

    private List<String> addressesOf(String name) {
        return ComponentAddresses.all(name, settings.domainNames());
    }

    private static ConsoleException conflict(String reason) {
        return new ConsoleException(ErrorCategory.CONFLICT, reason + "; nothing was changed");
    }

    private Confirmation setPool(ConsoleRequest request) throws ConsoleException {
        boolean isPool = switch (request.argument(1)) {
            case "on" -> true;
            case "off" -> false;
            default -> throw new ConsoleException("the pool must be on or off; nothing was changed");
        };
        String name = bridgeOf(request);
        boolean wasPool = callBridges.isPool(name);
        if (isPool != wasPool) {
            for (String address : addressesOf(name)) {
                if (isPool) {
                    requireConnectors(address);
                } else {
                    requireNoCalls(address);
                }
            }
        }
        List<Jid> rooms = !isPool && wasPool ? new ProtectedRooms(pools, addressesOf(name)).all() : List.of();
        if (!rooms.isEmpty() && !request.has(FORCE)) {
            throw conflict("these rooms could open without their passwords and bans: " + describe(rooms)
                    + "; copy those that still exist into the storage of every instance, and run \"xmpp callbridge pool "
                    + name + " off " + FORCE + "\"");
        }
        Await.appliedEverywhere(cluster, callBridges.setPool(name, isPool));
        awaitLeases(name, isPool);
        List<String> lines = new ArrayList<>();
        lines.add(
                isPool
                        ? "the instances of callbridge " + name + " share its calls"
                        : "callbridge " + name + " has one active instance; any others connect again as its standbys");
        if (!rooms.isEmpty()) {
            lines.add("the cluster no longer restores the passwords and bans of " + describe(rooms));
        }
        if (isPool && !wasPool) {
            lines.add("an existing persistent room can open on any instance, so it must be in the storage of each");
        }
        if (isPool && !callBridges.hasHandover(name)) {
            lines.add(
                    "the calls of a failed instance end, unless you run \"xmpp callbridge handover " + name + " on\"");
        }
        return new Confirmation(lines);
    }

    private static String describe(List<Jid> rooms) {
        return NameLists.abbreviate(rooms, MAX_NAMED_ROOMS, each -> TerminalEscaper.of(each.toString()));
    }

    private void requireConnectors(String address) throws ConsoleException {
        for (ComponentConnectionEntry connection : cluster.directory().attachments(address)) {
            String session = ConnectorSessions.sessionOf(address, connection.connection());
            if (!ReadSet.untracked(() -> pools.isLeased(address, session))) {
                throw conflict(address
                        + " is connected without a connector, which every instance of a pool needs; set one up with"
                        + " \"trestle connector init\". Packaged bridges share their calls without a pool");
            }
        }
    }

    private void requireNoCalls(String address) throws ConsoleException {
        int calls = ReadSet.untracked(() -> PoolReport.of(pools, address)).stream()
                .mapToInt(PoolReport::calls)
                .sum();
        if (calls > 0) {
            throw conflict(address + " has running calls (" + calls
                    + "); drain its instances, and try again when the calls have ended");
        }
    }

    /** The connected instances keep their streams, while the nodes give them the leases that the setting requires. */
    private void awaitLeases(String name, boolean isPool) throws ConsoleException {
        List<String> addresses = addressesOf(name);
        long start = System.nanoTime();
        while (addresses.stream()
                .anyMatch(each -> isPool
                        ? pools.leases().of(each).holder() != null
                        : !pools.instances(each).isEmpty())) {
            if (System.nanoTime() - start > Await.CHANGE_TIMEOUT.toNanos()) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        "the setting has changed, but the instances have not followed it yet; see \"xmpp callbridge status "
                                + name + "\"");
            }
            pause();
        }
    }

    private DrainTarget targetOf(ConsoleRequest request) throws ConsoleException {
        String name = bridgeOf(request);
        String instance = request.argumentOrNull(1);
        if (callBridges.isPool(name)) {
            return ReadSet.untracked(() -> DrainedInstance.find(pools, name, addressesOf(name), instance));
        }
        if (instance != null) {
            throw conflict(
                    name + " is no pool; omit the instance to drain the whole bridge, or use \"xmpp callbridge switch "
                            + name + "\" for a standby");
        }
        List<String> others = callBridges.list().stream()
                .filter(each -> !each.name().equals(name))
                .flatMap(each -> addressesOf(each.name()).stream())
                .toList();
        return new DrainedBridge(pools, spaceCalls, name, addressesOf(name), others);
    }

    private Confirmation drain(ConsoleRequest request) throws ConsoleException {
        Duration timeout = request.has(WAIT) ? DrainCommands.time(request.option(WAIT)) : Duration.ZERO;
        DrainTarget target = targetOf(request);
        boolean hasAlternative = target.hasAlternative();
        if (!hasAlternative && !request.has(FORCE)) {
            throw conflict("no other " + target.kind()
                    + " accepts calls, so new calls would be refused; start or undrain one, or add " + FORCE);
        }
        if (request.has(MOVE) && !target.canMoveCalls(callBridges.hasHandover(target.bridge()))) {
            throw conflict("the calls of " + target.description() + " cannot be moved; " + target.howToMove());
        }
        HandoverCensus census = new HandoverCensus(pools, request.has(MOVE) ? target.sessions() : Set.of());
        HandoverConfirmation handover = new HandoverConfirmation(census);
        String losses = handover.foreseeableLosses();
        if (losses != null && !request.has(FORCE)) {
            throw conflict("moving the calls of " + target.description() + " would remove " + losses + "; omit " + MOVE
                    + " to let the calls end, or add " + FORCE);
        }
        Drain drain = request.has(MOVE) ? Drain.MOVES_CALLS : Drain.KEEPS_CALLS;
        Await.appliedEverywhere(cluster, pools.drains().set(target.bridge(), target.instance(), drain));
        String undo = "it gets no new calls until you run \"xmpp callbridge undrain "
                + (target.bridge() + " " + target.instance()).strip() + "\"";
        if (!request.has(WAIT) || !awaitEmpty(request, target, census, timeout)) {
            String draining = target.description() + " is draining; " + target.progress();
            return losses == null
                    ? Confirmation.of(draining, undo)
                    : Confirmation.of(draining, "the move removes " + losses, undo);
        }
        String drained = target.description() + " has no calls, and can be stopped";
        HandoverReport report = handover.await(request, drained, "check the logs of the other instances");
        List<String> lines = new ArrayList<>(List.of(drained));
        if (report.total() > 0) {
            lines.add(report.summary());
        }
        List<Jid> rooms = new ProtectedRooms(pools, addressesOf(target.bridge()))
                .waiting().stream()
                        .filter(each -> each.home().equals(target.instance()))
                        .map(ProtectedRooms.Dependent::room)
                        .toList();
        if (!rooms.isEmpty()) {
            lines.add(
                    "these rooms may wait until it is undrained, because the cluster cannot give another instance all of their settings: "
                            + describe(rooms));
        }
        lines.add(undo);
        return new Confirmation(lines);
    }

    /** Returns false if the operator has stopped waiting. */
    private boolean awaitEmpty(ConsoleRequest request, DrainTarget target, HandoverCensus census, Duration timeout)
            throws ConsoleException {
        long start = System.nanoTime();
        String reported = "";
        while (true) {
            pause(); // The first pause lets the placements finish that were decided before the drain.
            if (!target.isDraining()) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        "somebody has ended the drain of " + target.description() + ", so do not stop it");
            }
            census.update();
            // A node without a quorum does not know of the latest calls.
            if (target.calls().isEmpty() && cluster.serving()) {
                ReadBarrier.require(cluster);
                if (target.calls().isEmpty()) {
                    return true;
                }
            }
            String progress = target.progress();
            if (System.nanoTime() - start >= timeout.toNanos()) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        target.description() + " is not empty after " + timeout.toSeconds() + " s (" + progress
                                + "). The drain continues; \"xmpp callbridge status " + target.bridge()
                                + "\" shows its progress");
            }
            if (!progress.equals(reported) && !request.progress(progress)) {
                return false;
            }
            reported = progress;
            pause();
        }
    }

    private Confirmation undrain(ConsoleRequest request) throws ConsoleException {
        DrainTarget target = targetOf(request);
        Await.appliedEverywhere(cluster, pools.drains().set(target.bridge(), target.instance(), Drain.NONE));
        return Confirmation.of(
                target.description() + " gets new calls" + (target.isConnected() ? "" : " when it connects"));
    }

    private static void pause() throws ConsoleException {
        Await.withoutTimeout(new CompletableFuture<Boolean>()
                .completeOnTimeout(true, POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
    }
}
