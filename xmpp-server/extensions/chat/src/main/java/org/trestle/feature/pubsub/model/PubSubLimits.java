package org.trestle.feature.pubsub.model;

/** The limits of publish-subscribe, vCards and private XML. {@code docs/reference/limits.md} lists them. */
public final class PubSubLimits {
    /**
     * The maximum number of nodes per account, counting its PEP nodes and the nodes that it has created at the
     * publish-subscribe service.
     */
    public static final int MAX_NODES = 500;

    /** The maximum number of nodes at all publish-subscribe services together. */
    public static final int MAX_SERVICE_NODES = 20_000;

    public static final int MAX_ITEMS_PER_NODE = 1000;
    public static final int MAX_ITEM_BYTES = 256 * 1024;
    public static final int MAX_NODE_NAME_BYTES = 256;
    public static final int MAX_ITEM_ID_BYTES = 512;

    /** The maximum number of subscriptions to one node, and also the maximum number of its affiliations. */
    public static final int MAX_SUBSCRIPTIONS = 1000;

    /** The maximum number of subscriptions to one pubsub node per bare JID, including those of its resources. */
    public static final int MAX_SUBSCRIPTIONS_PER_USER = 16;

    /** The maximum total size of one node's configuration, affiliations and subscriptions. */
    public static final int MAX_NODE_BYTES = 128 * 1024;

    /**
     * The maximum total size of the items in one response. It stays below 512 KiB, the stanza size that other servers
     * commonly accept.
     */
    public static final int MAX_RESPONSE_BYTES = 448 * 1024;

    /**
     * The limit for an event's payload size multiplied by its number of recipients. An event that exceeds it is sent
     * without its payload.
     */
    public static final int MAX_FAN_OUT_BYTES = 16 * 1024 * 1024;

    private PubSubLimits() {}
}
