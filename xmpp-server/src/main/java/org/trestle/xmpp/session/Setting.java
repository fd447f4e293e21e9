package org.trestle.xmpp.session;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * What operators set for all nodes at once, one row each: here is every one, with its name and its type. A row's value is
 * text. Any thread.
 *
 * @param name the key of its row
 */
public record Setting<T>(String name, Function<String, @Nullable T> read, Function<T, String> write) {
    /** The replicated table. */
    public static final String TABLE = "settings";

    /** The primary domain, which call bridges live under. */
    public static final Setting<String> DOMAIN = text("domain");

    /** The most sessions of one user at once. */
    public static final Setting<Integer> MAX_SESSIONS =
            new Setting<>("max_sessions", Integer::valueOf, most -> Integer.toString(most));

    /** The number of occupants that a room may have. */
    public static final Setting<Integer> ROOM_OCCUPANTS =
            new Setting<>("room.max_occupants", Integer::valueOf, most -> Integer.toString(most));

    /** The number of persistent rooms that an account may have. */
    public static final Setting<Integer> PERSISTENT_ROOMS =
            new Setting<>("room.max_persistent", Integer::valueOf, most -> Integer.toString(most));

    /** What becomes of a login whose resource is taken. */
    public static final Setting<ConflictPolicy> RESOURCE_CONFLICT =
            new Setting<>("resource_conflict", ConflictPolicy::of, ConflictPolicy::word);

    /** The message of the day, which sessions get when they begin. */
    public static final Setting<String> MOTD = text("motd");

    /** What an account gets at its first login. */
    public static final Setting<String> WELCOME = text("welcome");

    /** Whether people make accounts themselves (XEP-0077); no row means that they do not. */
    public static final Setting<Boolean> REGISTRATION = new Setting<>("registration", any -> true, open -> "on");

    /** The addresses for a role (XEP-0157), none of which has a space in it. */
    public static Setting<List<String>> contact(String role) {
        return new Setting<>("contact." + role, text -> List.of(text.split(" ")), all -> String.join(" ", all));
    }

    /** Whether people log in to this domain without an account (XEP-0175); no row means that they do not. */
    public static Setting<Boolean> anonymous(String domain) {
        return new Setting<>("anonymous." + domain, any -> true, open -> "on");
    }

    private static Setting<String> text(String name) {
        return new Setting<>(name, Function.identity(), Function.identity());
    }

    /** What is set; null when nothing is. */
    public @Nullable T get(Tables tables) {
        Row row = tables.get(TABLE, name);
        return row == null ? null : read.apply(new String(row.value(), StandardCharsets.UTF_8));
    }

    /** Adds to a change that this is set; null takes it back. */
    public Change.Builder put(Change.Builder change, @Nullable T value) {
        return value == null
                ? change.delete(TABLE, name)
                : change.put(TABLE, name, write.apply(value).getBytes(StandardCharsets.UTF_8));
    }

    /** Sets it for all nodes; null takes it back. */
    public CompletionStage<Tables.Outcome> set(Tables tables, @Nullable T value) {
        return tables.commit(put(Change.of(), value).build());
    }
}
