package org.trestle.node.alarms;

/**
 * Something that is wrong.
 *
 * @param type for programs; never changes
 * @param about which of several, such as a node's name; empty when there is only one
 * @param reason for programs, in the words of the older product
 * @param words what is wrong, for people
 * @param cure what to do
 */
public record Alarm(String type, String about, String reason, String words, String cure) {
    public static final String QUORUM_LOST = "xmppClusterQuorumLost";
    public static final String PEER_MISSING = "xmppClusterPeerMissing";
    /** One machine is a member twice. */
    public static final String PEER_DOUBLE = "xmppClusterPeerDouble";

    /** A node is being emptied by its operator. */
    public static final String PEER_DRAINING = "xmppClusterPeerDraining";

    public static final String BRIDGE_REFUSED = "xmppRegistrationFailure";

    /** Something that takes itself for a call bridge is turned away again and again, and nobody knows which it is. */
    public static final String COMPONENT_REFUSED = "xmppComponentRefused";

    public static final String CERTIFICATE_ENDING = "certificateEnding";
    /** Clients of a domain do not connect. */
    public static final String CERTIFICATE_REFUSED = "certificateRefused";

    public static final String CERTIFICATE_NAME_MISSING = "certificateNameMissing";
    /** There is a newer one that cannot be used. */
    public static final String CERTIFICATE_NOT_RENEWED = "certificateNotRenewed";

    public static final String XMPP_DISABLED = "xmppDisabled";
    /** The relay of a node is switched on, and does not run. */
    public static final String RELAY_STOPPED = "turnStopped";

    /** The disk with the data of a node has little room, or none. */
    public static final String DISK_FULL = "diskFull";

    /** A node will soon be unable to take connections. */
    public static final String DESCRIPTORS_USED = "fileDescriptorsUsed";

    /** A node-wide budget is nearly full, or has refused requests. {@link #about} is the node, a slash and the budget. */
    public static final String BUDGET_EXHAUSTED = "budgetExhausted";

    /** A background task is failing. {@link #about} is the node, a slash and the task. */
    public static final String TASK_FAILING = "backgroundTaskFailing";

    /** The clock of a node differs from those of the others. */
    public static final String CLOCK_OFF = "clockOff";

    /** The relay whose id is in {@link #about} cannot be used. */
    public static final String RELAY_UNAVAILABLE = "turnServerUnavailable";
}
