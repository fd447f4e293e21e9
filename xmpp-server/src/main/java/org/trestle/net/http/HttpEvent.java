package org.trestle.net.http;

/** What is counted of an HTTP server. */
public enum HttpEvent {
    /** A request was complete and went to its route. */
    REQUEST,
    /** A connection became a WebSocket. */
    WEB_SOCKET,
    /** A request was not taken: it broke a rule of HTTP or a limit. */
    REFUSED,
    /** A request did not arrive in time, or the client did not read the response in time. */
    TIMED_OUT,
    /** Our own mistake. */
    INTERNAL_ERROR
}
