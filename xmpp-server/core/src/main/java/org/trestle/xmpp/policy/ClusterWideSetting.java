package org.trestle.xmpp.policy;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * A typed cluster-wide setting, stored as text in one replicated row. The settings of the core are declared here,
 * and a capability declares its own. Thread-safe.
 *
 * @param name the key of the row
 */
public record ClusterWideSetting<T>(String name, Function<String, @Nullable T> read, Function<T, String> write) {
    /** The name of the replicated table that stores the settings, one per row. */
    public static final String TABLE = "settings";

    /** The primary domain. Call bridges connect as its subdomains. */
    public static final ClusterWideSetting<String> DOMAIN = text("domain");

    /** The maximum number of concurrent sessions per account. */
    public static final ClusterWideSetting<Integer> MAX_SESSIONS =
            new ClusterWideSetting<>("max_sessions", Integer::valueOf, limit -> Integer.toString(limit));

    /** The number of occupants that a room may have. */
    public static final ClusterWideSetting<Integer> ROOM_OCCUPANTS =
            new ClusterWideSetting<>("room.max_occupants", Integer::valueOf, limit -> Integer.toString(limit));

    /** The number of persistent rooms that an account may have. */
    public static final ClusterWideSetting<Integer> PERSISTENT_ROOMS =
            new ClusterWideSetting<>("room.max_persistent", Integer::valueOf, limit -> Integer.toString(limit));

    /** The policy for a client that binds a resource which is in use. */
    public static final ClusterWideSetting<ConflictPolicy> RESOURCE_CONFLICT =
            new ClusterWideSetting<>("resource_conflict", ConflictPolicy::of, ConflictPolicy::settingValue);

    /** The message of the day, which each session receives when it first becomes available. */
    public static final ClusterWideSetting<String> MOTD = text("motd");

    /** The message that an account receives at its first login. */
    public static final ClusterWideSetting<String> WELCOME = text("welcome");

    /** Whether message archives (XEP-0313) are turned off. They are on if the row is absent. */
    public static final ClusterWideSetting<Boolean> ARCHIVES_OFF = flag("archives_off");

    /**
     * Whether the lists of {@code /api/v1} have the page sizes of Cisco Meeting Server. It is set with the first domain, so a
     * cluster from an earlier release keeps its page size.
     */
    public static final ClusterWideSetting<Boolean> CISCO_PAGE_SIZES = flag("api.cisco_page_sizes");

    /** Whether this domain allows anonymous logins (XEP-0175). They are disabled if the row is absent. */
    public static ClusterWideSetting<Boolean> anonymous(String domain) {
        return flag("anonymous." + domain);
    }

    /** Returns a setting that is on while its row exists. Set it to null to turn it off. */
    public static ClusterWideSetting<Boolean> flag(String name) {
        return new ClusterWideSetting<>(name, any -> true, on -> "on");
    }

    private static ClusterWideSetting<String> text(String name) {
        return new ClusterWideSetting<>(name, Function.identity(), Function.identity());
    }

    /** Returns the value, or null if it is not set. */
    public @Nullable T get(Tables tables) {
        Row row = tables.get(TABLE, name);
        return row == null ? null : read.apply(new String(row.value(), StandardCharsets.UTF_8));
    }

    /** Returns whether the setting has a value, without decoding it. */
    public boolean isSet(Tables tables) {
        return tables.get(TABLE, name) != null;
    }

    /** Adds the update of this setting to a change. A null value unsets it. */
    public Change.Builder put(Change.Builder change, @Nullable T value) {
        return value == null
                ? change.delete(TABLE, name)
                : change.put(TABLE, name, write.apply(value).getBytes(StandardCharsets.UTF_8));
    }

    /** Commits a value for all nodes. A null value unsets the setting. */
    public CompletionStage<Tables.Outcome> set(Tables tables, @Nullable T value) {
        return tables.commit(put(Change.of(), value).build());
    }
}
