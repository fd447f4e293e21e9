package org.trestle.xmpp.route.bus;

/** How a routed stanza selects its recipient, in addition to its address. */
public enum RecipientMode {
    /** Whichever endpoint has the address when the stanza arrives. */
    ADDRESS,
    /**
     * The stanza is for one specific session or connection. If that has closed, the stanza is routed again by its
     * address.
     */
    ONLY,
    /** One of several endpoints that each get a copy. If that endpoint has closed, the copy is dropped. */
    EACH;

    private static final RecipientMode[] ALL = values();

    static RecipientMode of(int ordinal) {
        return ALL[ordinal];
    }
}
