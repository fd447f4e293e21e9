package org.trestle.xmpp.stream;

import org.trestle.net.EnumMetricCounters;

/** Counts the events on the streams of one listener, for metrics. Thread-safe. */
public final class StreamCounters {

    /** The events that are counted. */
    public enum Event {
        /** A TLS handshake failed or timed out. */
        TLS_FAILED,
        AUTHENTICATED,
        /** An authentication attempt failed. */
        AUTHENTICATION_FAILED,
        /** The {@link StreamLimits#authentication()} timeout expired. */
        TIMED_OUT,
        STANZA_RECEIVED,
        STANZA_SENT,
        /** An invalid stanza was answered with an error or dropped. */
        STANZA_REFUSED,
        /** The server closed a stream with an error. */
        STREAM_ERROR,
        /** A peer was disconnected because its unread output exceeded {@link StreamLimits#maxWaiting()}. */
        SLOW_PEER_DROPPED,
        /** An internal error closed a stream. */
        INTERNAL_ERROR
    }

    private final EnumMetricCounters<Event> counts = new EnumMetricCounters<>(Event.class);

    public void count(Event event) {
        counts.count(event);
    }

    /** Returns the count since the listener started. */
    public long total(Event event) {
        return counts.total(event);
    }
}
