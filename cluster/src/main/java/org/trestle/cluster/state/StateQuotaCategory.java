package org.trestle.cluster.state;

import org.trestle.base.budget.LimitedResource;
import org.trestle.cluster.api.LatestStoreWritePosition;
import org.trestle.cluster.api.StateBudgets;

/**
 * A kind of content in the replicated state, with its quota (share) of the state's memory limit. As the state fills up,
 * the kinds that clients write are refused first, so that room remains for operators' changes. The quotas determine
 * which commands the state machine accepts, so changing them requires a new feature level.
 */
enum StateQuotaCategory {
    MESSAGES(
            StateBudgets.STATE_MESSAGES,
            "offline messages",
            50,
            75,
            0,
            "they are deleted when their recipients log in"),
    BELONGINGS(
            StateBudgets.STATE_ACCOUNT_DATA,
            "rosters, block lists and other account data",
            50,
            80,
            0,
            "\"xmpp user del\" removes a user and all their data"),
    SESSIONS(
            StateBudgets.STATE_SESSIONS,
            "sessions of users and components",
            50,
            90,
            0,
            "space is freed when sessions end"),
    ACCOUNTS(StateBudgets.STATE_ACCOUNTS, "accounts", 90, 90, 0, "\"xmpp user del\" removes one"),
    SETTINGS(StateBudgets.STATE_SETTINGS, "settings, secrets and members", 10, 0, 10, "remove what is not needed"),
    /**
     * The quota for rooms. It exists from feature level 5 on; at lower levels, rooms are charged to {@link #SETTINGS}.
     */
    ROOMS(StateBudgets.STATE_ROOMS, "rooms", 20, 85, 5, "\"xmpp room list\" shows the largest");

    private static final String OF_ACCOUNT = "of-account.";
    private static final String OF_ROOM = "of-room.";
    private static final String OFFLINE = OF_ACCOUNT + "offline";
    private static final String OFFLINE_CLAIMS = OF_ACCOUNT + "offline-taker";
    private static final String ARCHIVE_SENDERS = "archive-senders";
    private static final String ACCOUNT_STATUS = OF_ACCOUNT + "standing";
    private static final String SECOND_CREDENTIALS = OF_ACCOUNT + "other-form";

    /**
     * This table is always admitted from feature level 6 on, so that a stolen device cannot prevent its logout by filling
     * the account's quota. It has at most one small row per account.
     */
    static final String REVOCATIONS = OF_ACCOUNT + "revocations";

    /**
     * From feature level 14 on, these rows do not count against the quota of their account. They have a limit of their own, and
     * must neither crowd out the account's roster nor be added up for each of its offline messages.
     */
    static final String UPLOADS = OF_ACCOUNT + "uploads";

    @SuppressWarnings("ImmutableEnumChecker") // LimitedResource is immutable.
    final LimitedResource resource;

    final String label;
    /** The maximum percentage of the state's memory limit that this kind of content may use. */
    final int maxPercent;
    /**
     * Once this kind of content exceeds its {@link #guaranteedPercent}, it may grow only while the whole replicated
     * state uses less than this percentage of the state's memory limit.
     */
    final int totalPercent;
    /**
     * The percentage of the state's memory limit that this kind of content may always use, however large the other
     * kinds are.
     */
    final int guaranteedPercent;

    final String remedy;

    StateQuotaCategory(
            LimitedResource resource,
            String label,
            int maxPercent,
            int totalPercent,
            int guaranteedPercent,
            String remedy) {
        this.resource = resource;
        this.label = label;
        this.maxPercent = maxPercent;
        this.totalPercent = totalPercent;
        this.guaranteedPercent = guaranteedPercent;
        this.remedy = remedy;
    }

    /**
     * Returns the kind of content in a table from feature level 5 on. Tables that clients can fill are never classified
     * as {@link #SETTINGS}.
     */
    static StateQuotaCategory of(String table) {
        return switch (table) {
            case "rooms",
                    "room-occupants",
                    "room-events",
                    "bridge-calls",
                    "bridge-placements",
                    "bridge-call-ids",
                    "bridge-homes" -> ROOMS;
            case OFFLINE_CLAIMS -> MESSAGES;
            case "pubsub-nodes" -> BELONGINGS;
            case ARCHIVE_SENDERS, "connector-leases", "bridge-health" -> SESSIONS;
            case ACCOUNT_STATUS, SECOND_CREDENTIALS, ".deleted-names" -> ACCOUNTS;
            default -> table.startsWith(OF_ROOM) ? ROOMS : belowLevel5(table);
        };
    }

    /** Returns the kind of content to which a table is charged while the cluster's feature level is below 5. */
    static StateQuotaCategory belowLevel5(String table) {
        return switch (table) {
            case OFFLINE -> MESSAGES;
            case OFFLINE_CLAIMS, ACCOUNT_STATUS -> SETTINGS;
            // Staged changes are charged to accounts, because they consist almost entirely of account rows.
            case "users", StagedTableChangeApplier.TABLE -> ACCOUNTS;
            default -> table.startsWith(OF_ACCOUNT) ? BELONGINGS : SETTINGS;
        };
    }

    /**
     * Returns whether a table may be written even when the replicated state is full (from feature level 5 on). Its size
     * is still counted. The exempt tables are needed to deliver messages, to change a password, and to disable or
     * delete an account. They stay small: each has at most one small row per account or session, or, for
     * {@link LatestStoreWritePosition#TABLE}, a fixed maximum number of rows.
     */
    static boolean isAlwaysAdmitted(String table) {
        return switch (table) {
            case OFFLINE_CLAIMS,
                    ARCHIVE_SENDERS,
                    ACCOUNT_STATUS,
                    SECOND_CREDENTIALS,
                    ".deleted-names",
                    LatestStoreWritePosition.TABLE -> true;
            default -> false;
        };
    }

    /**
     * Returns whether rows of this kind of content also count against the quota of the owning account, whose name
     * begins the row's key.
     */
    boolean isPerAccount() {
        return this == MESSAGES || this == BELONGINGS;
    }

    /**
     * Returns whether the memory of rooms is included when the total size of the state is checked against this
     * category's {@link #totalPercent}. It is excluded for the categories that logins and operators' commands write, so
     * that full rooms cannot make those operations fail.
     */
    boolean yieldsToRooms() {
        return this == MESSAGES || this == ROOMS;
    }
}
