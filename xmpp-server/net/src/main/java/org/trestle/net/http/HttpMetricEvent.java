package org.trestle.net.http;

/** The events that an HTTP server counts. */
public enum HttpMetricEvent {
    /** A complete request was passed to its route. */
    REQUEST,
    /** A connection became a WebSocket. */
    WEB_SOCKET,
    /** A request was refused because it violated HTTP or exceeded a limit. */
    REFUSED,
    /** A request did not arrive in time, or the client did not read the response in time. */
    TIMED_OUT,
    /** An internal error occurred. */
    INTERNAL_ERROR
}
