package org.trestle.xmpp.handover;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.Pools;

/**
 * What the cluster has seen of one call: its participants, their order and roles, and its settings. It is a mutable copy of the call's
 * rows, and {@link CallRecordStore} commits its changes.
 */
final class CallRecord {
    /** Moderators come first, and otherwise the order is that of the confirmed joins. */
    private static final Comparator<Seat> REPLAY_ORDER = Comparator.<Seat>comparingInt(
                    seat -> -Muc.rank(seat.affiliation))
            .thenComparing(seat -> !seat.isModerator())
            .thenComparingLong(seat -> seat.order);

    private static final int MAX_PENDING_CHARS = 4 * CallSettings.MAX_CHARS;
    private static final int MAX_PASSWORD_CHARS = 256;
    private static final int MAX_VISIT_ANSWERS = 4096;
    private static final int MAX_STEP_CHARS = 64;

    final Jid call;
    private final Instant now;
    private final Map<Jid, Seat> seats = new LinkedHashMap<>();

    /** The instance on which the call is complete. Any other gets no stanzas from users for this call. */
    private String instance = BridgeInstances.NONE;

    private CallSettings settings = new CallSettings();
    /** The unanswered requests that would change the settings, by their senders and IDs. */
    private final Map<String, String> pending = new LinkedHashMap<>();

    private Instant lastRequest = Instant.EPOCH;
    /** The IDs of the restoring requests that a successor has accepted, and of those that it has refused. */
    final Set<String> accepted = new TreeSet<>();

    final Set<String> refused = new TreeSet<>();

    /** The calls without a join, by their keys. Each has its own row. */
    final Map<String, DirectSession> directSessions = new LinkedHashMap<>();

    /** The instance on which an {@link EmptyRoomRestoration} runs or has failed, and whether it has accepted each step that it has answered. */
    private String visited = BridgeInstances.NONE;

    final Map<String, Boolean> visitAnswers = new LinkedHashMap<>();

    /** Whether the address has a home, so that the settings outlast the call. */
    private boolean hasHome;

    private UnaryOperator<String> nameOfInstance = id -> "";

    CallRecord(Jid call, Instant now) {
        this.call = call;
        this.now = now;
    }

    /** Prepares the record of a pool for an update. */
    void attachToHome(UnaryOperator<String> names) {
        hasHome = true;
        nameOfInstance = names;
        if (settings.keeperName.isEmpty()) {
            settings.keeperName = names.apply(settings.keeper);
        }
    }

    /** Returns whether the record must be stored. */
    boolean isNeeded() {
        return !seats.isEmpty()
                || !directSessions.isEmpty()
                || (hasHome && (settings.mayOutlastCall() || !pending.isEmpty()));
    }

    void forgetSettings() {
        settings = new CallSettings();
        pending.clear();
    }

    private void setKeeper(String at) {
        settings.keeper = CallPlacement.withoutRepetition(at);
        settings.keeperName = nameOfInstance.apply(at);
        settings.recreatedOn.remove(settings.keeperName);
        beginVisit(BridgeInstances.NONE);
    }

    /** Returns whether an instance is, or has succeeded under the same name, the one that has last had the whole room. */
    boolean isHome(String name) {
        return !name.isEmpty() && name.equals(settings.keeperName);
    }

    /** Returns whether no other instance can get the room, or the latest attempt to give it to one has not succeeded. */
    boolean isTiedToHome() {
        return settings.hasGaps || !visited.isEmpty();
    }

    /** Notes the home's answer to {@link OwnerVisit#query}. A visit can have created the room, so the answer then proves nothing. */
    void onRoomInfo(String at, Iq answer) {
        if (isHome(nameOfInstance.apply(at)) && !isVisiting(at)) {
            settings.outlastsCalls |= Muc.hasFeature(answer, "muc_persistent");
            settings.isTemporary = Muc.hasFeature(answer, "muc_temporary")
                    || (participants().isEmpty() && AddressUse.hasCondition(answer, Set.of("item-not-found", "gone")));
            settings.inquirer = settings.isPersistent() ? settings.inquirer : "";
        }
    }

    /** Only the instance that has the settings announces changes of them. Any other repeats what it is being given. */
    void onAnnouncement(Element announcement, Jid recipient, String at) {
        if (settings.keeper.equals(CallPlacement.withoutRepetition(at))) {
            settings.onAnnouncement(announcement, recipient);
        }
    }

    /** Notes that an instance has created the room for a restoration. */
    void onRecreated(String at) {
        if (settings.recreatedOn.size() < Pools.MAX_LEASES) {
            settings.recreatedOn.add(nameOfInstance.apply(at));
        } else {
            settings.hasGaps = true;
        }
    }

    void beginVisit(String at) {
        visited = at;
        visitAnswers.clear();
    }

    boolean isVisiting(String at) {
        return visited.equals(at);
    }

    void onVisitAnswered(String at, String step, boolean isAccepted) {
        if (isVisiting(at) && visitAnswers.size() < MAX_VISIT_ANSWERS && step.length() <= MAX_STEP_CHARS) {
            visitAnswers.put(step, isAccepted);
        }
    }

    /** Notes that an instance has accepted the settings of the empty room, or needs none because it is the home. */
    void endVisit(String at) {
        if (isVisiting(at) || isHome(nameOfInstance.apply(at))) {
            setKeeper(at);
        }
    }

    /** Notes a stanza that begins or continues a call without a join. A room's other exchanges, such as invitations, are no calls. */
    void onDirectSession(DirectSession session) {
        Seat seat = seats.get(session.peer());
        if (session.isJingle()
                ? seat == null || !seat.isPresent()
                : seats().stream().allMatch(each -> each.order == 0)) {
            instance = instance.isEmpty() ? session.instance() : instance;
            directSessions.merge(session.key(), session, (known, fresh) -> known.followedBy(fresh, now));
        }
    }

    Collection<Seat> seats() {
        return seats.values();
    }

    @Nullable
    Seat seat(Jid user) {
        return seats.get(user);
    }

    void add(Seat seat) {
        seats.put(seat.user, seat);
    }

    /** Returns the participants in the order in which their joins are repeated. */
    List<Seat> participants() {
        return seats().stream().filter(Seat::isPresent).sorted(REPLAY_ORDER).toList();
    }

    boolean hasBegun() {
        return seats().stream().anyMatch(Seat::isPresent)
                || directSessions.values().stream().anyMatch(DirectSession::isEstablished);
    }

    CallSettings settings() {
        return settings;
    }

    boolean isOpenAt(String successor) {
        return instance.equals(successor);
    }

    /** Lets users reach the call on a successor. */
    void open(String successor) {
        instance = successor;
        accepted.clear();
        refused.clear();
        if (seats().stream().anyMatch(Seat::isPresent)) {
            setKeeper(successor);
        } else if (!hasHome) {
            settings = new CallSettings();
        }
    }

    /** Begins a new call at this address, which has none of the earlier participants. */
    void restart(String owner) {
        seats.keySet().forEach(this::onDeparture);
        if (!hasHome) {
            pending.clear();
        }
        open(owner);
    }

    /** Returns whether a successor has decided about every participant. */
    boolean isCompleteAt(String successor) {
        return isOpenAt(successor) && seats().stream().noneMatch(seat -> seat.isAwaitedBy(successor));
    }

    private Seat seatOrNew(Jid user, Jid address, String at) {
        if (instance.isEmpty()) {
            instance = at;
        }
        Seat seat = seats.computeIfAbsent(user, first -> new Seat(user, address, now));
        seat.hasRejoined |= seat.state == Seat.State.LEFT && (seat.knownTo.size() > 1 || !seat.instance.equals(at));
        return seat;
    }

    /** Notes that an instance has received a join or an update. */
    void onJoin(Jid user, Jid address, String password, boolean isLocal, String at) {
        Seat seat = seatOrNew(user, address, at);
        if (seat.isAwaitedBy(at)) {
            seat.offeredTo = at;
        } else if (!seat.isPresent()) {
            // An update without a password may follow a join before its confirmation.
            if (seat.state != Seat.State.JOINING || !password.isEmpty()) {
                seat.password = password.length() > MAX_PASSWORD_CHARS ? "" : password;
            }
            seat.state = Seat.State.JOINING;
            seat.address = address;
            seat.instance = at;
            seat.isLocal = isLocal;
        } else if (seat.password.isEmpty() && !password.isEmpty() && password.length() <= MAX_PASSWORD_CHARS) {
            // Another node has recorded the confirmation first.
            seat.password = password;
            if (!settings.outlastsCalls && participants().size() == 1 && settings.isOwner(user)) {
                settings.joinPassword = password;
            }
        }
    }

    /** Notes that a user has left, or was removed. */
    void onDeparture(Jid user) {
        Seat seat = seats.get(user);
        if (seat != null) {
            seat.state = Seat.State.LEFT;
            seat.password = "";
        }
    }

    /**
     * Notes that an instance has received a user's departure. Another node may meanwhile have recorded the confirmation of that
     * user's next join, which stays in effect.
     *
     * @param known the user's seat when the departure was delivered
     */
    void onLeft(Jid user, @Nullable Seat known) {
        Seat seat = seats.get(user);
        if (seat == null || known == null || !known.isPresent() || !seat.isPresent() || seat.order == known.order) {
            onDeparture(user);
        }
    }

    /** Adds a participant whose join the cluster has not seen. It may be the moderator, so the others must not replace it. */
    void onUnrecorded(Jid user, Jid address, String at) {
        if (!seats.containsKey(user)) {
            Seat seat = seatOrNew(user, address, at);
            seat.state = Seat.State.PRESENT;
            seat.instance = at;
            seat.role = "moderator";
        }
    }

    /** Without the status 110, the requested address identifies a user's own presence, unless another user has that address. */
    boolean isSelfPresence(Jid from, Jid user, Muc.Status status) {
        Seat seat = seats.get(user);
        return status.isSelfPresence()
                || (seat != null
                        && seat.state != Seat.State.LEFT
                        && seat.address.equals(from)
                        && (seat.isPresent()
                                || seats().stream().noneMatch(each -> each.isPresent() && each.address.equals(from))));
    }

    /** Notes a participant's own available presence from an instance. */
    void onConfirmed(Jid user, Jid occupant, Muc.Status status, boolean isLocal, String at) {
        if (status.role().equals("none")) {
            return; // A user without a role is not in the room.
        }
        Seat seat = seatOrNew(user, occupant, at);
        if (!seat.isPresent()) {
            admit(seat, status, at);
            seat.isLocal = isLocal;
        } else if (seat.isAwaitedBy(at)) {
            takeBack(seat, status, at);
        } else if (isOpenAt(at)) {
            // Until the call is open, the roles are side effects of the handover.
            if (!status.role().equals(seat.grantedRole)) {
                seat.role = status.role();
            }
            if (!status.affiliation().equals(seat.grantedAffiliation)) {
                seat.affiliation = status.affiliation();
                settings.onAffiliation(user, status.affiliation());
            }
        }
        seat.address = occupant;
        seat.instance = at;
        seat.grantedRole = status.role();
        seat.grantedAffiliation = status.affiliation();
    }

    /** Notes what the confirmation of a new participant shows about the room. */
    private void updateSettings(Seat seat, Muc.Status status, String at) {
        boolean isFirst = seats().stream().noneMatch(Seat::isPresent);
        if (status.isNewRoom() || (isFirst && !(hasHome && settings.applyTo(seat, status)))) {
            settings = new CallSettings();
            settings.isCreationSeen = status.isNewRoom();
            settings.joinPassword = seat.password;
        } else if (isFirst) {
            settings.outlastsCalls |= settings.isCreationSeen;
        }
        if (isFirst || status.isNewRoom()) {
            setKeeper(at);
        }
        if (seat.hasKnownJoin() && !settings.joinPassword.equals(seat.password)) {
            settings.joinPassword = "";
        }
        settings.isUnlocked |= !status.isNewRoom();
        settings.onAffiliation(seat.user, status.affiliation());
        if (!status.affiliation().isEmpty()) {
            onJoinAnswered(seat.user, at);
        }
    }

    /** A room from before the pool may never show an owner. It is protected once its home has reported it as persistent. */
    private void onJoinAnswered(Jid user, String at) {
        if (participants().isEmpty() && !settings.isCreationSeen && !settings.isProtected()) {
            settings.inquirer = user.bare().toString();
            setKeeper(at);
        }
    }

    private void admit(Seat seat, Muc.Status status, String at) {
        // An instance without the settings gets no joins, so it has answered one from before its failure.
        if (!hasHome || !settings.isMissingAt(CallPlacement.withoutRepetition(at))) {
            updateSettings(seat, status, at);
        }
        if (!status.role().isEmpty()) {
            // A handover repeats an occupant's join, and the bridge then offers it new sessions.
            directSessions.values().removeIf(each -> each.peer().bare().equals(seat.user.bare()));
        }
        seat.order = seats().stream().mapToLong(each -> each.order).max().orElse(0) + 1;
        seat.state = Seat.State.PRESENT;
        seat.role = status.role();
        seat.affiliation = status.affiliation();
        seat.hasCreatedRoom = false;
        seat.refusedBy = BridgeInstances.NONE;
    }

    /** A bridge that lets the first participant moderate gives that role to the oldest one, if the moderators have left. */
    private void takeBack(Seat seat, Muc.Status status, String at) {
        boolean isPromoted = status.role().equals("moderator")
                && Muc.rank(status.affiliation()) == 0
                && seats().stream().noneMatch(each -> each.isPresent() && each.isModerator());
        if (isPromoted) {
            seat.role = status.role();
        }
        seat.hasCreatedRoom = status.isNewRoom();
        if (seat.hasCreatedRoom) {
            onRecreated(at);
        }
        seat.refusedBy = BridgeInstances.NONE;
        seat.setOutcome(isPromoted ? HandoverOutcome.PROMOTED : HandoverOutcome.TAKEN_BACK, at);
    }

    /** Notes a participant's own unavailable presence from an instance. */
    void onRemoved(Jid user, Muc.Status status, String at) {
        Seat seat = seats.get(user);
        if (seat == null) {
            return;
        }
        if (status.isNicknameChange()) {
            Jid renamed = status.nickname() == null ? null : Jid.parse(call + "/" + status.nickname());
            seat.address = renamed == null ? seat.address : renamed;
            return;
        }
        if (!status.affiliationOfRemoval().isEmpty()) {
            settings.onAffiliation(user, status.affiliationOfRemoval());
            seat.grantedRole = "none";
        }
        if (seat.isAwaitedBy(at) || (seat.isPresent() && !isOpenAt(at))) {
            seat.refusedBy = at;
        } else {
            onDeparture(user);
        }
    }

    /** Notes a presence error from an instance. For a participant that the instance has confirmed, it only refuses an update. */
    void onError(Jid user, String at) {
        Seat seat = seats.get(user);
        if (seat != null && seat.isAwaitedBy(at)) {
            seat.refusedBy = at;
        } else if (seat != null && !seat.isPresent()) {
            onDeparture(user);
            onJoinAnswered(user, at);
        }
    }

    boolean isPrivileged(Jid user) {
        Seat seat = seats.get(user);
        return settings.isPrivileged(user) || (seat != null && seat.isPresent() && seat.isModerator());
    }

    /**
     * Notes a request that will change the settings if the bridge accepts it. Other users cannot use up the room for a moderator's.
     * Returns false if the request must not reach the bridge, because the record would not show its effect.
     */
    boolean onRequest(Jid sender, String id, Element query) {
        String key = keyOf(sender, id);
        String text = query.toString();
        if (text.equals(pending.get(key)) || (seats.isEmpty() && !hasHome)) {
            return true;
        }
        if (seats.isEmpty()) {
            expireRequests(now.minus(CallRecordCleaner.READ_TIME)); // The cleaner does not read an idle room.
        }
        boolean isPrivileged = isPrivileged(sender);
        if (addPending(key, text, isPrivileged ? MAX_PENDING_CHARS : CallSettings.MAX_CHARS)) {
            return true;
        }
        // The sender's node may not have known the call yet if its creator is still joining, and has then refused
        // nothing.
        Seat seat = seats.get(sender);
        boolean mayBeCreator = seat != null
                && seat.state == Seat.State.JOINING
                && participants().isEmpty()
                && !settings.isProtected();
        return (isPrivileged || mayBeCreator) && addPending(key, substituteFor(query), 2 * MAX_PENDING_CHARS);
    }

    /** Returns a short request that leaves a gap in the settings if it is accepted, because it names no user. */
    private static String substituteFor(Element query) {
        return (Muc.destroys(query) ? Muc.DESTRUCTION : Muc.adminQuery("nick", "", "affiliation", "none")).toString();
    }

    /** Returns false if the request is too large, or if all unanswered ones would exceed the limit. */
    private boolean addPending(String key, String text, int maxTotalChars) {
        int added = key.length() + text.length();
        int total = added;
        for (Map.Entry<String, String> each : pending.entrySet()) {
            if (!each.getKey().equals(key)) {
                total += each.getKey().length() + each.getValue().length();
            }
        }
        if (added > CallSettings.MAX_CHARS || total > maxTotalChars) {
            return false;
        }
        pending.put(key, text);
        lastRequest = now;
        return true;
    }

    boolean isPending(Jid sender, String id) {
        return pending.containsKey(keyOf(sender, id));
    }

    void onResponse(Jid requester, String id, boolean isAccepted, String at) {
        String text = pending.remove(keyOf(requester, id));
        if (text == null || !isAccepted) {
            return;
        }
        Element query = Element.parse(text);
        if (Muc.destroys(query)) {
            settings = new CallSettings();
            return;
        }
        if (!settings.isProtected() && participants().isEmpty()) {
            setKeeper(at);
        }
        settings.accept(requester, query, this::userOf);
    }

    /** Returns the participant with a nickname, or else the latest one whom a change of its affiliation has removed. */
    private @Nullable Jid userOf(String nickname) {
        return seats().stream()
                .filter(each -> nickname.equals(each.address.resource()))
                .filter(each -> each.isPresent() || each.grantedRole.equals("none"))
                .max(Comparator.comparing(Seat::isPresent).thenComparingLong(each -> each.order))
                .map(each -> each.user)
                .orElse(null);
    }

    /** Forgets the unanswered requests unless one was sent after this time. */
    void expireRequests(Instant limit) {
        if (lastRequest.isBefore(limit)) {
            pending.clear();
        }
    }

    private static String keyOf(Jid sender, String id) {
        return sender + "\n" + id;
    }

    /** Writes everything except the seats and the direct sessions, which have rows of their own. */
    void write(DataOutputStream out) throws IOException {
        out.writeUTF(instance);
        settings.write(out);
        out.writeLong(lastRequest.toEpochMilli());
        out.writeInt(pending.size());
        for (Map.Entry<String, String> each : pending.entrySet()) {
            out.writeUTF(each.getKey());
            out.writeUTF(each.getValue());
        }
        VersionedEncoding.writeTexts(out, accepted);
        VersionedEncoding.writeTexts(out, refused);
        if (hasHome) {
            settings.writeLocation(out);
            out.writeUTF(visited);
            out.writeInt(visitAnswers.size());
            for (Map.Entry<String, Boolean> each : visitAnswers.entrySet()) {
                out.writeUTF(each.getKey());
                out.writeBoolean(each.getValue());
            }
            settings.writeHints(out);
        }
    }

    static CallRecord read(DataInputStream in, Jid call, Instant now) throws IOException {
        CallRecord record = new CallRecord(call, now);
        record.instance = in.readUTF();
        record.settings = CallSettings.read(in);
        record.lastRequest = Instant.ofEpochMilli(in.readLong());
        for (int left = in.readInt(); left > 0; left--) {
            record.pending.put(in.readUTF(), in.readUTF());
        }
        VersionedEncoding.readTexts(in, record.accepted);
        VersionedEncoding.readTexts(in, record.refused);
        record.settings.keeper = CallPlacement.withoutRepetition(record.instance);
        if (in.available() > 0) {
            record.settings.readLocation(in);
            record.visited = in.readUTF();
            for (int left = in.readInt(); left > 0; left--) {
                record.visitAnswers.put(in.readUTF(), in.readBoolean());
            }
        }
        if (in.available() > 0) {
            record.settings.readHints(in);
        }
        return record;
    }
}
