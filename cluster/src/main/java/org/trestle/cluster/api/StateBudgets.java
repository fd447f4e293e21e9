package org.trestle.cluster.api;

import org.trestle.base.budget.HeapPlan;
import org.trestle.base.budget.LimitedResource;

/** The budgets of the replicated state. The state machine enforces them. */
public final class StateBudgets {
    /** All members must accept the same commands, so no node has an option for a part of the replicated state. */
    public static final String SETTING = "the heap of the smallest node";

    private static final String FEWER_ACCOUNTS = "delete unused accounts, or " + LimitedResource.MORE_HEAP;

    public static final LimitedResource STATE = LimitedResource.bytes(
                    "state", "the replicated state", "remove data that is not needed, or " + LimitedResource.MORE_HEAP)
            .withHeap(HeapPlan::stateBytes)
            .setBy(SETTING);
    public static final LimitedResource STATE_MESSAGES = LimitedResource.bytes(
                    "state-messages",
                    "offline messages",
                    "wait for the recipients to log in, delete them, or " + LimitedResource.MORE_HEAP)
            .setBy(SETTING);
    public static final LimitedResource STATE_ACCOUNT_DATA = LimitedResource.bytes(
                    "state-account-data", "rosters and block lists", FEWER_ACCOUNTS)
            .setBy(SETTING);
    public static final LimitedResource STATE_SESSIONS = LimitedResource.bytes(
                    "state-sessions", "the session directory", LimitedResource.MORE_HEAP)
            .setBy(SETTING);
    public static final LimitedResource STATE_ACCOUNTS = LimitedResource.bytes(
                    "state-accounts", "accounts and guests", FEWER_ACCOUNTS)
            .setBy(SETTING);
    public static final LimitedResource STATE_SETTINGS = LimitedResource.bytes(
                    "state-settings",
                    "settings and secrets",
                    "remove settings that are not needed, or " + LimitedResource.MORE_HEAP)
            .setBy(SETTING);
    public static final LimitedResource STATE_ROOMS = LimitedResource.bytes(
                    "state-rooms",
                    "rooms",
                    "find the largest rooms with \"xmpp room list\" and destroy those that are not needed, or "
                            + LimitedResource.MORE_HEAP)
            .setBy(SETTING);

    private StateBudgets() {}
}
