package org.trestle.xmpp.handover;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.base.budget.KeyedRateLimiter;
import org.trestle.base.budget.RateLimit;
import org.trestle.base.time.Timers;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.stanza.StanzaError;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.Endpoint;
import org.trestle.xmpp.placement.CallPlacement;

/**
 * Keeps the {@link CallRecord}s current. It reads the stanzas of each direction on the node whose connection carries them, so it sees
 * them in the bridge's order, regardless of the sender. A connector can send and receive through different nodes. Thread-safe.
 */
public final class CallRecorder {
    /** The new seats, and the requests without moderator rights, of one account or of one foreign domain. */
    private static final RateLimit ADDITIONS = new RateLimit(600, Duration.ofMinutes(1));

    private static final StanzaError SENDER_IS_LIMITED = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "the request was not sent to the call, because its sender has made too many changes; try again in a minute");
    private static final StanzaError CALL_IS_FULL = StanzaError.of(
            StanzaError.Condition.RESOURCE_CONSTRAINT,
            "the request was not sent to the call, because the call's unanswered requests would exceed 16 KiB; try again later, or with fewer items");

    private final CallRecordStore records;
    private final BridgeInstances instances;
    private final KeyedRateLimiter additions;
    private final DirectSessionRecorder directSessions;
    private final AtomicInteger interruptions = new AtomicInteger();

    CallRecorder(CallRecordStore records, BridgeInstances instances, Timers timers) {
        this.records = records;
        this.instances = instances;
        this.additions = new KeyedRateLimiter(ADDITIONS, timers::nanos);
        this.directSessions = new DirectSessionRecorder(records, instances, this::watchService);
    }

    void onServingChanged(boolean isServing) {
        interruptions.incrementAndGet();
    }

    /**
     * Returns a test of whether this node has served ever since. If not, the peers have sent their stanzas again through another node,
     * and a late record could bring back a session that has ended there.
     */
    public BooleanSupplier watchService() {
        int before = interruptions.get();
        return () -> interruptions.get() == before;
    }

    /** Returns a stanza as a connector must get it; see {@link ChangeTags}. */
    public Stanza tagged(Stanza stanza) {
        if (!(stanza instanceof Iq request && request.isRequest())) {
            return stanza;
        }
        return changesSettings(request) ? request.withId(idOf(request)) : ChangeTags.escape(request);
    }

    /** Returns the ID of the bridge's answer to a change. The handover's own requests are recognized by theirs. */
    private String idOf(Iq change) {
        return change.id().startsWith(CallReplay.ID_PREFIX) ? change.id() : ChangeTags.idOf(change);
    }

    /** Notes a stanza that an endpoint has accepted for its peer. */
    public void onDelivered(Stanza stanza, Endpoint recipient) {
        Jid to = stanza.to();
        Jid user = stanza.from();
        if (to == null || user == null || !isRecorded(recipient, to)) {
            return;
        }
        Jid call = to.bare();
        directSessions.onStanza(stanza, to, user, recipient.sessionId());
        if (stanza instanceof Iq iq) {
            // The sender's node has recorded the request already, unless it did not know the call.
            if (changesSettings(iq) && (records.isUpdating(call) || records.findWithoutSeats(call) != null)) {
                record(iq, call, user);
            }
        } else if (stanza instanceof Presence presence && presence.isAvailability()) {
            boolean isUpdating = records.isUpdating(call);
            Seat seat = records.findSeat(call, user);
            String at = instances.idAt(call, recipient.sessionId());
            if (presence.type() == Presence.Type.UNAVAILABLE) {
                if (seat != null || isUpdating) {
                    records.update(call, record -> record.onLeft(user, seat));
                }
            } else if (Muc.isJoin(presence)
                    && (seat == null ? admitsSeat(user) : isUpdating || !seat.isPresentAt(at))) {
                String password = Muc.passwordOf(presence);
                boolean isLocal = instances.bindingOf(user) != null;
                update(call, at, record -> {
                    restartIfNew(record, at);
                    record.onJoin(user, to, password, isLocal, at);
                });
            }
        }
    }

    /**
     * Records a Jingle session before its first request is routed, so that every node recognizes the answer. Returns null if there is
     * nothing to wait for.
     */
    public @Nullable CompletionStage<Void> recordInitiation(Stanza request, Jid address, Jid peer, String session) {
        CompletableFuture<?> committed = directSessions.onInitiation(request, address, peer, session);
        return committed == null ? null : committed.thenCompose(done -> instances.appliedAtBridge(address.domain()));
    }

    /** Records an accepted change of the settings before its sender learns of it. Returns null for any other stanza. */
    public @Nullable CompletionStage<?> recordResult(Stanza stanza, String session) {
        Jid call = stanza.from();
        Jid user = stanza.to();
        if (!(stanza instanceof Iq iq && iq.type() == Iq.Type.RESULT && call instanceof BareJid && user != null)) {
            return null;
        }
        CallRecord known = records.findWithoutSeats(call);
        return known != null && known.isPending(user, iq.id()) ? onResponse(iq.id(), true, call, user, session) : null;
    }

    /** Returns whether an instance's error may answer a join or the beginning of a Jingle session. */
    public boolean mayRefuseCall(Stanza error) {
        Jid call = Objects.requireNonNull(error.from()).bare();
        return error instanceof Presence
                || records.findDirectSessions(call, Objects.requireNonNull(error.to())).stream()
                        .anyMatch(each -> each.isJingle() && each.requestId().equals(error.id()));
    }

    /** Notes an error that has arrived at another node, behind this node's record of the join that it answers. */
    public void onForwarded(Stanza error, String session) {
        if (error instanceof Presence presence) {
            Jid from = Objects.requireNonNull(error.from());
            onPresence(presence, from, Objects.requireNonNull(error.to()), instances.idAt(from, session));
        }
    }

    /** Notes a stanza that the server has refused. The directed presence of a join would otherwise count as a participant. */
    public void onRefused(Stanza stanza) {
        Jid to = stanza.to();
        Jid user = stanza.from();
        if (to != null && user != null && AddressUse.of(stanza) == AddressUse.JOIN && admitsSeat(user)) {
            records.update(to.bare(), record -> {
                if (record.seat(user) == null) {
                    record.add(new Seat(user, to, instances.pools().now()));
                    record.onDeparture(user);
                }
            });
        }
    }

    /**
     * Records a request that may change a call's settings. The sender's node waits for the result before it sends the request, so that the
     * loss of the bridge's node cannot hide the change, and the node that gets the answer knows the request. The result is the error for a request that could not be recorded: the bridge may
     * accept senders whom the cluster does not know as moderators. Returns null if there is nothing to record.
     */
    public @Nullable CompletionStage<Optional<StanzaError>> recordRequest(Iq request, Jid sender) {
        Jid call = request.to();
        if (call == null || !changesSettings(request)) {
            return null;
        }
        CallRecord known = records.find(call);
        // The owner of a persistent room can change it from outside.
        if (known == null && !records.isUpdating(call) && !instances.pools().isPool(call.domain())) {
            return null;
        }
        boolean isFree = known != null && (known.isPrivileged(sender) || known.isPending(sender, idOf(request)));
        return isFree || admits(sender)
                ? record(request, call, sender)
                        .thenCompose(isRecorded ->
                                instances.appliedAtBridge(call.domain()).thenApply(applied -> isRecorded))
                        .thenApply(isRecorded -> isRecorded ? Optional.empty() : Optional.of(CALL_IS_FULL))
                : CompletableFuture.completedFuture(Optional.of(SENDER_IS_LIMITED));
    }

    private boolean changesSettings(Iq request) {
        return AddressUse.of(request) == AddressUse.ADMINISTRATION
                && request.to() instanceof BareJid call
                && instances.isEnabled(call.domain());
    }

    private CompletionStage<Boolean> record(Iq request, Jid call, Jid sender) {
        Element query = request.children().get(0);
        String id = idOf(request);
        // An update that the store discards marks the record as incomplete, so its request may proceed too.
        AtomicBoolean mayProceed = new AtomicBoolean(true);
        return records.update(call, record -> mayProceed.set(record.onRequest(sender, id, query)))
                .thenApply(committed -> mayProceed.get());
    }

    /**
     * Notes a stanza that a peer has sent. A connector resends it through another node unless its effect has been committed. Returns the
     * stanza as it is routed, or null if it answers a request of the handover.
     */
    public @Nullable Stanza onReceived(Stanza stanza, Endpoint sender) {
        Jid from = stanza.from();
        Jid user = stanza.to();
        if (from == null || user == null || !ConnectorSessions.isSession(sender.sessionId())) {
            return stanza;
        }
        Stanza untagged = ChangeTags.remove(stanza);
        if (!isRecorded(sender, from)) {
            return untagged;
        }
        CompletableFuture<?> committed = null;
        OwnerVisit visit = visitOf(from.bare(), user);
        boolean isRouted = visit == null;
        if (visit != null) {
            String at = BridgeInstances.idOf(sender.sessionId());
            committed = records.update(from.bare(), record -> EmptyRoomRestoration.onAnswer(record, visit, stanza, at));
        } else {
            switch (stanza) {
                case Presence presence -> {
                    String at = instances.idAt(from, sender.sessionId());
                    isRouted = !confirmsEarlierDeparture(presence, from, user, at);
                    committed = isRouted ? onPresence(presence, from, user, at) : null;
                }
                case Iq iq
                when !iq.isRequest() && from.resource() == null -> {
                    isRouted = !iq.id().startsWith(CallReplay.ID_PREFIX);
                    CallRecord asked = iq.id().startsWith(MemberCheck.ID) ? records.findWithoutSeats(from) : null;
                    boolean isAccepted = asked == null ? !iq.isError() : MemberCheck.isSuccess(iq, asked.settings());
                    committed = onResponse(iq.id(), isAccepted, from, user, sender.sessionId());
                }
                case Message message
                when from.resource() == null -> {
                    Element announcement = Muc.announcementOf(message);
                    String at = BridgeInstances.idOf(sender.sessionId());
                    committed = announcement == null
                            ? null
                            : records.update(from, record -> record.onAnnouncement(announcement, user, at));
                }
                case Iq _, Message _ -> {}
            }
        }
        deferAck(sender, committed);
        if (isRouted) {
            deferAck(sender, directSessions.onStanza(untagged, from, user, sender.sessionId()));
        }
        return isRouted ? untagged : null;
    }

    private static void deferAck(Endpoint sender, @Nullable CompletableFuture<?> committed) {
        if (committed != null && !committed.isDone()) {
            sender.deferOnlyAckUntil(committed);
        }
    }

    private @Nullable OwnerVisit visitOf(Jid call, Jid user) {
        CallRecord record = OwnerVisit.NAME.equals(user.resource()) ? records.findWithoutSeats(call) : null;
        return record != null && record.settings().mayVisit(user) ? OwnerVisit.of(record) : null;
    }

    /** The participant must not see this presence, because it would take it for the end of its current call. */
    private boolean confirmsEarlierDeparture(Presence presence, Jid from, Jid user, String at) {
        Seat seat = presence.type() == Presence.Type.UNAVAILABLE ? records.findSeat(from.bare(), user) : null;
        return seat != null
                && (seat.mustLeaveFirst(at)
                        || ((seat.isAwaitedBy(at) || seat.state == Seat.State.JOINING)
                                && hasReturnedToFormerOwner(from.bare())))
                && (seat.address.equals(from) || Muc.Status.of(presence).isSelfPresence());
    }

    /** Such an instance of a pool may still be answering the departures that have preceded the joins. */
    private boolean hasReturnedToFormerOwner(Jid call) {
        CallPlacement placement = instances.pools().placements().find(call);
        return placement != null
                && placement.formers().stream()
                        .map(each -> each.instance().name())
                        .anyMatch(placement.owner()::equals);
    }

    private @Nullable CompletableFuture<?> onPresence(Presence presence, Jid from, Jid user, String at) {
        Jid call = from.bare();
        boolean isUpdating = records.isUpdating(call);
        Seat seat = records.findSeat(call, user);
        if (presence.isError()) {
            return seat == null && !isUpdating ? null : update(call, at, record -> record.onError(user, at));
        }
        Muc.Status status = Muc.Status.of(presence);
        boolean mayBeSelfPresence = status.isSelfPresence()
                ? seat != null || admitsSeat(user)
                : (seat == null || seat.state == Seat.State.LEFT) ? isUpdating : seat.address.equals(from);
        if (!mayBeSelfPresence || !presence.isAvailability()) {
            return null;
        }
        boolean isAvailable = presence.type() == Presence.Type.AVAILABLE;
        boolean isLocal = instances.bindingOf(user) != null;
        return update(call, at, record -> {
            if (!record.isSelfPresence(from, user, status)) {
                return;
            }
            if (isAvailable) {
                restartIfNew(record, at);
                record.onConfirmed(user, from, status, isLocal, at);
            } else {
                record.onRemoved(user, status, at);
            }
        });
    }

    private @Nullable CompletableFuture<?> onResponse(
            String id, boolean isAccepted, Jid call, Jid user, String session) {
        if (id.startsWith(CallReplay.ID_PREFIX)) {
            String at = instances.idAt(call, session);
            return update(call, at, record -> {
                if (!record.isOpenAt(at) && !record.participants().isEmpty()) {
                    (isAccepted ? record.accepted : record.refused).add(id);
                }
            });
        }
        // The table is read last, so that a request cannot be missed while its commit completes.
        boolean isUpdating = records.isUpdating(call);
        CallRecord known = isUpdating ? null : records.findWithoutSeats(call);
        return isUpdating || (known != null && known.isPending(user, id))
                ? records.update(call, record -> record.onResponse(user, id, isAccepted, BridgeInstances.idOf(session)))
                : null;
    }

    /** Ignores a connector that has no lease. A former instance's late stanzas do not count once the call is open on its successor. */
    private CompletableFuture<?> update(Jid call, String at, Consumer<CallRecord> update) {
        if (!instances.known(call).contains(at) && !instances.isFirstOwner(call, at)) {
            return CompletableFuture.completedFuture(null);
        }
        return records.update(call, record -> {
            if (instances.isFirstOwner(call, at)
                    || instances.known(call).stream()
                            .takeWhile(each -> !each.equals(at) && !each.equals(BridgeInstances.NONE))
                            .noneMatch(record::isOpenAt)) {
                update.accept(record);
            }
        });
    }

    /** A pool's new call has no takeover, although the record of an earlier call at its address may remain. */
    private void restartIfNew(CallRecord record, String at) {
        if (!record.isOpenAt(at) && instances.isFirstOwner(record.call, at)) {
            record.restart(at);
        }
    }

    private boolean isRecorded(Endpoint bridge, Jid call) {
        return call.local() != null
                && ConnectorSessions.isSession(bridge.sessionId())
                && instances.isEnabled(call.domain());
    }

    private boolean admitsSeat(Jid user) {
        return records.size() < CallRecordStore.MAX_ROWS && admits(user);
    }

    private boolean admits(Jid user) {
        return additions.tryAcquire(
                instances.bindingOf(user) == null ? user.domain() : user.bare().toString());
    }
}
