package org.trestle.node.console;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.trestle.auth.Obstacle;
import org.trestle.auth.accounts.AccountException;
import org.trestle.auth.callbridge.CallBridgeException;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterUnavailableException;
import org.trestle.cluster.api.Failures;
import org.trestle.cluster.api.MembershipException;
import org.trestle.cluster.api.StateFullException;
import org.trestle.node.shell.ConsoleException;

/** Blocks a console thread until an asynchronous operation completes, and converts failures to operator messages. */
public final class Await {
    /** The timeout for one change of the replicated state. The commit's own timeout is much shorter. */
    public static final Duration CHANGE = Duration.ofSeconds(30);

    /** The timeout for a membership change, which may have to copy the whole state to a new member. */
    public static final Duration MEMBERSHIP = Duration.ofMinutes(5);

    private Await() {}

    /**
     * Waits until every reachable node has applied a change, because the operator's next command may go to any of them.
     */
    public static <T> T everywhere(Cluster cluster, CompletionStage<T> stage) throws ConsoleException {
        T result = done(stage, CHANGE);
        everywhere(cluster);
        return result;
    }

    /**
     * Waits, for a bounded time, until the other reachable nodes have applied everything that this node has applied.
     */
    public static void everywhere(Cluster cluster) throws ConsoleException {
        done(cluster.tables().everywhere().exceptionally(lost -> null), CHANGE);
    }

    public static <T> T membership(CompletionStage<T> stage) throws ConsoleException {
        return done(stage, MEMBERSHIP);
    }

    /** Waits for a long-running operation that reports its own progress and always terminates. */
    public static <T> T end(CompletionStage<T> stage) throws ConsoleException {
        return done(stage, Duration.ofDays(365));
    }

    public static <T> T done(CompletionStage<T> stage, Duration most) throws ConsoleException {
        String late = "the operation may still complete: check \"xmpp cluster status\", then retry the command";
        return result(stage, most, "no answer within " + most.toSeconds() + " s; " + late, Await::inWords);
    }

    /**
     * Waits for a local component whose exception messages are suitable for operators.
     *
     * @param late the error message on timeout
     */
    public static <T> T part(CompletionStage<T> stage, Duration most, String late) throws ConsoleException {
        return result(stage, most, late, cause -> new ConsoleException(Failures.words(cause), cause));
    }

    private static <T> T result(
            CompletionStage<T> stage, Duration most, String late, Function<Throwable, ConsoleException> inWords)
            throws ConsoleException {
        try {
            return stage.toCompletableFuture().get(most.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException failed) {
            throw inWords.apply(Failures.cause(failed));
        } catch (TimeoutException tooLate) {
            throw new ConsoleException(Obstacle.BUSY, late, tooLate);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new ConsoleException(
                    Obstacle.BUSY, "this node is shutting down; retry the command after it has restarted", stopping);
        }
    }

    private static ConsoleException inWords(Throwable failure) {
        if (failure instanceof ConsoleException refused) {
            return refused;
        }
        if (failure instanceof StateFullException) {
            return new ConsoleException(
                    Obstacle.BUSY,
                    failure.getMessage() + " (\"xmpp cluster status\" shows the size of the replicated state)",
                    failure);
        }
        if (failure instanceof ClusterUnavailableException) {
            return new ConsoleException(
                    Obstacle.BUSY,
                    failure.getMessage() + " (\"xmpp cluster status\" shows which nodes are up)",
                    failure);
        }
        if (failure instanceof AccountException account) {
            return new ConsoleException(account.obstacle(), String.valueOf(account.getMessage()), account);
        }
        if (failure instanceof CallBridgeException callBridge) {
            return new ConsoleException(callBridge.obstacle(), String.valueOf(callBridge.getMessage()), callBridge);
        }
        if (failure instanceof MembershipException) {
            return new ConsoleException(Obstacle.CONFLICT, String.valueOf(failure.getMessage()), failure);
        }
        return new ConsoleException("internal error (see the node's log for details): " + failure, failure);
    }
}
