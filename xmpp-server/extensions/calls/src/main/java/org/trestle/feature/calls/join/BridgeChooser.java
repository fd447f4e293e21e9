package org.trestle.feature.calls.join;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.auth.callbridge.BridgeDrains.Drain;
import org.trestle.base.error.FailureCauses;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.join.CallLookupResponse.Kind;
import org.trestle.protocol.jid.Jid;
import org.trestle.xmpp.handover.CallParticipants;
import org.trestle.xmpp.placement.CallIdStore;
import org.trestle.xmpp.placement.HostSelector;

/**
 * Chooses among the bridges that have admitted a guest, so that the guests of one call ID meet. A running call stays on its bridge, and a
 * new one goes where the {@link HostSelector} puts it. Thread-safe.
 */
public final class BridgeChooser {
    /** Counting the participants scans the directory, so the admissions of this time share one count. */
    private static final Duration COUNT_LIFETIME = Duration.ofSeconds(1);

    private static final int MAX_ATTEMPTS = 5;

    private record Count(long nanos, CallParticipants participants) {}

    private final Cluster cluster;
    private final CallIdStore ids;
    private final BridgeDrains drains;
    private final BooleanSupplier hasSeveralBridges;
    private final Predicate<String> mayReturn;
    private final Timers timers;
    private volatile @Nullable Count count;

    /** @param mayReturn whether a bridge that has no connection may still continue its calls */
    public BridgeChooser(
            Cluster cluster, BooleanSupplier hasSeveralBridges, Predicate<String> mayReturn, Timers timers) {
        this.cluster = cluster;
        this.ids = new CallIdStore(cluster.tables());
        this.drains = new BridgeDrains(cluster.tables());
        this.hasSeveralBridges = hasSeveralBridges;
        this.mayReturn = mayReturn;
        this.timers = timers;
    }

    /** Returns the responses that apply to the guest, with the decisive one first. The stage never fails. */
    CompletionStage<List<CallLookupResponse>> choose(String id, List<CallLookupResponse> responses) {
        if (responses.stream().noneMatch(each -> each.kind() == Kind.WELCOME)) {
            return CompletableFuture.completedFuture(responses);
        }
        return choose(id, responses, 1)
                .exceptionally(failure -> CallLookupResponse.noResponse(
                        responses.get(0).bridge(), FailureCauses.describe(FailureCauses.cause(failure))))
                .thenApply(List::of);
    }

    private CompletionStage<CallLookupResponse> choose(String id, List<CallLookupResponse> responses, int attempt) {
        CallIdStore.Entry known = ids.find(CallIdStore.ALL_BRIDGES, id);
        CallLookupResponse own = known == null ? null : responseOfHost(known, responses);
        // Another bridge that accepts the guest's passcode has a different call with the same ID.
        boolean isOtherCall = own != null && own.kind() == Kind.PASSCODE;
        CallLookupResponse chosen = own == null || isOtherCall ? forNewCall(responses) : own;
        if (chosen.kind() != Kind.WELCOME || isOtherCall || !hasSeveralBridges.getAsBoolean()) {
            return CompletableFuture.completedFuture(chosen);
        }
        return ids.record(CallIdStore.ALL_BRIDGES, id, known, Jid.of(chosen.call()), timers.now())
                .thenCompose(isRecorded -> {
                    if (isRecorded) {
                        return CompletableFuture.completedFuture(chosen);
                    }
                    return attempt < MAX_ATTEMPTS
                            ? choose(id, responses, attempt + 1)
                            : CompletableFuture.completedFuture(CallLookupResponse.noResponse(
                                    chosen.bridge(), "the call keeps changing its bridge"));
                });
    }

    /** Returns the response of the bridge that has the call, or null if the call may begin anywhere. */
    private @Nullable CallLookupResponse responseOfHost(CallIdStore.Entry known, List<CallLookupResponse> responses) {
        String bridge = known.call().domain();
        CallLookupResponse own = responses.stream()
                .filter(each -> each.bridge().equals(bridge))
                .findFirst()
                .orElse(null);
        if (own != null && own.kind() == Kind.WELCOME && drainOf(own) == Drain.NONE) {
            return own;
        }
        if (!isRunning(known) || (own != null && own.kind() == Kind.UNKNOWN)) {
            return null;
        }
        // A bridge that is slow, or is changing its connection, still has the call.
        return own == null && (cluster.directory().active(bridge) != null || mayReturn.test(bridge))
                ? CallLookupResponse.noResponse(bridge, "it has the call, but is changing its connection or instance")
                : own;
    }

    private boolean isRunning(CallIdStore.Entry call) {
        return call.isYoungerThan(CallIdStore.LINGER, timers.now())
                || participants().count(call.call()) > 0;
    }

    private CallLookupResponse forNewCall(List<CallLookupResponse> responses) {
        List<CallLookupResponse> welcomes =
                responses.stream().filter(each -> each.kind() == Kind.WELCOME).toList();
        CallLookupResponse first = welcomes.get(0);
        if (welcomes.size() == 1 && drainOf(first) == Drain.NONE) {
            return first;
        }
        // A user may have started the call without an admission.
        for (CallLookupResponse each : welcomes) {
            if (participants().count(Jid.of(each.call())) > 0) {
                return each;
            }
        }
        Map<String, Long> calls = ids.all(CallIdStore.ALL_BRIDGES).stream()
                .filter(this::isRunning)
                .collect(Collectors.groupingBy(each -> each.call().domain(), Collectors.counting()));
        CallLookupResponse chosen = HostSelector.forNewCall(welcomes.stream()
                .map(each ->
                        new HostSelector.Candidate<>(each, drainOf(each), 0, calls.getOrDefault(each.bridge(), 0L)))
                .toList());
        return chosen == null
                ? CallLookupResponse.noResponse(first.bridge(), "it is drained, and no other bridge hosts this call")
                : chosen;
    }

    private Drain drainOf(CallLookupResponse response) {
        return drains.of(response.bridge(), BridgeDrains.WHOLE_BRIDGE);
    }

    private CallParticipants participants() {
        Count latest = count;
        if (latest == null || timers.nanos() - latest.nanos > COUNT_LIFETIME.toNanos()) {
            latest = new Count(timers.nanos(), CallParticipants.of(cluster, ""));
            count = latest;
        }
        return latest.participants;
    }
}
