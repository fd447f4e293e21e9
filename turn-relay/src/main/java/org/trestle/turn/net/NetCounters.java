package org.trestle.turn.net;

import java.util.concurrent.atomic.AtomicLongArray;

/** The socket counters of one event loop. Only that loop writes them; any thread may read them. */
@SuppressWarnings("EnumOrdinal") // Ordinals serve only as array indexes and are never stored or sent.
public final class NetCounters {

    /** The available counters. */
    public enum Count {
        /** Client connections that are currently open. */
        CONNECTIONS_NOW,
        CONNECTIONS_ACCEPTED,
        /** Connections refused because {@link NetLimits#maxConnections()} was reached. */
        REFUSED_TOTAL,
        /** Connections refused because their address reached {@link NetLimits#maxConnectionsPerAddress()}. */
        REFUSED_PER_ADDRESS,
        /**
         * Connections closed because the TLS or DTLS handshake, or the PROXY header, exceeded
         * {@link NetLimits#handshakeSeconds()}.
         */
        HANDSHAKE_TOO_SLOW,
        /** Connections closed because the TLS or DTLS handshake failed. */
        HANDSHAKE_FAILED,
        /** Connections closed after {@link NetLimits#unauthenticatedSeconds()} without an allocation. */
        UNAUTHENTICATED_TOO_LONG,
        /**
         * Connections closed because the data was not TURN, or a frame was too large for a client without an
         * allocation.
         */
        NOT_TURN,
        /** Messages dropped because a client reads so slowly that {@link NetLimits#writeBufferBytes()} was reached. */
        DROPPED_SLOW_CLIENT,
        /** Datagrams that the kernel rejected because its buffer was full or it had no route to the destination. */
        DATAGRAMS_NOT_SENT,
        /** Processed ICMP errors about datagrams sent to peers. */
        ICMP_ERRORS,
        /**
         * Times that a relayed address received {@link IcmpErrorReader#MAX_ERRORS_PER_SECOND} ICMP errors in one second and then ignored them
         * for a second.
         */
        ICMP_PAUSED,
        /** DTLS ClientHello messages that were answered with a cookie. No state is kept for them. */
        DTLS_COOKIES,
        /** DTLS ClientHello messages dropped because of {@link NetLimits#dtlsHellosPerSecond()}. */
        DTLS_HELLO_RATE,
        /** DTLS handshakes refused because {@link NetLimits#maxDtlsHandshakes()} were in progress. */
        DTLS_REFUSED,
        /** Connections whose PROXY header was invalid or came from an address that may not send one. */
        PROXY_REFUSED,
        /**
         * Connections without an allocation that were closed to make room for newer ones
         * ({@link NetLimits#maxUnauthenticated()}).
         */
        DISPLACED,
        /**
         * Connections closed because they buffered too much data. Either one connection exceeded its own limit, or all
         * connections together exceeded {@link NetLimits#bufferBytes()}.
         */
        SHED,
        /** Allocations and connections that were refused because the relay had no open file left. */
        REFUSED_FILES
    }

    private final AtomicLongArray values = new AtomicLongArray(Count.values().length);

    public long get(Count count) {
        return values.getOpaque(count.ordinal());
    }

    void add(Count count, long amount) {
        values.setOpaque(count.ordinal(), values.getPlain(count.ordinal()) + amount);
    }
}
