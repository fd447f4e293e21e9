package org.trestle.bridge.link;

import io.netty.buffer.ByteBuf;

/** The bytes of one connection to a node. Confined to the link's thread. */
public interface NodeSocket {
    /** Receives the events of a socket. */
    interface Listener {
        void connected();

        /** Handles input. The buffer is valid only during the call. */
        void received(ByteBuf bytes);

        /**
         * Reports that the connection has failed or was never established.
         *
         * @param refused whether the node is running, but TLS could not be negotiated with it
         */
        void closed(String reason, boolean refused);
    }

    void write(byte[] bytes);

    /** Starts TLS. Later writes leave the host only after the node's certificate has been verified. */
    void startTls();

    /** Returns whether the server has proved that it is a member of the cluster. It can be asked after the close. */
    boolean isClusterMember();

    /** Returns whether the node is known to run on this host. */
    default boolean isOnThisHost() {
        return false;
    }

    /** Pauses or resumes reading. */
    void reading(boolean on);

    /** Closes the connection after the pending output. */
    void close();

    /** Closes the connection and discards the pending output, so that it cannot arrive after a partition has ended. */
    void abort();
}
