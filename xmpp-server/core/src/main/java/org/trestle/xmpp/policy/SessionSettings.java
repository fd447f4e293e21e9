package org.trestle.xmpp.policy;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;

/**
 * The effective cluster-wide session settings: the operator's value if there is one, or else the default. Thread-safe.
 */
public final class SessionSettings {
    private final Tables tables;
    private final SessionLimits limits;

    public SessionSettings(Tables tables, SessionLimits limits) {
        this.tables = tables;
        this.limits = limits;
    }

    public int maxSessions() {
        Integer set = ClusterWideSetting.MAX_SESSIONS.get(tables);
        return set == null ? limits.maxSessions() : set;
    }

    @Nullable
    public String messageOfTheDay() {
        return ClusterWideSetting.MOTD.get(tables);
    }

    public ConflictPolicy conflictPolicy() {
        ConflictPolicy set = ClusterWideSetting.RESOURCE_CONFLICT.get(tables);
        return set == null ? ConflictPolicy.REPLACE : set;
    }
}
