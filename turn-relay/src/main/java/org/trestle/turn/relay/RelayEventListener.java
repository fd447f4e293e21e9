package org.trestle.turn.relay;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Receives the events of a relay, for logging and usage statistics. It is called on the event loop and must not block.
 * Individual packets are not reported.
 */
public interface RelayEventListener {

    void opened(AllocationView allocation);

    /** @param description a description, for example {@code the client ended it} */
    void closed(AllocationView allocation, String description);

    /**
     * Called when a request was refused.
     *
     * @param username the untrusted username that the client sent; null if it sent none
     * @param detail specifics of this case, for example {@code expired 3 h ago}; may be empty
     */
    void refused(FiveTuple client, @Nullable String username, RelayRefusal reason, String detail);

    /**
     * Called for the first packet from a peer after its permission was installed or refreshed.
     *
     * @param account the account of the allocation that has received the packet
     */
    default void receivedFromPeer(InetAddress peer, String account) {}

    /**
     * Called when a packet of an allocation was dropped, at most once in ten seconds for each allocation and reason.
     *
     * @param total the number of the allocation's packets that have been dropped for any reason
     */
    default void dropped(FiveTuple client, String username, DropReason reason, long total) {}

    /** Ignores all events. */
    RelayEventListener NONE = new RelayEventListener() {
        @Override
        public void opened(AllocationView allocation) {}

        @Override
        public void closed(AllocationView allocation, String description) {}

        @Override
        public void refused(FiveTuple client, @Nullable String username, RelayRefusal reason, String detail) {}
    };
}
