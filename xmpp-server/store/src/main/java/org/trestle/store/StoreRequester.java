package org.trestle.store;

import java.util.function.BooleanSupplier;
import org.trestle.base.budget.Principal;

/**
 * The party for which the store reads.
 *
 * @param abandoned whether nobody awaits the result any more, as when the session has closed. Must be thread-safe
 */
public record StoreRequester(Principal principal, BooleanSupplier abandoned) {
    /** The server's own work and the commands of operators. */
    public static final StoreRequester SERVER = of(Principal.SERVER);

    /** Returns a requester whose reads are never dropped, such as the reads on which a write depends. */
    public static StoreRequester of(Principal principal) {
        return new StoreRequester(principal, () -> false);
    }
}
