package org.trestle.operations.xmpp;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;

import java.util.List;
import org.trestle.admin.capability.Capability;
import org.trestle.auth.accounts.OperatorAccountStore;

/** Declares the accounts for the web console, the HTTP API and SSH. */
public final class OperatorCapability {
    public static final Capability<OperatorAccountStore> DECLARATION = Capability.builder(OperatorAccountStore.class)
            .commands(
                    "user",
                    OperatorCommands::definitions,
                    (node, operators) ->
                            new OperatorCommands(node.cluster(), operators, node.accounts(), node.settings()))
            .settings(() -> List.of(AccountSections.operators()))
            .table("operators", CONFIGURATION)
            .build();

    private OperatorCapability() {}
}
