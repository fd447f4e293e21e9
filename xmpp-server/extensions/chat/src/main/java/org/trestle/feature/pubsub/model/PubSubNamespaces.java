package org.trestle.feature.pubsub.model;

/** The namespaces of XEP-0060, and the names of the PEP nodes that the server treats specially. */
public final class PubSubNamespaces {
    public static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    public static final String OWNER = PUBSUB + "#owner";
    public static final String EVENT = PUBSUB + "#event";
    public static final String ERRORS = PUBSUB + "#errors";
    public static final String NODE_CONFIG = PUBSUB + "#node_config";

    public static final String AVATAR_DATA = "urn:xmpp:avatar:data";
    public static final String AVATAR_METADATA = "urn:xmpp:avatar:metadata";
    public static final String VCARD4 = "urn:xmpp:vcard4";
    public static final String BOOKMARKS = "urn:xmpp:bookmarks:1";
    public static final String LEGACY_BOOKMARKS = "storage:bookmarks";
    public static final String READ_MARKERS = "urn:xmpp:mds:displayed:0";

    private PubSubNamespaces() {}
}
