package org.trestle.feature.groups;

import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.prep.CredentialNormalizer;
import org.trestle.base.text.Plurals;
import org.trestle.base.text.TerminalEscaper;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.domains.MucServiceDomains;
import org.trestle.feature.muc.maintenance.PersistentRoomImporter;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp group} commands. */
public final class GroupCommands {
    private static final int DEFAULT_PAGE_GROUPS = 200;

    private enum RoomAffiliation {
        OWNER,
        ADMIN,
        MEMBER
    }

    private enum Switch {
        ON,
        OFF
    }

    private record Summary(Group group, int size) {}

    private record Page(List<Summary> groups, int offset, int total) {}

    private record Details(Group group, List<String> members, Map<String, Affiliation> rooms) {}

    private static final OutputFields<Summary> SUMMARY = OutputFields.of(fields -> fields.with(
                    "group", OutputSchema.TEXT, summary -> summary.group().qualifiedName())
            .with("description", OutputSchema.TEXT, summary -> summary.group().description())
            .with("sharedRoster", OutputSchema.FLAG, summary -> summary.group().sharedRoster())
            .optional("directory", OutputSchema.TEXT, summary -> summary.group().directory())
            .optional(
                    "allAccountsOf",
                    OutputSchema.TEXT,
                    summary -> summary.group().allAccountsOf())
            .with("members", OutputSchema.NUMBER, Summary::size));

    private static final OutputFields<Page> PAGE =
            OutputFields.of(fields -> fields.with("groups", OutputSchema.list(SUMMARY), Page::groups)
                    .with("offset", OutputSchema.NUMBER, Page::offset)
                    .with("total", OutputSchema.NUMBER, Page::total)
                    .withText(GroupCommands::text));

    private static final OutputFields<Details> LABELLED = OutputFields.of(fields -> fields.with(
                    "Group",
                    "group",
                    OutputSchema.TEXT,
                    details -> details.group().qualifiedName())
            .optional(
                    "Description",
                    "description",
                    OutputSchema.TEXT,
                    details -> details.group().description().isEmpty()
                            ? null
                            : details.group().description())
            .with(
                    "Shared roster",
                    "sharedRoster",
                    OutputSchema.FLAG,
                    details -> details.group().sharedRoster())
            .optional(
                    "LDAP directory",
                    "directory",
                    OutputSchema.TEXT,
                    details -> details.group().directory())
            .optional(
                    "All accounts",
                    "allAccountsOf",
                    OutputSchema.TEXT,
                    details -> details.group().allAccountsOf())
            .with("Members", "members", OutputSchema.column(OutputSchema.TEXT), Details::members));

    private static final OutputFields<Details> DETAILS = LABELLED.with(
                    "rooms", OutputSchema.map(OutputSchema.TEXT), GroupCommands::affiliations)
            .withText(details -> LABELLED.with(
                            "Rooms",
                            "rooms",
                            OutputSchema.column(OutputSchema.TEXT),
                            all -> all.rooms().entrySet().stream()
                                    .map(room -> room.getKey() + " ("
                                            + room.getValue().value() + ")")
                                    .toList())
                    .text(details));

    private final Cluster cluster;
    private final ClusterWideSettingsStore settings;
    private final GroupStore groups;
    private final GroupSyncTask sync;

    public GroupCommands(Cluster cluster, ClusterWideSettingsStore settings, GroupSyncTask sync) {
        this.cluster = cluster;
        this.settings = settings;
        this.groups = new GroupStore(cluster);
        this.sync = sync;
    }

    public static List<CommandDefinition<GroupCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp group add",
                        "<group> [--description TEXT] [--roster SWITCH] [--all-accounts DOMAIN]",
                        "adds a group, whose members are each other's contacts unless --roster is off; with --all-accounts, every account of the domain is a member",
                        GroupCommands::add),
                CommandDefinition.readOnly(
                        "xmpp group list",
                        "[--search TEXT] [--member JID] [--limit COUNT] [--offset COUNT]",
                        "lists the groups, including those from LDAP",
                        PAGE,
                        GroupCommands::list),
                CommandDefinition.readOnly(
                        "xmpp group show",
                        "<group>",
                        "shows the members and rooms of a group",
                        DETAILS,
                        GroupCommands::show),
                CommandDefinition.change(
                        "xmpp group set",
                        "<group> [--name NAME] [--description TEXT] [--roster SWITCH] [--all-accounts DOMAIN]",
                        "renames or changes a group; the value none removes the description, or ends --all-accounts",
                        GroupCommands::set),
                CommandDefinition.change(
                        "xmpp group del",
                        "<group>",
                        "deletes a group, and takes back the contacts and rights that it gave; keeps the accounts",
                        GroupCommands::del),
                CommandDefinition.change(
                        "xmpp group member add",
                        "<group> <jid>…",
                        "adds accounts to a group",
                        GroupCommands::addMembers),
                CommandDefinition.change(
                        "xmpp group member del",
                        "<group> <jid>…",
                        "removes accounts from a group",
                        GroupCommands::removeMembers),
                CommandDefinition.change(
                        "xmpp group room add",
                        "<group> <room> [--affiliation AFFILIATION]",
                        "makes the members of a group the members (default), admins or owners of a room; a missing room is created as a private one",
                        GroupCommands::addRoom),
                CommandDefinition.change(
                        "xmpp group room del",
                        "<group> <room>",
                        "takes back the affiliations that a group gave in a room; keeps the room",
                        GroupCommands::removeRoom));
    }

    private Confirmation add(ConsoleRequest request) throws ConsoleException {
        String domain = allAccountsOption(request);
        Group group = Await.appliedEverywhere(
                cluster,
                groups.add(
                        request.argument(0),
                        Objects.requireNonNullElse(request.option("--description"), ""),
                        PageOptions.choice(request, "--roster", Switch.ON) == Switch.ON));
        if (domain == null) {
            return Confirmation.of("group " + group.name() + " added");
        }
        await(groups.includeAllAccounts(group, domain));
        return synchronize(request, "group " + group.name() + " added");
    }

    /** Returns the domain that {@code --all-accounts} names, or null if the option is absent or none. */
    private @Nullable String allAccountsOption(ConsoleRequest request) throws ConsoleException {
        String typed = request.option("--all-accounts");
        if (typed == null || typed.equalsIgnoreCase("none")) {
            return null;
        }
        if (Jid.parse(typed) instanceof DomainJid domain
                && settings.domainNames().contains(domain.domain())) {
            return domain.domain();
        }
        throw new ConsoleException(
                ErrorCategory.MISSING,
                "\"" + typed
                        + "\" is not a domain of this server; nothing was changed; \"xmpp multi_domain list\" shows the domains");
    }

    private Page list(ConsoleRequest request) throws ConsoleException {
        String search = PageOptions.search(request).toLowerCase(Locale.ROOT);
        int limit = PageOptions.limit(request, DEFAULT_PAGE_GROUPS, GroupStore.MAX_GROUPS);
        int offset = PageOptions.offset(request);
        String member = request.option("--member");
        ReadBarrier.await(cluster, request);
        GroupSnapshot snapshot = new GroupSnapshot(cluster.tables());
        List<Group> matches = (member == null ? groups.list() : snapshot.groupsOf(account(member)))
                .stream()
                        .filter(group ->
                                group.qualifiedName().toLowerCase(Locale.ROOT).contains(search))
                        .toList();
        return new Page(
                matches.stream()
                        .skip(offset)
                        .limit(limit)
                        .map(group ->
                                new Summary(group, snapshot.members(group.id()).size()))
                        .toList(),
                offset,
                matches.size());
    }

    private Details show(ConsoleRequest request) throws ConsoleException {
        ReadBarrier.await(cluster, request);
        Group group = groups.require(request.argument(0));
        return new Details(group, groups.members(group), sync.rooms().roomsOf(group));
    }

    private Confirmation set(ConsoleRequest request) throws ConsoleException {
        if (Stream.of("--name", "--description", "--roster", "--all-accounts").noneMatch(request::has)) {
            throw new ConsoleException("no option says what to change; \"xmpp group set --help\" lists them");
        }
        String description = request.option("--description");
        String domain = allAccountsOption(request);
        Group group = await(groups.change(
                group(request),
                request.option("--name"),
                "none".equalsIgnoreCase(description) ? "" : description,
                request.has("--roster") ? PageOptions.choice(request, "--roster", Switch.ON) == Switch.ON : null));
        if (request.has("--all-accounts")) {
            await(groups.includeAllAccounts(group, domain));
        }
        return synchronize(request, "group " + group.qualifiedName() + " changed");
    }

    private Confirmation del(ConsoleRequest request) throws ConsoleException {
        return synchronize(
                request, "group " + await(groups.delete(group(request))).qualifiedName() + " deleted");
    }

    private Confirmation addMembers(ConsoleRequest request) throws ConsoleException {
        Group group = group(request);
        await(groups.addMembers(group, accounts(request)));
        return synchronize(request, size(group));
    }

    private Confirmation removeMembers(ConsoleRequest request) throws ConsoleException {
        Group group = group(request);
        List<String> accounts = accounts(request);
        for (String account : accounts) {
            if (!GroupStore.idsOf(cluster.tables(), account).contains(group.id())) {
                throw new ConsoleException(
                        ErrorCategory.MISSING,
                        account + " is not a member of " + group.qualifiedName() + "; nothing was changed");
            }
        }
        await(groups.removeMembers(group, accounts));
        return synchronize(request, size(group));
    }

    private Confirmation addRoom(ConsoleRequest request) throws ConsoleException {
        Group group = group(request);
        BareJid address = room(request);
        // A repetition without the option keeps what an operator has granted.
        Affiliation affiliation = request.has("--affiliation")
                ? Affiliation.valueOf(PageOptions.choice(request, "--affiliation", RoomAffiliation.MEMBER)
                        .name())
                : sync.rooms().roomsOf(group).getOrDefault(address.toString(), Affiliation.MEMBER);
        PersistentRoomImporter rooms = new PersistentRoomImporter(cluster, new SecureRandom());
        Room room = rooms.find(address);
        boolean created = room == null && createRoom(rooms, address, group);
        if (room != null && !room.config().persistent()) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the room " + address + " is temporary and ends with its last occupant; make it persistent first");
        }
        await(sync.rooms().set(address.toString(), group, affiliation));
        if (sync.rooms().roomsOf(group).get(address.toString()) != affiliation) {
            throw new ConsoleException(
                    ErrorCategory.BUSY, "the room or the group was deleted at the same moment; try again");
        }
        return synchronize(
                request,
                "the members of " + group.qualifiedName() + " are " + affiliation.value() + "s of "
                        + (created ? "the new private room " : "") + address
                        + (created && affiliation != Affiliation.OWNER
                                ? "; name its owner with \"xmpp room affiliate " + address + " <jid> owner\""
                                : ""));
    }

    /** Creates a room with the settings that clients need for OMEMO. Returns false if somebody else was faster. */
    private boolean createRoom(PersistentRoomImporter rooms, BareJid address, Group group) throws ConsoleException {
        Set<String> services = MucServiceDomains.all(cluster.tables(), settings.domainNames());
        if (!services.contains(address.domain())) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    address.domain() + " hosts no rooms; \"xmpp muc list\" shows the domains that do");
        }
        RoomConfig config = new RoomConfig(
                group.name(),
                "",
                "",
                true,
                false,
                true,
                false,
                true,
                false,
                true,
                "",
                0,
                RoomConfig.DEFAULT.historyLength());
        Room room = rooms.newRoom(config, RoomPrivacySettings.DEFAULT, true, Map.of());
        return await(sync.rooms().create(address, room)).applied();
    }

    private Confirmation removeRoom(ConsoleRequest request) throws ConsoleException {
        Group group = group(request);
        String room = room(request).toString();
        if (!sync.rooms().roomsOf(group).containsKey(room)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    group.qualifiedName() + " has no affiliation with " + room
                            + "; \"xmpp group show\" lists its rooms");
        }
        await(sync.rooms().set(room, group, Affiliation.NONE));
        return synchronize(request, group.qualifiedName() + " no longer has an affiliation with " + room);
    }

    /** Updates rosters and rooms, so that they are current when the command returns, and reports what is not. */
    private Confirmation synchronize(ConsoleRequest request, String done) throws ConsoleException {
        boolean more = Await.appliedEverywhere(cluster, sync.run());
        sync.problems().forEach(request::progress);
        return Confirmation.of(more ? done + "; further rosters follow in the background" : done);
    }

    private String size(Group group) {
        return "group " + group.qualifiedName() + " has "
                + Plurals.count(groups.members(group).size(), "member");
    }

    private Group group(ConsoleRequest request) throws ConsoleException {
        await(cluster.tables().barrier());
        return groups.require(request.argument(0));
    }

    private List<String> accounts(ConsoleRequest request) throws ConsoleException {
        List<String> accounts = new ArrayList<>();
        for (String typed : request.arguments().subList(1, request.arguments().size())) {
            accounts.add(account(typed));
        }
        return accounts;
    }

    private static String account(String typed) throws ConsoleException {
        try {
            return CredentialNormalizer.bareJid(typed);
        } catch (IllegalArgumentException invalid) {
            throw new ConsoleException(String.valueOf(invalid.getMessage()), invalid);
        }
    }

    private static BareJid room(ConsoleRequest request) throws ConsoleException {
        if (Jid.parse(request.argument(1)) instanceof BareJid room) {
            return room;
        }
        throw new ConsoleException(
                "\"" + request.argument(1) + "\" is not the address of a room, such as team@conference.example.com");
    }

    private static <T> T await(CompletionStage<T> stage) throws ConsoleException {
        return Await.done(stage, Await.CHANGE_TIMEOUT);
    }

    private static Map<String, String> affiliations(Details details) {
        Map<String, String> values = new TreeMap<>();
        details.rooms().forEach((room, affiliation) -> values.put(room, affiliation.value()));
        return values;
    }

    private static String text(Page page) {
        if (page.groups().isEmpty()) {
            return "no groups; add one with \"xmpp group add <group>\"\n";
        }
        StringBuilder text = new StringBuilder();
        for (Summary summary : page.groups()) {
            Group group = summary.group();
            text.append(TerminalEscaper.of(group.qualifiedName()) + ": " + Plurals.count(summary.size(), "member")
                    + (group.sharedRoster() ? ", shared roster" : "")
                    + (group.directory() == null ? "" : ", from LDAP") + "\n");
        }
        return text + PageOptions.continuation(page.offset(), page.groups().size(), page.total());
    }
}
