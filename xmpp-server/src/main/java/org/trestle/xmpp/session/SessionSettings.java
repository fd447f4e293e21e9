package org.trestle.xmpp.session;

import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Tables;
import org.trestle.xmpp.policy.ConflictPolicy;
import org.trestle.xmpp.policy.SessionLimits;
import org.trestle.xmpp.policy.Setting;

/**
 * The effective cluster-wide session settings: the operator's value if there is one, or else the default. Thread-safe.
 */
final class SessionSettings {
    private final Tables tables;
    private final SessionLimits limits;

    SessionSettings(Tables tables, SessionLimits limits) {
        this.tables = tables;
        this.limits = limits;
    }

    int maxSessions() {
        Integer set = Setting.MAX_SESSIONS.get(tables);
        return set == null ? limits.maxSessions() : set;
    }

    @Nullable
    String messageOfTheDay() {
        return Setting.MOTD.get(tables);
    }

    ConflictPolicy conflictPolicy() {
        ConflictPolicy set = Setting.RESOURCE_CONFLICT.get(tables);
        return set == null ? ConflictPolicy.REPLACE : set;
    }
}
