package org.trestle.cluster.log;

/**
 * The log or a snapshot contains something that only a later release understands. The node must stop, because skipping
 * it would give this node another state than the other members have.
 */
public final class LaterReleaseException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** @param content a noun phrase for what the data contains */
    public LaterReleaseException(String content) {
        super("the cluster's data has " + content
                + ", which this release does not know; install the release that the other members run");
    }
}
