package org.trestle.cluster.api;

/** A listener's registration. Closing it removes the listener and is idempotent. */
@FunctionalInterface
public interface ListenerRegistration extends AutoCloseable {
    @Override
    void close();
}
