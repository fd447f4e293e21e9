package org.trestle.protocol.call;

/** The constants on which the nodes and the call bridges agree. */
public final class CallProtocol {
    public static final String NAMESPACE = "urn:trestle:calls:0";

    /** The maximum number of calls on one bridge. */
    public static final int MAX_CALLS_PER_BRIDGE = 200;

    private CallProtocol() {}
}
