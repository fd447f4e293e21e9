package org.trestle.cluster.api;

/** A change was rejected because the replicated state is full. The message names the limit that was reached. */
public final class StateFullException extends ClusterUnavailableException {
    private static final long serialVersionUID = 1L;

    public StateFullException(String message) {
        super(message);
    }
}
