package org.trestle.cluster.api;

/** Classifies a replicated table for backups. Every table has one kind, declared in {@link TableCatalog}. */
public enum TableKind {
    /** What operators and users have configured. A backup contains it, and both restore and rollback write it. */
    CONFIGURATION,

    /**
     * Runtime data that remains useful in a new cluster, such as offline messages. A backup contains it and a restore
     * writes it. A rollback leaves it unchanged, except that the rows of an account or a room are removed or restored
     * together with that account or room.
     */
    DURABLE_STATE,

    /** Live state of this cluster, its nodes or its sessions. Backups omit it, and neither restore nor rollback writes it. */
    LIVE_STATE
}
