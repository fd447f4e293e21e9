package org.trestle.feature.muc.admin;

import static org.trestle.admin.capability.SettingType.ACCOUNT;
import static org.trestle.admin.capability.SettingType.FLAG;
import static org.trestle.admin.capability.SettingType.choice;
import static org.trestle.admin.capability.SettingType.number;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.trestle.admin.capability.NodeContext;
import org.trestle.admin.capability.SettingType;
import org.trestle.admin.capability.SettingType.Trait;
import org.trestle.admin.capability.SettingsSection;
import org.trestle.admin.capability.SettingsSection.Draft;
import org.trestle.admin.capability.SettingsSection.Stage;
import org.trestle.admin.capability.SettingsSection.View;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.domains.DomainArguments;
import org.trestle.feature.domains.MucServiceDomains;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.store.RoomCreationSettings;
import org.trestle.feature.muc.store.RoomCreationSettings.Defaults;
import org.trestle.feature.muc.store.RoomMemoryQuotaCalculator;
import org.trestle.feature.muc.store.RoomStore;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** Declares the MUC services, the policy for rooms, and the rooms of the operators in the settings file. */
public final class RoomSections {

    /** Returns the affiliations of a room without those that another capability derives and maintains. */
    @FunctionalInterface
    public interface OwnAffiliations {
        Map<String, Affiliation> of(Tables tables, String address, Room room);
    }

    private record StoredRoom(RoomConfig config, boolean archived, Map<String, Affiliation> affiliations) {
        List<String> with(Affiliation affiliation) {
            return affiliations.keySet().stream()
                    .filter(jid -> affiliations.get(jid) == affiliation)
                    .sorted()
                    .toList();
        }
    }

    private RoomSections() {}

    public static List<SettingsSection<?>> all(OwnAffiliations affiliations) {
        return List.of(services(), policy(), defaults(), rooms(affiliations));
    }

    private static SettingsSection<?> services() {
        return SettingsSection.named(
                        "room-services", SettingType.of("domain", DomainArguments::canonical), RoomSections::servicesOf)
                .storedIn(MucServiceDomains.TABLE)
                .field("enabled", FLAG, enabled -> enabled)
                .check(service -> {
                    if (service.exists("domains", service.name())
                            && !service.text("enabled").equals("false")) {
                        throw new ConsoleException("this is a user domain, and a MUC service needs its own");
                    }
                })
                .add("xmpp muc add <>")
                .toggle("enabled", "xmpp muc add <>", "xmpp muc del <>");
    }

    /** Only the deviations from the default, which is one service for each domain, are exported. */
    private static View<Boolean> servicesOf(NodeContext node) {
        Tables tables = node.cluster().tables();
        Set<String> enabled = MucServiceDomains.all(tables, node.settings().domainNames());
        Set<String> defaults = node.settings().domainNames().stream()
                .map(domain -> "conference." + domain)
                .collect(Collectors.toSet());
        return new View<>(
                () -> tables.rows(MucServiceDomains.TABLE).stream()
                        .map(Row::key)
                        .filter(name -> enabled.contains(name) != defaults.contains(name))
                        .toList(),
                name -> (enabled.contains(name) || tables.get(MucServiceDomains.TABLE, name) != null)
                        ? enabled.contains(name)
                        : null);
    }

    private static SettingsSection<?> policy() {
        return SettingsSection.<Tables>single(
                        "room-policy", node -> node.cluster().tables())
                .field(
                        "creators",
                        choice("everyone", "accounts", "admins"),
                        tables -> RoomCreationSettings.creators(tables).word())
                .field(
                        "max-occupants",
                        number(1, RoomAdminCommands.MAX_LIMIT).unsetBy("default"),
                        ClusterWideSetting.ROOM_OCCUPANTS::get)
                .field(
                        "max-persistent",
                        number(0, RoomAdminCommands.MAX_LIMIT).unsetBy("default"),
                        ClusterWideSetting.PERSISTENT_ROOMS::get)
                .change("xmpp room creators allow <creators>")
                .change("xmpp room max_occupants <max-occupants>")
                .change("xmpp room max_persistent <max-persistent>");
    }

    private static SettingsSection<?> defaults() {
        return SettingsSection.<Defaults>single(
                        "room-defaults",
                        node -> RoomCreationSettings.defaults(node.cluster().tables()))
                .field("persistent", FLAG, Defaults::persistent)
                .field("public", FLAG, Defaults::listed)
                .field("members-only", FLAG, Defaults::membersOnly)
                .field("moderated", FLAG, Defaults::moderated)
                .field("non-anonymous", FLAG, Defaults::nonAnonymous)
                .field("archive", FLAG, Defaults::archived)
                .field("history", number(0, RoomConfig.MAX_HISTORY_MESSAGES), Defaults::historyLength)
                .change("xmpp room defaults set");
    }

    /** Rooms and bans are never pruned. Other affiliations are only if the file has given them, because moderators give them too. */
    private static SettingsSection<?> rooms(OwnAffiliations affiliations) {
        SettingType text =
                SettingType.text(RoomModerationCommands.MAX_SETTING_CHARS).unsetBy("");
        SettingType users = ACCOUNT.with(Trait.MAY_BE_UNKNOWN).list();
        return SettingsSection.<StoredRoom>named("rooms", SettingType.ROOM, node -> roomsOf(node, affiliations))
                .inStage(Stage.MEMBERSHIPS)
                .storedIn(RoomStore.ROOMS, "of-room.ban-reasons")
                .field("name", text, room -> room.config().name())
                .field("description", text, room -> room.config().description())
                .field("public", FLAG, room -> room.config().listed())
                .field("members-only", FLAG, room -> room.config().membersOnly())
                .field("moderated", FLAG, room -> room.config().moderated())
                .field("non-anonymous", FLAG, room -> room.config().nonAnonymous())
                .field("archive", FLAG, StoredRoom::archived)
                .field(
                        "history",
                        number(0, RoomConfig.MAX_HISTORY_MESSAGES),
                        room -> room.config().historyLength())
                .field(
                        "max-occupants",
                        number(0, RoomAdminCommands.MAX_LIMIT),
                        room -> room.config().maxOccupants())
                .field("owners", users, room -> room.with(Affiliation.OWNER))
                .field("admins", users, room -> room.with(Affiliation.ADMIN))
                .field("members", users, room -> room.with(Affiliation.MEMBER))
                .field(
                        "outcasts",
                        SettingType.of(
                                        "JID or domain",
                                        jid -> Jid.of(jid).bare().toString())
                                .list(),
                        room -> room.with(Affiliation.OUTCAST))
                .check(RoomSections::checkRoom)
                .add("xmpp room create <>")
                .change("xmpp room set <>")
                .addItems("xmpp room affiliate <> <owners> owner")
                .addItems("xmpp room affiliate <> <admins> admin")
                .addItems("xmpp room affiliate <> <members> member")
                .addItems("xmpp room affiliate <> <outcasts> outcast")
                .removeItems("xmpp room affiliate <> <owners> none")
                .removeItems("xmpp room affiliate <> <admins> none")
                .removeItems("xmpp room affiliate <> <members> none")
                .sparingItems()
                .withAccess(access -> access.neverEmpty("owners"));
    }

    /** A room that no user has created is recorded as its own creator. */
    private static View<StoredRoom> roomsOf(NodeContext node, OwnAffiliations affiliations) {
        Tables tables = node.cluster().tables();
        Set<String> services = MucServiceDomains.all(tables, node.settings().domainNames());
        return new View<>(
                () -> tables.rows(RoomStore.ROOMS).stream()
                        .map(Row::key)
                        .filter(address -> address.equals(RoomMemoryQuotaCalculator.creator(tables, address, null))
                                && services.contains(BareJid.of(address).domain()))
                        .toList(),
                address -> {
                    Row row = tables.get(RoomStore.ROOMS, address);
                    Room room = row == null ? null : Room.decode(row);
                    return room == null || !room.config().persistent()
                            ? null
                            : new StoredRoom(room.config(), room.archived(), affiliations.of(tables, address, room));
                });
    }

    private static void checkRoom(Draft<StoredRoom> room) throws ConsoleException {
        String service = BareJid.of(room.name()).domain();
        if (!DomainArguments.hostsRooms(room, service)) {
            throw new ConsoleException(
                    service + " hosts no rooms; add it to the section room-services, or correct the name");
        }
        if (room.stored() == null && room.node().cluster().tables().get(RoomStore.ROOMS, room.name()) != null) {
            throw new ConsoleException("a temporary room has this address; \"xmpp room set " + room.name()
                    + " --persistent on\" keeps it");
        }
        room.requireDisjoint("owners", "admins", "members", "outcasts");
    }
}
