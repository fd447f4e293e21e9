package org.trestle.feature.muc.store;

import java.time.Duration;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.trestle.base.budget.LimitedRate;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.RateLimit;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.RowFilter;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.LiveRoom;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.feature.muc.model.OccupantSnapshot;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomRules;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.xmpp.policy.ClusterWideSetting;
import org.trestle.xmpp.policy.SessionLimits;

/**
 * Enforces the individual limits of rooms, such as the number of occupants, the rooms per session and the size of a
 * subject. {@link RoomQuota} limits the total memory. Thread-safe.
 */
public final class RoomLimits {
    public static final LimitedResource ROOMS_ANONYMOUS = LimitedResource.bytes(
                    "rooms-anonymous", "room state of anonymous users and guests", StateBudgets.STATE_ROOMS.remedy())
            .setBy(StateBudgets.SETTING);
    public static final LimitedResource ROOMS_MEETINGS = LimitedResource.bytes(
                    "rooms-meetings", "the rooms of Jitsi meetings", StateBudgets.STATE_ROOMS.remedy())
            .setBy(StateBudgets.SETTING);
    public static final LimitedResource ROOMS_ACCOUNTS = LimitedResource.bytes(
                    "rooms-accounts", "room state of accounts", StateBudgets.STATE_ROOMS.remedy())
            .setBy(StateBudgets.SETTING);
    public static final LimitedResource ROOMS_RESERVED = LimitedResource.bytes(
                    "rooms-reserved",
                    "room state of call bridges and Jitsi services",
                    StateBudgets.STATE_ROOMS.remedy())
            .setBy(StateBudgets.SETTING);
    public static final LimitedResource ROOM_REQUESTS = LimitedResource.bytes(
                    "room-requests",
                    "requests to rooms that await a commit",
                    "check the disks and the network of the nodes, or " + LimitedResource.MORE_HEAP)
            .withHeap(4, 3);
    public static final LimitedResource ROOM_ARCHIVE_QUERIES = LimitedResource.bytes(
                    "room-archive-queries",
                    "queries that await the archives of rooms",
                    "check the disks of the nodes, or " + LimitedResource.MORE_HEAP)
            .withHeap(1, 1);
    public static final LimitedResource ROOM_JOINS = LimitedResource.bytes(
                    "room-joins",
                    "requests to join rooms",
                    "keep rooms smaller or give the nodes more processors; refused clients retry")
            .withHeap(2, 2);
    public static final LimitedRate LARGE_ROOM_STANZA_BYTES = new LimitedRate(
            "large-room-stanza-bytes",
            new RateLimit(2L << 20, Duration.ofSeconds(16)),
            "Bytes above 8 KiB in the stanzas that a local principal sends to rooms. Each class of free identities may send four times as much.",
            "The node pauses reading from the session. If the pause would exceed 10 s, the stanza gets `resource-constraint`.");

    static final int PRESENCE_BYTES = 64 << 10;
    static final int HISTORY_BYTES = 1 << 20;

    private static final int DEFAULT_OCCUPANTS = 1_000;
    private static final int DEFAULT_PERSISTENT_ROOMS = 100;

    /** Owners and administrators may enter a full room, up to this many beyond the limit (XEP-0045 7.2.9). */
    private static final int EXTRA_ADMINISTRATORS = 10;

    private static final int ROOMS_PER_SESSION = 500;
    private static final int SUBJECT_BYTES = 16 << 10;

    // The following limits apply to anonymous users and guests.
    private static final int TEMPORARY_ROOMS_PER_SESSION = 50;
    private static final int TEMPORARY_SUBJECT_BYTES = 4 << 10;
    private static final int TEMPORARY_AFFILIATIONS = 100;

    private final Tables tables;
    private final RoomStore store;
    private final RoomQuota quota;
    private final Predicate<String> isAdmin;

    /** @param isAdmin tests whether a bare JID is an administrator of the server */
    public RoomLimits(Tables tables, RoomStore store, RoomQuota quota, Predicate<String> isAdmin) {
        this.isAdmin = isAdmin;
        this.tables = tables;
        this.store = store;
        this.quota = quota;
    }

    public static int maxOccupants(Tables tables) {
        return Objects.requireNonNullElse(ClusterWideSetting.ROOM_OCCUPANTS.get(tables), DEFAULT_OCCUPANTS);
    }

    public static int maxPersistentRooms(Tables tables) {
        return Objects.requireNonNullElse(ClusterWideSetting.PERSISTENT_ROOMS.get(tables), DEFAULT_PERSISTENT_ROOMS);
    }

    /** Returns whether a JID belongs to an anonymous user or a guest. */
    public boolean isTemporary(Jid user) {
        return quota.isTemporary(user);
    }

    /** Refuses a user who may not create a room, and otherwise returns the settings that the room starts with. */
    public RoomCreationSettings.Defaults admitCreation(LiveRoom live, Jid user) throws RoomException {
        if (store.hasRules(live.address().domain()) || quota.isReserved(live, user)) {
            return RoomCreationSettings.Defaults.BUILT_IN;
        }
        switch (RoomCreationSettings.creators(tables)) {
            case EVERYONE -> {}
            case ACCOUNTS -> requireAccount(user, "create rooms here");
            case ADMINS ->
                RoomException.when(
                        !isAdmin.test(user.bare().toString()),
                        Condition.NOT_ALLOWED,
                        "only administrators may create rooms here");
        }
        RoomCreationSettings.Defaults defaults = RoomCreationSettings.defaults(tables);
        if (defaults.persistent() && !isTemporary(user)) {
            checkPersistentRooms(live, user);
        }
        return defaults;
    }

    /** Refuses a session that is in too many rooms, or whose user has created too many. */
    public void checkRooms(LiveRoom live, Jid user, String session, boolean creates) throws RoomException {
        if (quota.isReserved(live, user)) {
            return;
        }
        int max = isTemporary(user) ? TEMPORARY_ROOMS_PER_SESSION : ROOMS_PER_SESSION;
        quota.refuseIf(
                store.roomsOf(session).size() >= max,
                live,
                user,
                "this session is already in " + max + " rooms; leave one first");
        quota.refuseIf(
                creates && hasCreated(max, live, user, usage -> usage.rooms() - usage.persistentRooms()),
                live,
                user,
                "you have already created " + max + " temporary rooms; destroy one first");
    }

    /**
     * Refuses a new occupant if the room has reached the server-wide occupant limit. Each session counts as one occupant. A
     * component can always enter with one address, and its further addresses are treated like users.
     */
    public void checkOccupants(LiveRoom live, Room room, Jid user, String session) throws RoomException {
        if (quota.isReserved(live, user)
                && live.occupantsOfPeer(Occupant.peerSessionOf(session))
                        .findAny()
                        .isEmpty()) {
            return;
        }
        long max = maxOccupants(tables);
        RoomRules rules = store.rules(live);
        boolean temporary = isTemporary(user);
        if (!rules.areMeetings() && !temporary && room.affiliation(user).atLeast(Affiliation.ADMIN)) {
            max += EXTRA_ADMINISTRATORS;
        } else if (temporary && !quota.isChargedToAnonymous(live)) {
            max -= max / 10; // Anonymous users and guests may fill only 90% of a room that an account created.
        }
        OccupantSnapshot occupants = live.snapshot();
        long present = rules.areMeetings()
                ? occupants.all().stream()
                        .filter(each -> !rules.isServiceAccount(each.jid()))
                        .count()
                : occupants.all().size();
        RoomException.when(present >= max, Condition.SERVICE_UNAVAILABLE, "this room is full");
        occupants.requireGrowthOfAtMost(max - present - 1);
    }

    /** Refuses an account that has reached its limit of persistent rooms. */
    public void checkPersistentRooms(LiveRoom live, Jid user) throws RoomException {
        int max = maxPersistentRooms(tables);
        quota.refuseIf(
                !quota.isReserved(live, user)
                        && hasCreated(max, live, user, RoomMemoryAccounting.Usage::persistentRooms),
                live,
                user,
                "an account may have " + max + " persistent rooms; destroy one first");
    }

    /** Returns whether a user has {@code max} rooms of a kind. Near that limit, the decision depends on which rooms the user has created. */
    private boolean hasCreated(int max, LiveRoom live, Jid user, ToIntFunction<RoomMemoryAccounting.Usage> rooms) {
        if (max - rooms.applyAsInt(quota.usage(live, user)) <= SessionLimits.DEFAULT.maxSessions()) {
            // Each session has one change in flight, so the scan is not needed while there is room for all of them.
            String table = RoomMemoryQuotaCalculator.CREATORS;
            ReadSet.require(Precondition.Range.of(
                    table,
                    "",
                    new RowFilter.FieldPrefix(0, user.bare().toString()),
                    ReadSet.untracked(() -> tables.rows(table))));
        }
        return rooms.applyAsInt(quota.usage(live, user)) >= max;
    }

    /** Returns the configuration that new rooms start with. */
    public RoomCreationSettings.Defaults creationDefaults() {
        return RoomCreationSettings.defaults(tables);
    }

    public void checkSubject(LiveRoom live, Jid user, byte[] content) throws RoomException {
        int max = isTemporary(user) ? TEMPORARY_SUBJECT_BYTES : SUBJECT_BYTES;
        quota.refuseIf(content.length > max, live, user, "the subject may have at most " + max + " bytes");
    }

    /** Keeps anonymous users and guests from filling the affiliation list of a room, even if they administer it. */
    public void checkAffiliations(LiveRoom live, Jid user, Room before, Room after) throws RoomException {
        int count = after.affiliations().size();
        quota.refuseIf(
                count > TEMPORARY_AFFILIATIONS
                        && count > before.affiliations().size()
                        && !store.rules(live).areMeetings()
                        && isTemporary(user),
                live,
                user,
                "without a permanent account you cannot add to a list of " + TEMPORARY_AFFILIATIONS + " affiliations");
    }

    /** Refuses anonymous users and guests, who may store nothing that could outlive their session. */
    public void requireAccount(Jid user, String action) throws RoomException {
        RoomException.when(
                isTemporary(user), Condition.NOT_ALLOWED, "only users with a permanent account may " + action);
    }

    boolean keepsHistory(LiveRoom live, Occupant sender, int bytes) {
        return quota.keepsHistory(live, sender, bytes);
    }

    boolean isHistoryFull(LiveRoom live) {
        return quota.historyBytes(live) > HISTORY_BYTES;
    }

    public static void affiliations(int count) throws RoomException {
        RoomException.when(
                count > Room.MAX_AFFILIATIONS,
                Condition.RESOURCE_CONSTRAINT,
                "a room may have at most " + Room.MAX_AFFILIATIONS + " affiliations");
    }

    public static void presence(byte[] content) throws RoomException {
        RoomException.when(
                content.length > PRESENCE_BYTES,
                Condition.POLICY_VIOLATION,
                "a presence in a room may have at most " + PRESENCE_BYTES + " bytes");
    }
}
