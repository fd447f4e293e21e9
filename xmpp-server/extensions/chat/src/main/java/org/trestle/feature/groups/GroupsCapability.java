package org.trestle.feature.groups;

import static org.trestle.cluster.api.TableKind.CONFIGURATION;
import static org.trestle.cluster.api.TableKind.DURABLE_STATE;

import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.NodeContext;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.pubsub.PubSubFeature;
import org.trestle.feature.roster.RosterFeature;

/** Registers groups with the node. */
public final class GroupsCapability {
    public static final Capability<GroupSyncTask> DECLARATION = Capability.builder(GroupSyncTask.class)
            .feature((earlier, parts) -> new GroupRoomsFeature(
                    Capability.find(earlier, MucFeature.class), Capability.find(earlier, PubSubFeature.class)))
            .featureAfter(RosterFeature.class, GroupRostersFeature::new)
            .commands(
                    "xmpp group",
                    GroupCommands::definitions,
                    (node, sync) -> new GroupCommands(node.cluster(), node.settings(), sync))
            .helpAfter("xmpp user import-contacts")
            .install(GroupsCapability::install)
            .settings(GroupSections::all)
            .table(GroupStore.TABLE, CONFIGURATION)
            .table(GroupStore.NAMES, CONFIGURATION)
            .table(Membership.TABLE, CONFIGURATION)
            .table(RoomGroups.TABLE, CONFIGURATION)
            .table(GroupBookmarkSync.TABLE, DURABLE_STATE)
            .backupRule(new GroupAccess())
            .access(GroupAccess::grantsOf, Membership.TABLE, "of-account.shared-contacts", RoomGroups.TABLE)
            .alarm(
                    GroupSyncTask.GROUP_SYNC_INCOMPLETE,
                    "A roster or a room has no space for all members of its groups.")
            .build();

    private GroupsCapability() {}

    private static void install(NodeContext node, GroupSyncTask sync) {
        node.hooks().addAlarms(sync);
        node.hooks().closeWithNode("synchronization of groups", sync);
    }
}
