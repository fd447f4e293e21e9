package org.trestle.base.budget;

/**
 * The most expensive resource that one request can use. Each constant names the shared mechanism through which the handler
 * must use that resource, so that the work is limited. Before the handler runs, {@link RequestCostLimiter} charges
 * the constant's units to the sender.
 */
public enum RequestCost {
    /** The reply is built from this node's memory. */
    MEMORY(1),
    /** The request writes replicated tables, within the quotas of the replicated state. */
    REPLICATED_WRITE(10),
    /** The request reads or writes the store, through its queue for the sender's principal. */
    STORE(5),
    /** The request derives keys from a password, on the bounded executor for key derivation. */
    KEY_DERIVATION(20),
    /** The request opens a stream or transfers a file, within the limits on connections and transfers. */
    CONNECTION(2),
    /** The request runs a console command, on the bounded executor for commands. */
    COMMAND(10);

    private final int units;

    RequestCost(int units) {
        this.units = units;
    }

    /** Returns how much of {@link RequestCostLimiter#REQUEST_UNITS} one request uses. */
    public int units() {
        return units;
    }
}
