package org.trestle.admin.capability;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The running parts that capabilities provide, by type. Through them a capability reaches its own XMPP features, which are
 * created each time XMPP starts, or implements an interface that another part of the node has declared. Thread-safe.
 */
public final class NodeParts {
    private final Map<Class<?>, Object> parts = new ConcurrentHashMap<>();

    /** Throws {@link IllegalStateException} if another part has this type. */
    public <T> void provide(Class<T> type, T part) {
        if (parts.putIfAbsent(type, part) != null) {
            throw new IllegalStateException(type.getSimpleName() + " is provided twice");
        }
    }

    /** Returns null if no capability has provided the part yet. */
    public <T> @Nullable T find(Class<T> type) {
        return type.cast(parts.get(type));
    }

    public <T> T findOr(Class<T> type, T absent) {
        return type.cast(parts.getOrDefault(type, absent));
    }
}
