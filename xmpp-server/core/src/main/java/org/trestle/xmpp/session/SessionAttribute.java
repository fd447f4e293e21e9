package org.trestle.xmpp.session;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A typed slot for a feature's state in a client session; see {@link UserSession#get} and {@link UserSession#set}. The
 * value is replicated to the standby and moves with the session. A node that does not know an attribute passes it on unchanged,
 * so a new attribute needs no feature level.
 *
 * <p>The whole state of a session is sent again whenever a value changes, so values must be small and change rarely. A feature
 * that stores a value from a client must limit its size.
 */
public final class SessionAttribute<T> {
    /**
     * The roster version that the client has, or -1 if it has not requested its roster. It is declared here because the replica
     * format has a dedicated field for it.
     */
    public static final SessionAttribute<Long> ROSTER_VERSION =
            of("roster-version", -1L, Long::valueOf, String::valueOf);

    /**
     * Whether the message of the day was sent to the session. It is declared here because the replica format has a
     * dedicated field for it.
     */
    public static final SessionAttribute<Boolean> MOTD_SENT = flag("motd-sent");

    /** Separates the name from the value in an encoded entry. The entry of a flag is its name alone. */
    static final char SEPARATOR = '=';

    private final String name;
    private final T defaultValue;
    private final Function<String, T> fromEntry;
    private final Function<T, String> toEntry;

    private SessionAttribute(String name, T defaultValue, Function<String, T> fromEntry, Function<T, String> toEntry) {
        if (name.isEmpty() || name.indexOf(SEPARATOR) >= 0) {
            throw new IllegalArgumentException(
                    "the name of a session attribute must not be empty or contain " + SEPARATOR);
        }
        this.name = name;
        this.defaultValue = defaultValue;
        this.fromEntry = fromEntry;
        this.toEntry = toEntry;
    }

    /** Declares an attribute that is false by default. Features use their namespace as the name. */
    public static SessionAttribute<Boolean> flag(String name) {
        return new SessionAttribute<>(name, false, entry -> true, set -> name);
    }

    /**
     * Declares an attribute that is replicated as text. {@code parse} must also accept the text that older and newer
     * releases write.
     */
    public static <T> SessionAttribute<T> of(
            String name, T defaultValue, Function<String, T> parse, Function<T, String> format) {
        return new SessionAttribute<>(
                name,
                defaultValue,
                entry -> parse.apply(entry.substring(name.length() + 1)),
                value -> name + SEPARATOR + format.apply(value));
    }

    String name() {
        return name;
    }

    T decode(@Nullable String entry) {
        return entry == null ? defaultValue : fromEntry.apply(entry);
    }

    /** Encodes a value. Returns null for the default value, which is not stored. */
    @Nullable
    String encode(T value) {
        return value.equals(defaultValue) ? null : toEntry.apply(value);
    }
}
