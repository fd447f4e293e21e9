package org.trestle.feature.groups;

import static org.trestle.admin.capability.SettingType.ACCOUNT;
import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.SERVED_DOMAIN;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Stage;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.auth.accounts.AccountException;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.runtime.shell.ConsoleException;

/** Declares the groups in the settings file, except those from LDAP. */
public final class GroupSections {

    public static final SettingType GROUP = SettingType.of("group", text -> checked(GroupStore::checkedName, text))
            .comparedBy(GroupStore::nameKey);

    private interface Validator {
        String check(String text) throws AccountException;
    }

    private record StoredGroup(Group group, List<String> members, Map<String, Affiliation> rooms) {
        List<String> namedMembers() {
            return members.stream()
                    .filter(jid -> !group.includesAutomatically(jid))
                    .toList();
        }

        List<String> roomsWith(Affiliation affiliation) {
            return rooms.keySet().stream()
                    .filter(room -> rooms.get(room) == affiliation)
                    .toList();
        }
    }

    private GroupSections() {}

    static List<SettingsSection<?>> all() {
        SettingsSection<StoredGroup> groups = SettingsSection.named("groups", GROUP, GroupSections::groupsOf)
                .inStage(Stage.MEMBERSHIPS)
                .storedIn(GroupStore.TABLE, GroupStore.NAMES, Membership.TABLE, RoomGroups.TABLE)
                .field(
                        "description",
                        SettingType.of("text", text -> checked(GroupStore::checkedDescription, text))
                                .with(SettingType.Trait.PROSE)
                                .orNone(),
                        each -> each.group().description())
                .field("roster", FLAG, each -> each.group().sharedRoster())
                .field(
                        "all-accounts",
                        SERVED_DOMAIN.orNone(),
                        each -> each.group().allAccountsOf())
                .field("members", ACCOUNT.list(), StoredGroup::namedMembers)
                .check(GroupSections::check)
                .add("xmpp group add <>")
                .change("xmpp group set <>")
                .addItems("xmpp group member add <> <members>")
                .removeItems("xmpp group member del <> <members>")
                .remove("xmpp group del <>")
                .identifiedBy(each -> each.group().id())
                .withAccess(access -> access.grant("all-accounts", null));
        List<Affiliation> affiliations = List.of(Affiliation.OWNER, Affiliation.ADMIN, Affiliation.MEMBER);
        for (Affiliation each : affiliations) {
            groups.field(each.value() + "-of", SettingType.ROOM.naming("rooms").list(), group -> group.roomsWith(each))
                    .addItems("xmpp group room add <> <" + each.value() + "-of> --affiliation=" + each.value());
        }
        // Removals come last, so that a room which moves to another list keeps its occupants.
        affiliations.forEach(each -> groups.removeItems("xmpp group room del <> <" + each.value() + "-of>"));
        return List.of(groups);
    }

    private static void check(SettingsSection.Draft<StoredGroup> group) throws ConsoleException {
        group.requireDisjoint("owner-of", "admin-of", "member-of");
        for (String member : group.given("members")) {
            if (member.endsWith("@" + group.text("all-accounts"))) {
                throw new ConsoleException("all-accounts includes " + member + "; remove it from members");
            }
        }
    }

    private static String checked(Validator validator, String text) throws ConsoleException {
        try {
            return validator.check(text);
        } catch (AccountException invalid) {
            throw new ConsoleException(invalid.operatorMessage(), invalid);
        }
    }

    private static View<StoredGroup> groupsOf(NodeContext node) {
        Tables tables = node.cluster().tables();
        GroupStore store = new GroupStore(node.cluster());
        GroupSnapshot snapshot = new GroupSnapshot(tables);
        Map<String, Map<String, Affiliation>> rooms = new HashMap<>();
        for (Row row : tables.rows(RoomGroups.TABLE)) {
            RoomGroups.decode(row)
                    .groups()
                    .forEach((id, affiliation) ->
                            rooms.computeIfAbsent(id, first -> new TreeMap<>()).put(row.key(), affiliation));
        }
        return new View<>(
                () -> store.list().stream()
                        .filter(group -> group.directory() == null)
                        .map(Group::name)
                        .toList(),
                name -> {
                    Group group = store.find(name);
                    return group == null || group.directory() != null
                            ? null
                            : new StoredGroup(
                                    group, snapshot.members(group.id()), rooms.getOrDefault(group.id(), Map.of()));
                });
    }

    /** Returns the affiliations that a room would have without its groups. */
    public static Map<String, Affiliation> ownAffiliations(Tables tables, String address, Room room) {
        Map<String, Affiliation> own = new HashMap<>(room.affiliations());
        Row row = tables.get(RoomGroups.TABLE, address);
        if (row != null) {
            RoomGroups.decode(row)
                    .grants()
                    .forEach((account, grant) ->
                            own.computeIfPresent(account, (same, current) -> grant.withoutGroups(current)));
        }
        return own;
    }
}
