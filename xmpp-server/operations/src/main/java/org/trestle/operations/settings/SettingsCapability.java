package org.trestle.operations.settings;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.cluster.api.TableKind;

/** Declares the settings file, whose sections the other capabilities declare. */
public final class SettingsCapability {
    public static final Capability<NodeContext> DECLARATION = Capability.builder()
            .commands(
                    "settings", SettingsCommands::definitions, node -> new SettingsCommands(node, node.capabilities()))
            .install(SettingsCapability::install)
            // A rollback must not forget which secrets were revoked.
            .table(AppliedEntry.TABLE, TableKind.DURABLE_STATE)
            .secret(StoredSecret.of(
                            "settings-file",
                            "only hashes are stored, but put the new secrets into the files that it refers to; \"settings diff <file>\" names the outdated ones",
                            AppliedEntry.TABLE)
                    .inRows(row -> !AppliedEntry.decode(row).secrets().isEmpty()))
            .alarmCheckedByDoctor(
                    GuessableSecretCheck.SECRET_GUESSABLE,
                    "A stored secret is the predictable output of a tool, such as a header or a template. It keeps working until it is replaced.")
            .build();

    private SettingsCapability() {}

    private static void install(NodeContext node) {
        GuessableSecretCheck secrets = new GuessableSecretCheck(node, node.capabilities());
        node.hooks().add(secrets);
        node.hooks().addAlarms(secrets.alarmSource());
        node.hooks().setChangeDetectors(new ChangeDetectors(node, node.capabilities())::of);
    }
}
