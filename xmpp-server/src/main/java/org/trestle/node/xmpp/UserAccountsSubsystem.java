package org.trestle.node.xmpp;

import java.util.ArrayList;
import java.util.List;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.DataLossGuard;
import org.trestle.node.console.Subsystem;
import org.trestle.node.settings.ClusterWideSettingsStore;
import org.trestle.node.users.UserAccessCommands;
import org.trestle.node.users.UserDeviceCommands;
import org.trestle.node.users.UserSearchCommands;

/** Groups the commands for accounts, contacts, administrators, anonymous login, registration and rooms. */
public final class UserAccountsSubsystem implements Subsystem {
    private final Cluster cluster;
    private final Accounts accounts;
    private final OperatorAccountStore operators;
    private final CallBridges callBridges;
    private final ClusterWideSettingsStore settings;
    private final DataLossGuard.OwnerEstimator store;

    public UserAccountsSubsystem(
            Cluster cluster,
            Accounts accounts,
            OperatorAccountStore operators,
            CallBridges callBridges,
            ClusterWideSettingsStore settings,
            DataLossGuard.OwnerEstimator store) {
        this.cluster = cluster;
        this.accounts = accounts;
        this.operators = operators;
        this.callBridges = callBridges;
        this.settings = settings;
        this.store = store;
    }

    @Override
    public String name() {
        return "accounts";
    }

    @Override
    public List<ConsoleCommand<?>> commands() {
        List<ConsoleCommand<?>> verbs = new ArrayList<>(new UserCommands(cluster, accounts, settings, store).verbs());
        verbs.addAll(new UserSearchCommands(cluster, accounts).commands());
        verbs.addAll(new UserAccessCommands(cluster, accounts).commands());
        verbs.addAll(new UserDeviceCommands(cluster, accounts).commands());
        verbs.addAll(new RosterImportCommands(cluster, accounts).verbs());
        verbs.addAll(new AdminCommands(cluster, accounts).verbs());
        verbs.addAll(new OperatorCommands(cluster, operators, accounts, settings).verbs());
        verbs.addAll(new AnonymousLoginCommands(cluster, settings).verbs());
        verbs.addAll(new MucServiceCommands(cluster, callBridges, settings).verbs());
        verbs.addAll(new RoomAdminCommands(cluster, store).verbs());
        verbs.addAll(new RegistrationAndContactCommands(cluster, settings).verbs());
        verbs.addAll(new PushCommands(cluster, settings).verbs());
        verbs.addAll(new ArchiveEnableDisableCommands(cluster, settings).verbs());
        return verbs;
    }

    public static List<CommandDefinition<?, ?>> definitions() {
        List<CommandDefinition<?, ?>> definitions = new ArrayList<>(UserCommands.definitions());
        definitions.addAll(UserSearchCommands.definitions());
        definitions.addAll(UserAccessCommands.definitions());
        definitions.addAll(UserDeviceCommands.definitions());
        definitions.addAll(RosterImportCommands.definitions());
        definitions.addAll(AdminCommands.definitions());
        definitions.addAll(OperatorCommands.definitions());
        definitions.addAll(AnonymousLoginCommands.definitions());
        definitions.addAll(MucServiceCommands.definitions());
        definitions.addAll(RoomAdminCommands.definitions());
        definitions.addAll(RegistrationAndContactCommands.definitions());
        definitions.addAll(PushCommands.definitions());
        definitions.addAll(ArchiveEnableDisableCommands.definitions());
        return definitions;
    }
}
