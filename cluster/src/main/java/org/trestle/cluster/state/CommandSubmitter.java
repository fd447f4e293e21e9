package org.trestle.cluster.state;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.log.ReplicatedLog;

/** Submits commands to the node's current log. */
record CommandSubmitter(Supplier<ReplicatedLog> log) {

    CompletionStage<Reply> submit(Command command) {
        return log.get().submit(CommandCodec.encode(command)).thenApply(Reply::decode);
    }

    CompletionStage<Reply> submitUrgent(Command command) {
        return log.get().submitUrgent(CommandCodec.encode(command)).thenApply(Reply::decode);
    }

    static <T> CompletionStage<T> fail(String message) {
        return CompletableFuture.failedFuture(new ClusterUnavailableException(message));
    }

    static <T> CompletionStage<T> full(Reply reply) {
        return CompletableFuture.failedFuture(
                new StateFullException("there is no room, and nothing was changed: " + reply.detail()));
    }
}
