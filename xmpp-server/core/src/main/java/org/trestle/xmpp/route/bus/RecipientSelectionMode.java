package org.trestle.xmpp.route.bus;

/** How a routed stanza selects its recipient, in addition to its address. */
public enum RecipientSelectionMode {
    /** The stanza is for whichever session or connection has the recipient's address when the stanza arrives. */
    ADDRESS,
    /**
     * The stanza is for one specific session or connection. If that has closed, the stanza is routed again by its
     * address.
     */
    ONLY,
    /**
     * The stanza is one of several copies, each for a specific session or connection. If that one has closed, its copy
     * is dropped.
     */
    EACH;

    private static final RecipientSelectionMode[] ALL = values();

    public static RecipientSelectionMode of(int ordinal) {
        return ALL[ordinal];
    }
}
