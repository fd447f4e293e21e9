package org.trestle.net.port;

import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The services of a shared port. The first one is the default for TLS clients that indicate no service. */
record SharedPortProtocolSelector(List<SharedPortProtocol> all) {
    SharedPortProtocolSelector {
        all = List.copyOf(all);
        if (all.isEmpty()) {
            throw new IllegalArgumentException("a shared port needs at least one service");
        }
    }

    /**
     * Selects the service whose TLS context answers this ClientHello. Returns null if the client offers only
     * unsupported ALPN protocols (RFC 7301 3.2).
     */
    @Nullable
    SharedPortProtocol choose(ClientHello hello, String address) {
        SharedPortProtocol last = null;
        for (String protocol : hello.protocols()) {
            SharedPortProtocol service = forProtocol(protocol);
            if (service != null && !service.yields()) {
                return service;
            }
            last = last == null ? service : last;
        }
        if (last != null) {
            return last;
        }
        if (!hello.protocols().isEmpty()) {
            return null;
        }
        return all.stream()
                .filter(service -> service.matchesWithoutAlpn(hello.serverName(), address))
                .findFirst()
                .orElse(all.get(0));
    }

    /** Returns the service for an ALPN protocol, or null if the protocol is unknown or none was negotiated. */
    @Nullable
    SharedPortProtocol forProtocol(@Nullable String protocol) {
        for (SharedPortProtocol service : all) {
            if (protocol != null && service.protocols().contains(protocol)) {
                return service;
            }
        }
        return null;
    }

    /**
     * Returns the service whose protocol matches the first bytes of a connection, or null if none matches. After a null
     * result, {@link #undecided} tells whether more bytes could still produce a match.
     */
    @Nullable
    SharedPortProtocol forFirstBytes(ByteBuf bytes) {
        for (SharedPortProtocol service : all) {
            if (Boolean.TRUE.equals(service.recognizes(bytes))) {
                return service;
            }
        }
        return null;
    }

    /** Returns whether any service needs more bytes to decide if the connection uses its protocol. */
    boolean undecided(ByteBuf bytes) {
        return !bytes.isReadable() || all.stream().anyMatch(service -> service.recognizes(bytes) == null);
    }
}
