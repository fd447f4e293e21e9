package org.trestle.turn.relay;

import org.jspecify.annotations.Nullable;
import org.trestle.base.address.TransportAddress;

/** Decides whether this relay accepts new allocations, and selects an alternate server if it does not. Thread-safe. */
public interface AlternateServers {

    /**
     * Returns whether this relay is being drained. It then refuses new allocations, with error 300 (Try Alternate) if
     * an alternate server is known and with error 508 otherwise.
     */
    boolean isDraining();

    /**
     * Returns a running relay that supports the transport and address family of {@code client}, or null if none is
     * known.
     */
    @Nullable
    TransportAddress alternateFor(FiveTuple client);

    /**
     * Like {@link #alternateFor}, but returns only a relay with free capacity, for use when this relay is full. If the
     * result is null, the client gets error 508.
     */
    @Nullable
    TransportAddress alternateWithCapacity(FiveTuple client);

    /**
     * Returns a name that the certificate of {@code alternate} covers, or null if none is known. TLS and DTLS clients
     * need it (RFC 8489 section 10).
     */
    default @Nullable String nameAt(TransportAddress alternate) {
        return null;
    }

    /** Accepts every allocation and knows no alternate server. */
    AlternateServers NONE = new AlternateServers() {
        @Override
        public boolean isDraining() {
            return false;
        }

        @Override
        public @Nullable TransportAddress alternateFor(FiveTuple client) {
            return null;
        }

        @Override
        public @Nullable TransportAddress alternateWithCapacity(FiveTuple client) {
            return null;
        }
    };
}
