package org.trestle.cluster.api;

/** Classifies a replicated table for backups. Every table has one kind, declared in {@link TableCatalog}. */
public enum TableKind {
    /**
     * Settings and data that operators and users have configured. A backup contains these tables. They are written both
     * by a restore and by a rollback to the backup.
     */
    CONFIGURATION,

    /**
     * Runtime data that remains useful in a new cluster, such as offline messages. A backup contains these tables, and
     * a restore writes them. A rollback to a backup leaves them unchanged, with one exception: if the rollback removes
     * or restores an account or a room, it also removes or restores the rows of that account or room. The same
     * applies to a pool that it restores.
     */
    DURABLE_STATE,

    /** Live state of this cluster, its nodes or its sessions. Backups omit it, and neither restore nor rollback writes it. */
    LIVE_STATE
}
