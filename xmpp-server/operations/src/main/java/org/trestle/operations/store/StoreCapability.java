package org.trestle.operations.store;

import java.util.stream.Stream;
import org.trestle.admin.capability.Capability;
import org.trestle.store.postgres.PostgresAdminOperations;
import org.trestle.store.postgres.PostgresSettings;

/** Declares the store of archives and profiles, and its external database. */
public final class StoreCapability {
    public static final Capability<Parts> DECLARATION = Capability.builder(Parts.class)
            .commands(StoreCommands::definitions, (node, parts) -> parts.commands())
            .commands(
                    PostgresCommands::definitions,
                    (node, parts) -> new PostgresCommands(node.cluster(), parts.postgres()))
            .install(node -> node.hooks()
                    .addSecrets(() -> PostgresSettings.secrets(node.cluster().tables())))
            .settings(() -> Stream.concat(StoreCommands.settings().stream(), PostgresCommands.settings().stream())
                    .toList())
            .build();

    private StoreCapability() {}

    /** @param commands also estimates the stored data of accounts and rooms for their capabilities */
    public record Parts(StoreCommands commands, PostgresAdminOperations postgres) {}
}
