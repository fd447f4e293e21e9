package org.trestle.xmpp.route.bus;

/** Reports a stanza's outcome to the component's queue that keeps it, which may be on another node. */
public interface DeliveryReceipt {
    /** Confirms this stanza and all earlier ones of its queue. */
    void confirm();

    /** Reports that this stanza was returned to its sender. Its confirmation follows only when the component has the earlier ones. */
    default void reportRefusal() {}
}
