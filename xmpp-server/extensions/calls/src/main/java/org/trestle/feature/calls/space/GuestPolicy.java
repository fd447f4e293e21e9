package org.trestle.feature.calls.space;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;

/**
 * The cluster's rules for joining calls in a browser. The field names are those of {@code /api/v1/webBridges}.
 *
 * @param url the address at which guests reach the join page, without a trailing slash; null for the default
 * @param idEntryMode {@code disabled} if guests may not type a call ID. {@code secure} and {@code legacy} both ask for
 *     the call ID and the passcode together
 * @param allowWeblinkAccess whether join links admit guests
 * @param showSignIn whether the join page shows a sign-in option
 * @param resolveCoSpaceCallIds whether a call ID that a guest types is looked up among this server's spaces;
 *     third-party call bridges are queried for the ID regardless of this setting
 */
public record GuestPolicy(
        @Nullable String url,
        String idEntryMode,
        boolean allowWeblinkAccess,
        boolean showSignIn,
        boolean resolveCoSpaceCallIds) {
    public static final String URL = "url";
    public static final String ID_ENTRY_MODE = "idEntryMode";
    public static final String ALLOW_WEBLINK_ACCESS = "allowWeblinkAccess";
    public static final String SHOW_SIGN_IN = "showSignIn";
    public static final String RESOLVE_CALL_IDS = "resolveCoSpaceCallIds";
    public static final GuestPolicy DEFAULT = new GuestPolicy(null, "secure", true, true, true);

    private static final int MAX_URL_CHARS = 300;

    /** Returns whether guests may type a call ID. */
    public boolean allowsIdEntry() {
        return !idEntryMode.equals("disabled");
    }

    /** Returns whether guests may join this server's spaces by call ID. */
    public boolean admitsByCallId() {
        return allowsIdEntry() && resolveCoSpaceCallIds;
    }

    /** Returns all fields by name. The URL is empty if it is not set. */
    public Map<String, String> values() {
        Map<String, String> values = new LinkedHashMap<>();
        values.put(URL, url == null ? "" : url);
        values.put(ID_ENTRY_MODE, idEntryMode);
        values.put(ALLOW_WEBLINK_ACCESS, String.valueOf(allowWeblinkAccess));
        values.put(SHOW_SIGN_IN, String.valueOf(showSignIn));
        values.put(RESOLVE_CALL_IDS, String.valueOf(resolveCoSpaceCallIds));
        return values;
    }

    /**
     * Parses fields by name. A missing or empty field has its default value, and an unknown field is ignored.
     *
     * @throws MeetingSpaceException if a value is invalid
     */
    public static GuestPolicy of(Map<String, String> values) {
        return new GuestPolicy(
                url(values.getOrDefault(URL, "").strip()),
                choice(values, ID_ENTRY_MODE, List.of("secure", "legacy", "disabled")),
                flag(values, ALLOW_WEBLINK_ACCESS),
                flag(values, SHOW_SIGN_IN),
                flag(values, RESOLVE_CALL_IDS));
    }

    private static boolean flag(Map<String, String> values, String field) {
        return Boolean.parseBoolean(choice(values, field, List.of("true", "false")));
    }

    /**
     * Returns the value of a field, which must be one of {@code choices}. A missing or empty field yields the first
     * choice.
     */
    private static String choice(Map<String, String> values, String field, List<String> choices) {
        String value = values.getOrDefault(field, "").strip().toLowerCase(Locale.ROOT);
        if (!value.isEmpty() && !choices.contains(value)) {
            throw invalid(field, "one of " + String.join(", ", choices));
        }
        return value.isEmpty() ? choices.get(0) : value;
    }

    private static @Nullable String url(String text) {
        if (text.isEmpty()) {
            return null;
        }
        String expected = "an HTTPS address without a path, such as https://join.example.com";
        URI uri;
        try {
            uri = new URI(text);
        } catch (URISyntaxException malformed) {
            throw invalid(URL, expected);
        }
        if (text.length() > MAX_URL_CHARS
                || !"https".equalsIgnoreCase(uri.getScheme())
                || uri.getHost() == null
                || uri.getPort() > 65_535
                || uri.getRawUserInfo() != null
                || uri.getRawQuery() != null
                || uri.getRawFragment() != null
                || !List.of("", "/", "/join", "/join/").contains(uri.getRawPath())) {
            throw invalid(URL, expected);
        }
        return "https://" + uri.getRawAuthority().toLowerCase(Locale.ROOT);
    }

    private static MeetingSpaceException invalid(String field, String expected) {
        return new MeetingSpaceException(
                ErrorCategory.INVALID, field, field + " must be " + expected + "; nothing was changed");
    }
}
