package org.trestle.turn.net;

import io.netty.channel.ChannelException;
import java.io.IOException;
import java.util.function.Supplier;

/**
 * Makes the failure to create a socket, as at the limit of open files, a checked exception. Netty throws an unchecked one, and
 * pauses an event loop for a second if it gets there, which stalls all calls on that loop.
 */
final class SocketCreation {
    private SocketCreation() {}

    static <T> T checked(Supplier<T> create) throws IOException {
        try {
            return create.get();
        } catch (ChannelException failure) {
            throw new IOException(failure.getMessage(), failure);
        }
    }
}
