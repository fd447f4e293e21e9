package org.trestle.xmpp.stream;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.trestle.base.address.IpRateLimitKey;

/** A client that sends requests before it logs in, and what features remember about it. Confined to its stream's event loop. */
public final class UnauthenticatedClient {
    private final String network;
    private final Map<Class<?>, Object> attributes = new HashMap<>(2);

    public UnauthenticatedClient(InetAddress address) {
        this.network = IpRateLimitKey.of(address);
    }

    /** Returns the key of the client's network in rate limits. */
    public String network() {
        return network;
    }

    public <T> @Nullable T get(Class<T> type) {
        return type.cast(attributes.get(type));
    }

    public <T> void set(Class<T> type, T value) {
        attributes.put(type, value);
    }
}
