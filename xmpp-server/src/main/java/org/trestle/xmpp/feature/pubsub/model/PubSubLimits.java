package org.trestle.xmpp.feature.pubsub.model;

/** The limits of publish-subscribe, vCards and private XML. {@code docs/reference/limits.md} lists them. */
public final class PubSubLimits {
    /** The nodes of one account: its PEP nodes and the nodes that it has created at the service. */
    public static final int MAX_NODES = 500;

    /** The nodes of all publish-subscribe services together. */
    public static final int MAX_SERVICE_NODES = 20_000;

    public static final int MAX_ITEMS_PER_NODE = 1000;
    public static final int MAX_ITEM_BYTES = 256 * 1024;
    public static final int MAX_NODE_NAME_BYTES = 256;
    public static final int MAX_ITEM_ID_BYTES = 512;

    /** The subscriptions of one node. The same limit applies to its affiliations. */
    public static final int MAX_SUBSCRIPTIONS = 1000;

    /** The subscriptions that the resources of one bare JID may have to one node. */
    public static final int MAX_SUBSCRIPTIONS_PER_USER = 16;

    /** The configuration, affiliations and subscriptions of one node together. */
    public static final int MAX_NODE_BYTES = 128 * 1024;

    /** The items in one response. Other servers commonly accept stanzas of up to 512 KiB. */
    public static final int MAX_RESPONSE_BYTES = 448 * 1024;

    /** The payload of one event, multiplied by its recipients. Larger events are announced without their payload. */
    public static final int MAX_FAN_OUT_BYTES = 16 * 1024 * 1024;

    private PubSubLimits() {}
}
