package org.trestle.operations.store;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import java.util.List;
import java.util.stream.Stream;
import org.trestle.admin.capability.Capability;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.store.postgres.PostgresAdminOperations;
import org.trestle.store.postgres.PostgresSettings;
import org.trestle.store.replica.ReadAccounting;
import org.trestle.store.replica.WriteQuotas;

/** Declares the store of archives and profiles, and its external database. */
public final class StoreCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands("xmpp store", StoreCommands::definitions, (node, parts) -> parts.commands())
            .commands(
                    "xmpp store postgres",
                    PostgresCommands::definitions,
                    (node, parts) -> new PostgresCommands(node.cluster(), parts.postgres()))
            .install(node -> node.hooks()
                    .addSecrets(() -> PostgresSettings.secrets(node.cluster().tables())))
            .settings(() -> Stream.concat(StoreCommands.settings().stream(), PostgresCommands.settings().stream())
                    .toList())
            .table("store-limits", CONFIGURATION)
            .liveTable(
                    "store-database",
                    "A restored cluster must not write to the PostgreSQL database of the original one. The records are saved.")
            .metric("store.complete", "1 if this node's copy of the store is complete, otherwise 0.")
            .metric("store.free.bytes", "Free space of the file system that holds the store.")
            .metric("store.missing", "Operations that this node's store has missed and must copy from another node.")
            .metric("store.operations", "Operations that the Raft log has passed to this node's store.")
            .metric(
                    "store.postgres.backlog",
                    "Writes that PostgreSQL lacked when this node last looked. The value of the leader is current.")
            .metric("store.postgres.queries", "Archive queries that PostgreSQL has answered.")
            .metric("store.queued.bytes", "Operations that wait to be written to this node's store.")
            .metric("store.reads", "Duration of archive queries and reads of keyed records.")
            .metric(
                    "store.reads.forwarded",
                    "Reads that were sent to another node because this node's store could not answer them.")
            .metric("store.refused", "Writes that the store refused, by `reason` (quota or full).")
            .metric("store.scrubs", "Background verifications of this node's store that have finished.")
            .metric("store.used.bytes", "Size of the data in this node's store.")
            .alarmCheckedByDoctor(
                    StoreAlarms.STORE_FAILED,
                    Layer.MACHINE,
                    "A node cannot write its copy of the store, or the file is damaged. Other nodes answer its reads.")
            .alarmCheckedByDoctor(
                    StoreAlarms.STORE_INCOMPLETE,
                    Layer.MACHINE,
                    "A node's copy of the store lacks records that no reachable member has.")
            .alarm(
                    StoreAlarms.STORE_DIVERGED,
                    "A node's copy of the store differs from another intact copy, and the cluster cannot tell which one to keep.")
            .alarmCheckedByDoctor(
                    StoreAlarms.STORE_FULL,
                    Layer.MACHINE,
                    "A node's store is near its total limit or its disk reserve. New data is refused when a majority has reached one.")
            .alarm(
                    PostgresCommands.DATABASE_UNAVAILABLE,
                    "A node cannot use the archives' PostgreSQL database. Chat continues, but older history cannot be read.")
            .limits(() -> List.of(
                    WriteQuotas.STORE,
                    ReadAccounting.STORE_READS,
                    ReadAccounting.STORE_READ_BYTES,
                    WriteQuotas.ARCHIVED_BYTES,
                    WriteQuotas.REPLACED_ITEM_BYTES))
            .build();

    private StoreCapability() {}

    /** @param commands also estimates the stored data of accounts and rooms for their capabilities */
    public record Parts(StoreCommands commands, PostgresAdminOperations postgres) {}
}
