package org.trestle.runtime.console;

import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ReadSet;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The check that every command runs before it deletes stored data. A command that loses nothing proceeds. Any other
 * command shows the loss and requires {@code --force}. If the loss depends on the state of other nodes, the command
 * runs the check and the operation inside {@link DestructiveOperationLock#run}. The methods block.
 */
public final class DataLossGuard {

    public static final String FORCE = "--force";

    /** Computes the loss from the authoritative copy of the data, including PostgreSQL or S3 if they hold any of it. */
    @FunctionalInterface
    public interface Estimator {
        DataLoss estimate() throws ConsoleException;
    }

    /** Computes what the store holds for an account or room, given by its bare JID. */
    @FunctionalInterface
    public interface OwnerEstimator {
        DataLoss storedDataOf(String owner) throws ConsoleException;
    }

    private DataLossGuard() {}

    /**
     * Waits until this node has applied every committed change, computes the loss, and {@linkplain #confirm confirms}
     * it. If the estimator fails with {@link ErrorCategory#BUSY}, for example because a database is unreachable, the
     * loss is unknown, which also requires {@code --force}.
     *
     * @return the loss that the operator has accepted, for the command's confirmation
     */
    public static DataLoss check(Cluster cluster, ConsoleRequest request, Estimator estimator) throws ConsoleException {
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        try {
            // Users keep adding data, so the operator accepts an estimate.
            return confirm(request, ReadSet.untracked(estimator::estimate));
        } catch (ConsoleException failure) {
            if (failure.category() != ErrorCategory.BUSY) {
                throw failure;
            }
            if (request.has(FORCE)) {
                return DataLoss.of("an unknown amount of data");
            }
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "cannot determine what this would delete: " + failure.getMessage()
                            + ". Nothing was changed; retry later, or repeat the command with --force",
                    failure);
        }
    }

    /** Returns {@code loss} if it is empty or the request has {@code --force}, and otherwise refuses the command. */
    public static DataLoss confirm(ConsoleRequest request, DataLoss loss) throws ConsoleException {
        if (loss.isEmpty() || request.has(FORCE)) {
            return loss;
        }
        throw new ConsoleException(
                ErrorCategory.CONFLICT,
                "this would permanently delete " + loss.describe()
                        + ". Nothing was changed; repeat the command with --force");
    }
}
