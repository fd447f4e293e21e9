package org.trestle.cluster.api;

import java.util.concurrent.CompletionStage;

/** A command has timed out after it was sent. This node keeps sending it, so its outcome may still become known. */
public final class CommandInFlightException extends ClusterUnavailableException {
    private static final long serialVersionUID = 1L;

    private final transient CompletionStage<byte[]> result;

    public CommandInFlightException(CompletionStage<byte[]> result) {
        super("no quorum of the cluster answered in time; the command may have taken effect or not");
        this.result = result;
    }

    /** Completes when this node has applied the command, and fails if this node's log is closed before. */
    public CompletionStage<byte[]> result() {
        return result;
    }
}
