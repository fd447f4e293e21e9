package org.trestle.xmpp.stream;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The query parameters that conferencing web clients add to their URL. They are untrusted and grant no permissions. A
 * missing parameter is empty.
 *
 * @param room the name of the meeting that the client is about to join
 * @param prefix the tenant of the meeting, if several share a server
 * @param token the login token; a session keeps it only if it was verified
 * @param previous the ID of the session that the client wants to resume
 */
public record ConferenceUrlParameters(String room, String prefix, String token, String previous) {
    /** The value for a client that does not use HTTP. */
    public static final ConferenceUrlParameters NONE = new ConferenceUrlParameters("", "", "", "");

    /**
     * Reads the known parameters of a URL.
     *
     * @param parameters returns the value of a parameter, or null
     */
    public static ConferenceUrlParameters of(Function<String, @Nullable String> parameters) {
        return new ConferenceUrlParameters(
                text(parameters.apply("room")),
                text(parameters.apply("prefix")),
                text(parameters.apply("token")),
                text(parameters.apply("previd")));
    }

    ConferenceUrlParameters withoutToken() {
        return token.isEmpty() ? this : new ConferenceUrlParameters(room, prefix, "", previous);
    }

    private static String text(@Nullable String value) {
        return value == null ? "" : value;
    }

    /** Omits the token and the resumption ID, which are secret. */
    @Override
    public String toString() {
        return "room=" + room + " prefix=" + prefix;
    }
}
