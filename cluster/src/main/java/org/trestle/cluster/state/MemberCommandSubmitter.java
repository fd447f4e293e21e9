package org.trestle.cluster.state;

import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.trestle.cluster.api.NodeId;
import org.trestle.cluster.log.ReplicatedLog;

/**
 * Submits the commands that declare a node up, lost or removed. Membership management and failure detection use this
 * class.
 */
public final class MemberCommandSubmitter {

    /** The outcome of a command that declares a node up, lost or removed. */
    public enum Verdict {
        DONE,
        /** The command had no effect, because the epoch has already ended or the node was already removed. */
        NOTHING,
        /** Another member that is up has this cluster address: {@link Result#detail} is its id. */
        ADDRESS_TAKEN,
        /** A node with this ID was removed. It must start with an empty log and therefore a new ID. */
        REMOVED,
        /** The command was rejected for the reason in {@link Result#detail}. */
        REJECTED
    }

    /**
     * The result of a command that declares a node up, lost or removed.
     *
     * @param index the log index of the entry, which is the node's new epoch after a successful {@link #up}
     */
    public record Result(Verdict verdict, long index, String detail) {
        public boolean done() {
            return verdict == Verdict.DONE;
        }
    }

    private final CommandSubmitter submission;

    public MemberCommandSubmitter(Supplier<ReplicatedLog> log) {
        this.submission = new CommandSubmitter(log, nanos -> {});
    }

    /**
     * Announces that the member is up with these addresses. This starts its new epoch and ends everything that its
     * previous epoch owned. Another member with the same cluster address is removed if it is down; otherwise the
     * command is rejected.
     */
    public CompletionStage<Result> up(MemberRecord member) {
        return submit(new Command.NodeUp(member));
    }

    /**
     * Like {@link #up}, for a process that was fenced. Its sessions await resumption on the node itself, unless it was
     * declared lost.
     */
    public CompletionStage<Result> recovered(MemberRecord member) {
        return submit(new Command.NodeRecovered(member));
    }

    /**
     * Declares a node lost, which removes all its directory entries in one log entry. Does nothing if {@code epoch} has
     * already ended.
     */
    public CompletionStage<Result> lost(NodeId node, long epoch) {
        return submission.submitUrgent(new Command.NodeLost(node, epoch)).thenApply(MemberCommandSubmitter::result);
    }

    /** Removes a node and ends everything that it owns. Its ID can never come up again. */
    public CompletionStage<Result> gone(NodeId node) {
        return submit(new Command.NodeGone(node));
    }

    private CompletionStage<Result> submit(Command command) {
        return submission.submit(command).thenApply(MemberCommandSubmitter::result);
    }

    private static Result result(StateMachineResult reply) {
        return new Result(verdict(reply.status()), reply.index(), reply.detail());
    }

    private static Verdict verdict(StateMachineResult.Status status) {
        return switch (status) {
            case APPLIED -> Verdict.DONE;
            case NOTHING -> Verdict.NOTHING;
            case ADDRESS_TAKEN -> Verdict.ADDRESS_TAKEN;
            case REMOVED -> Verdict.REMOVED;
            case CONFLICT, DEPOSED, REJECTED, FULL -> Verdict.REJECTED;
        };
    }
}
