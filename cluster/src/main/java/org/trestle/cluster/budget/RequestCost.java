package org.trestle.cluster.budget;

/**
 * The most expensive resource that one request can use. Each constant names the shared mechanism through which the handler
 * must use that resource, so that the work is limited.
 */
public enum RequestCost {
    /** The reply is built from this node's memory. The limits of the sender's connection suffice. */
    MEMORY,
    /** The request writes replicated tables, within the quotas of the replicated state. */
    REPLICATED_WRITE,
    /** The request reads or writes the store, through its queue for the sender's principal. */
    STORE,
    /** The request derives keys from a password, on the bounded executor for key derivation. */
    KEY_DERIVATION,
    /** The request opens a stream or transfers a file, within the limits on connections and transfers. */
    CONNECTION,
    /** The request runs a console command, on the bounded executor for commands. */
    COMMAND
}
