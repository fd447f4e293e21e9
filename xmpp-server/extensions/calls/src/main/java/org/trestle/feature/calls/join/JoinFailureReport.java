package org.trestle.feature.calls.join;

import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * A browser's report of why an admitted guest failed to join the call.
 *
 * @param description the description for the log
 */
record JoinFailureReport(ErrorReferenceNumber number, String description) {
    /** The path to which the page posts the report. */
    static final String PATH = "/api/join/trouble";

    private static final Pattern CODE = Pattern.compile("[0-9]{1,4}");
    private static final Map<String, String> CAUSES = Map.of(
            "network",
            "the guest's browser could not reach any relay over UDP, TCP or TLS; a firewall "
                    + "blocks them, or no relay is running (\"turn status\")",
            "relay",
            "the relays refused the guest's credentials (\"turn status\" shows the refusals and "
                    + "their causes); code",
            "login",
            "the guest's browser could not log in at /xmpp-websocket; a reverse proxy, if there "
                    + "is one, must forward WebSocket connections",
            "bridge",
            "the call bridge admitted the guest but then did not let the guest join",
            "media",
            "two participants could not reach each other although the relays respond; the relay "
                    + "port range may be blocked between nodes");

    /** @throws IllegalArgumentException with a message for the client, if the report is invalid */
    static JoinFailureReport of(Map<String, List<String>> fields) {
        String cause = CallLookupRequest.field(fields, "cause");
        String known = CAUSES.get(cause);
        if (known == null) {
            throw new IllegalArgumentException(
                    "\"cause\" must be one of " + String.join(", ", new TreeSet<>(CAUSES.keySet())));
        }
        String code = CallLookupRequest.field(fields, "code");
        if (!code.isEmpty() && !CODE.matcher(code).matches()) {
            throw new IllegalArgumentException("\"code\" must be a number");
        }
        return new JoinFailureReport(
                new ErrorReferenceNumber(CallLookupRequest.field(fields, "case")),
                cause.equals("relay") ? known + " " + (code.isEmpty() ? "unknown" : code) : known);
    }
}
