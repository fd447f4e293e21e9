package org.trestle.cluster.state;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.StateFullException;
import org.trestle.cluster.log.ReplicatedLog;

/**
 * Submits commands to the node's current log.
 *
 * @param latency receives the nanoseconds from the submission of a command until it was applied or failed
 */
record CommandSubmitter(Supplier<ReplicatedLog> log, LongConsumer latency) {

    CompletionStage<StateMachineResult> submit(Command command) {
        return submitEncoded(CommandCodec.encode(command));
    }

    /** Like {@link #submit}, with {@link CommandCompression}. */
    CompletionStage<StateMachineResult> submitCompressed(Command command) {
        return submitEncoded(CommandCompression.compress(CommandCodec.encode(command)));
    }

    private CompletionStage<StateMachineResult> submitEncoded(byte[] command) {
        long submitted = System.nanoTime();
        return log.get()
                .submit(command)
                .whenComplete((reply, failure) -> latency.accept(System.nanoTime() - submitted))
                .thenApply(StateMachineResult::decode);
    }

    CompletionStage<StateMachineResult> submitUrgent(Command command) {
        return log.get().submitUrgent(CommandCodec.encode(command)).thenApply(StateMachineResult::decode);
    }

    static <T> CompletionStage<T> fail(String message) {
        return CompletableFuture.failedFuture(new ClusterUnavailableException(message));
    }

    static <T> CompletionStage<T> full(StateMachineResult reply) {
        return CompletableFuture.failedFuture(
                new StateFullException("there is no room, and nothing was changed: " + reply.detail()));
    }
}
