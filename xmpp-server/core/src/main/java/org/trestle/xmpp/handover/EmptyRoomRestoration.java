package org.trestle.xmpp.handover;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.ComponentConnectionEntry;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;

/**
 * Gives the settings of an empty room to one instance, in an {@link OwnerVisit} over a connection on this node. The program then decides
 * whether the room outlasts the visit, and whom it admits. The answers are read from the {@link CallRecord}, because they can arrive at
 * another node. The steps never overlap.
 *
 * <p>A home that has restarted gets the settings only if it has lost a persistent room, and opens even if it refuses them. A room
 * without a known owner gets no visit, and moves only to an instance that has it in storage.
 *
 * <p>If the instance has an old copy, the visit first asks in the names of the creator and of the last eight former owners to give it to the
 * present owner.
 */
final class EmptyRoomRestoration {
    /** The IDs of the queries that a home gets outside a visit, and at its beginning. */
    static final String LIFETIME_ID = CallReplay.ID_PREFIX + "lifetime";

    private static final String STORED_ID = CallReplay.ID_PREFIX + "stored";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final String INCOMPLETE = "the cluster has not seen all of its settings";

    /** The marks for the visitor's own presence. The IDs of its requests are the other ones. */
    private static final String JOIN = "join";

    private static final String ENTRY = "entry";
    private static final String DEPARTURE = "departure";

    private final CallRecordStore records;
    private final BridgeInstances instances;
    private final Timers timers;
    private final Consumer<Stanza> output;
    private final ComponentConnectionEntry connection;
    private final OwnerVisit visit;
    private final Jid call;
    private final String instance;
    private final String name;
    private final boolean isHome;
    private final long startNanos;

    EmptyRoomRestoration(
            CallRecordStore records,
            BridgeInstances instances,
            ComponentConnectionEntry connection,
            CallRecord record,
            Consumer<Stanza> output) {
        this.records = records;
        this.instances = instances;
        this.timers = instances.pools().timers();
        this.output = output;
        this.connection = connection;
        this.visit = OwnerVisit.of(record);
        this.call = record.call;
        this.instance = BridgeInstances.of(connection);
        this.name = instances.nameOf(call.domain(), instance);
        this.isHome = record.isHome(name);
        this.startNanos = timers.nanos();
    }

    /** Notes what an instance has sent to the visitor. */
    static void onAnswer(CallRecord record, OwnerVisit visit, Stanza answer, String at) {
        if (answer instanceof Iq iq && !iq.isRequest() && iq.id().equals(LIFETIME_ID)) {
            record.onRoomInfo(at, iq);
        } else if (answer instanceof Iq iq && !iq.isRequest() && iq.id().startsWith(CallReplay.ID_PREFIX)) {
            record.onVisitAnswered(at, iq.id(), MemberCheck.isSuccess(iq, record.settings()));
        } else if (answer instanceof Presence presence) {
            Muc.Status status = Muc.Status.of(presence);
            boolean isOwn = status.isSelfPresence() || visit.occupant().equals(presence.from());
            if (presence.isError()) {
                // A room that exists with an earlier password refuses the join, but still obeys its owner.
                record.onVisitAnswered(at, JOIN, !AddressUse.isFailure(presence));
            } else if (isOwn && presence.type() == Presence.Type.UNAVAILABLE) {
                record.onVisitAnswered(at, DEPARTURE, true);
            } else if (isOwn) {
                record.onVisitAnswered(at, JOIN, true);
                record.onVisitAnswered(at, ENTRY, true);
                if (status.isNewRoom()) {
                    record.onRecreated(at);
                }
            }
        }
    }

    /** Completes when the record names the instance as the keeper of the settings. The message of a failure is the reason. */
    CompletableFuture<Void> run(CallSettings settings) {
        if (isHome && (settings.hasGaps || !settings.isPersistent() || settings.owner() == null)) {
            return records.update(call, record -> record.endVisit(instance));
        }
        if (settings.hasGaps) {
            return CompletableFuture.failedFuture(new IllegalStateException(INCOMPLETE));
        }
        return records.update(call, record -> record.beginVisit(instance))
                .thenCompose(begun -> instances.appliedAtBridge(call.domain()))
                .thenCompose(applied -> {
                    if (isHome || settings.owner() == null) {
                        output.accept(visit.query(STORED_ID));
                    }
                    if (settings.owner() != null && MemberCheck.isUseful(settings)) {
                        output.accept(MemberCheck.request(visit.visitor(), call, MemberCheck.ID));
                    }
                    return settings.owner() == null ? await(List.of(STORED_ID)) : visit();
                })
                .thenCompose(left -> records.update(call, record -> record.endVisit(instance)));
    }

    private CompletionStage<CallRecord> visit() {
        output.accept(visit.join());
        return await(List.of(JOIN))
                .thenCompose(record -> await(sendSettings(record)))
                .whenComplete((record, failure) -> output.accept(visit.departure()))
                .thenCompose(record -> await(record.visitAnswers.containsKey(ENTRY) ? List.of(DEPARTURE) : List.of()));
    }

    /** Returns the IDs of the requests that must succeed. */
    private List<String> sendSettings(CallRecord record) {
        CallSettings settings = record.settings();
        boolean isCreated = settings.recreatedOn.contains(name);
        if (isHome && !isCreated && record.visitAnswers.getOrDefault(STORED_ID, false)) {
            return List.of();
        }
        if (!isHome && (settings.hasGaps || (isCreated && !settings.isComplete()))) {
            throw new IllegalStateException(INCOMPLETE);
        }

        List<String> required = new ArrayList<>();
        int number = 0;
        boolean hasMembers = record.visitAnswers.getOrDefault(MemberCheck.ID, false);
        for (CallSettings.Request request : settings.restoration(visit.seat(isCreated), hasMembers)) {
            String id = CallReplay.ID_PREFIX + Long.toHexString(startNanos) + '-' + ++number;
            output.accept(Iq.of(Iq.Type.SET, request.from(), call, id, request.query()));
            if (request.isRequired()) {
                required.add(id);
            }
        }
        return required;
    }

    private CompletionStage<CallRecord> await(List<String> marks) {
        CompletableFuture<CallRecord> accepted = new CompletableFuture<>();
        poll(marks, Long.MAX_VALUE, timers.nanos(), accepted);
        return accepted;
    }

    /** Each answer restarts the timeout, so a slow program can work through a long list of affiliations. */
    private void poll(
            List<String> marks, long missingBefore, long progressNanos, CompletableFuture<CallRecord> accepted) {
        CallRecord record = records.findWithoutSeats(call);
        if (record == null || !record.isVisiting(instance) || !instances.isListed(connection)) {
            accepted.cancel(false);
            return;
        }
        long missing = marks.stream()
                .filter(each -> !record.visitAnswers.containsKey(each))
                .count();
        long since = missing < missingBefore ? timers.nanos() : progressNanos;
        if (marks.stream()
                .anyMatch(each -> !record.visitAnswers.getOrDefault(each, true) && (!isHome || each.equals(JOIN)))) {
            accepted.completeExceptionally(
                    new IllegalStateException("that instance has refused the server's requests"));
        } else if (missing == 0) {
            accepted.complete(record);
        } else if (timers.nanos() - since >= Handover.TIMEOUT.toNanos()) {
            accepted.completeExceptionally(new IllegalStateException(
                    "that instance has not answered within " + Handover.TIMEOUT.toSeconds() + " s"));
        } else {
            timers.after(POLL_INTERVAL, () -> poll(marks, missing, since, accepted));
        }
    }
}
