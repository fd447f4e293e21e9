package org.trestle.feature.calls.join;

import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.trestle.feature.calls.live.AdmissionResult;

/**
 * The reason that is shown to a guest who cannot join a call. A guest without the right passcode cannot tell from it
 * whether the call exists.
 */
enum JoinRejection {
    /** The call does not exist, or the passcode is wrong. */
    CALL(404, "the call ID or the passcode is wrong"),
    /** The call is full. */
    FULL(409, "this call is full"),
    /** The owner or an operator has locked the call. */
    LOCKED(423, "this call is locked"),
    /** The address, or the passcode guesses at the call ID, exceeded a rate limit. */
    TOO_OFTEN(429, "too many attempts came from this address; wait a minute"),
    /** The call cannot be looked up or joined at the moment. */
    SERVICE(503, "calls cannot be joined at the moment");

    private final int status;
    private final String message;

    JoinRejection(int status, String message) {
        this.status = status;
        this.message = message;
    }

    HttpResponseStatus status() {
        return HttpResponseStatus.valueOf(status);
    }

    /** Returns the machine-readable cause. */
    String code() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    String message() {
        return message;
    }

    static JoinRejection of(AdmissionResult.Reason reason) {
        return switch (reason) {
            case CREDENTIALS -> CALL;
            case FULL -> FULL;
            case LOCKED, REMOVED -> LOCKED;
            case ENDED, UNAVAILABLE -> SERVICE;
        };
    }

    /**
     * Returns the rejection to show to the guest.
     *
     * @param answers the call bridges' responses, the most favorable first; none of them admits the guest
     */
    static JoinRejection of(List<CallLookupResponse> answers) {
        if (answers.isEmpty()) {
            return SERVICE;
        }
        return switch (answers.get(0).kind()) {
            case FULL -> FULL;
            case SILENT -> SERVICE;
            case PASSCODE, UNKNOWN, WELCOME -> CALL;
        };
    }

    /** Returns the exact cause, for the log. */
    static String describe(CallLookupRequest lookup, List<CallLookupResponse> answers) {
        if (answers.isEmpty()) {
            return "no call bridge is connected (\"xmpp callbridge list\" shows the configured ones)";
        }
        CallLookupResponse first = answers.get(0);
        return switch (first.kind()) {
            case PASSCODE ->
                first.bridge() + " has the call " + lookup.call() + ", and the passcode was "
                        + (lookup.passcode().isEmpty() ? "missing" : "wrong");
            case FULL -> first.bridge() + " has the call " + lookup.call() + ", and it is full";
            case SILENT ->
                "cannot determine which call bridge hosts the call " + lookup.call() + ": "
                        + answers.stream()
                                .filter(answer -> answer.kind() == CallLookupResponse.Kind.SILENT)
                                .map(answer -> answer.bridge() + ": " + answer.text())
                                .collect(Collectors.joining("; "));
            case UNKNOWN, WELCOME ->
                "no call " + lookup.call() + " on "
                        + answers.stream().map(CallLookupResponse::bridge).collect(Collectors.joining(", "));
        };
    }
}
