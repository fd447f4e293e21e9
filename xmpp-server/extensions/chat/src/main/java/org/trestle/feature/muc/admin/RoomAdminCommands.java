package org.trestle.feature.muc.admin;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.text.Plurals;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.feature.domains.DomainArguments;
import org.trestle.feature.muc.maintenance.OperatorRoomAdministration;
import org.trestle.feature.muc.maintenance.OperatorRoomAdministration.Details;
import org.trestle.feature.muc.maintenance.OperatorRoomAdministration.Member;
import org.trestle.feature.muc.maintenance.OperatorRoomAdministration.Page;
import org.trestle.feature.muc.maintenance.OperatorRoomAdministration.Part;
import org.trestle.feature.muc.maintenance.OperatorRoomAdministration.Summary;
import org.trestle.feature.muc.model.Occupant;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.ChangeScope;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.console.PageOptions;
import org.trestle.runtime.console.ReadBarrier;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** The {@code xmpp room} commands, which list, inspect and destroy rooms, and set their limits. */
public final class RoomAdminCommands {
    private static final int DEFAULT_PAGE_ROOMS = 50;
    private static final int MAX_PAGE_ROOMS = 10_000;
    static final int MAX_LIMIT = 1_000_000;
    private static final int MAX_REASON_CHARS = 1_000;

    private enum Order {
        SIZE,
        ADDRESS
    }

    private record Limits(int occupants, int persistentRooms) {}

    private static final OutputFields<Summary> SUMMARY =
            OutputFields.of(fields -> fields.with("room", OutputSchema.TEXT, Summary::address)
                    .with("bytes", OutputSchema.NUMBER, Summary::bytes)
                    .with("occupants", OutputSchema.NUMBER, room -> (long) room.occupants())
                    .with("persistent", OutputSchema.FLAG, Summary::persistent)
                    .optional("creator", OutputSchema.TEXT, Summary::creator)
                    .optional("name", OutputSchema.TEXT, room -> room.name().isEmpty() ? null : room.name()));

    private static final OutputFields<Page> PAGE =
            OutputFields.of(fields -> fields.with("rooms", OutputSchema.list(SUMMARY), Page::rooms)
                    .with("offset", OutputSchema.NUMBER, page -> (long) page.offset())
                    .with("total", OutputSchema.NUMBER, page -> (long) page.total())
                    .withText(RoomAdminCommands::text));

    private static final OutputFields<Part> PART =
            OutputFields.of(fields -> fields.with("table", OutputSchema.TEXT, Part::table)
                    .with("rows", OutputSchema.NUMBER, part -> (long) part.rows())
                    .with("bytes", OutputSchema.NUMBER, Part::bytes));

    private static final OutputFields<Member> MEMBER =
            OutputFields.of(fields -> fields.with("jid", OutputSchema.TEXT, Member::jid)
                    .with("affiliation", OutputSchema.TEXT, Member::affiliation));

    private static final OutputFields<Occupant> OCCUPANT =
            OutputFields.of(fields -> fields.with("nickname", OutputSchema.TEXT, Occupant::nick)
                    .with("jid", OutputSchema.TEXT, occupant -> occupant.jid().toString())
                    .with("role", OutputSchema.TEXT, occupant -> occupant.role().value())
                    .with("presenceBytes", OutputSchema.NUMBER, occupant ->
                            (long) occupant.content().length()));

    private static final OutputFields<Details> DETAILS = OutputFields.of(fields -> fields.with(
                    "room", OutputSchema.TEXT, room -> room.summary().address())
            .with("name", OutputSchema.TEXT, Details::name)
            .with("bytes", OutputSchema.NUMBER, room -> room.summary().bytes())
            .with("persistent", OutputSchema.FLAG, room -> room.summary().persistent())
            .optional("creator", OutputSchema.TEXT, room -> room.summary().creator())
            .with("public", OutputSchema.FLAG, Details::listed)
            .with("membersOnly", OutputSchema.FLAG, Details::membersOnly)
            .with("passwordProtected", OutputSchema.FLAG, Details::passwordProtected)
            .with("maxOccupants", OutputSchema.NUMBER, room -> (long) room.maxOccupants())
            .with("storage", OutputSchema.list(PART), Details::parts)
            .with("affiliations", OutputSchema.list(MEMBER), Details::affiliations)
            .with("occupants", OutputSchema.list(OCCUPANT), Details::occupants)
            .withText(RoomAdminCommands::text));

    private static final OutputFields<Limits> LIMITS = OutputFields.of(fields -> fields.with(
                    "Occupants per room", "occupants", OutputSchema.NUMBER, limits -> (long) limits.occupants())
            .with("Persistent rooms per account", "persistentRooms", OutputSchema.NUMBER, limits ->
                    (long) limits.persistentRooms()));

    private final Cluster cluster;
    private final DataLossGuard.OwnerEstimator store;

    public RoomAdminCommands(Cluster cluster, DataLossGuard.OwnerEstimator store) {
        this.store = store;
        this.cluster = cluster;
    }

    public static List<CommandDefinition<RoomAdminCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp room list",
                        "[<domain>] [--creator JID] [--search TEXT] [--sort ORDER] [--limit COUNT] [--offset COUNT]",
                        "lists rooms; --search: a part of the address; --sort: size (the largest first; the default) or address",
                        PAGE,
                        RoomAdminCommands::list),
                // This command requires write permission although it changes nothing, because it shows the occupants'
                // real JIDs.
                CommandDefinition.changing(
                        ChangeScope.Fixed.NOTHING,
                        CommandDefinition.change(
                                "xmpp room show",
                                "<room>",
                                "shows the settings, size, affiliations and occupants of a room",
                                DETAILS,
                                RoomAdminCommands::show)),
                CommandDefinition.change(
                        "xmpp room destroy",
                        "<room> [--reason TEXT] [--force]",
                        "removes all occupants from a room and deletes it with its history; a room with archived messages needs --force",
                        RoomAdminCommands::destroy),
                CommandDefinition.readOnly(
                        "xmpp room limits",
                        "",
                        "shows the configurable room limits",
                        LIMITS,
                        RoomAdminCommands::limits),
                CommandDefinition.change(
                        "xmpp room max_occupants",
                        "<count>|default",
                        "sets how many occupants a room may have",
                        (commands, request) -> commands.set(request, ClusterWideSetting.ROOM_OCCUPANTS, 1)),
                CommandDefinition.change(
                        "xmpp room max_persistent",
                        "<count>|default",
                        "sets how many persistent rooms an account may have",
                        (commands, request) -> commands.set(request, ClusterWideSetting.PERSISTENT_ROOMS, 0)));
    }

    private OperatorRoomAdministration directory() {
        return new OperatorRoomAdministration(cluster.tables());
    }

    private Page list(ConsoleRequest request) throws ConsoleException {
        String given = request.argumentOrNull(0);
        String domain = given == null ? null : DomainArguments.canonical(given);
        String creator = request.option("--creator");
        String search = PageOptions.search(request).toLowerCase(Locale.ROOT);
        Order order = PageOptions.choice(request, "--sort", Order.SIZE);
        int limit = PageOptions.limit(request, DEFAULT_PAGE_ROOMS, MAX_PAGE_ROOMS);
        int offset = PageOptions.offset(request);
        ReadBarrier.await(cluster, request);
        Predicate<String> matches =
                address -> address.contains(search) && (domain == null || address.endsWith("@" + domain));
        if (order == Order.ADDRESS && creator == null) {
            return directory().byAddress(domain == null && search.isEmpty() ? null : matches, offset, limit);
        }
        List<Summary> rooms = new ArrayList<>(directory().list(domain));
        rooms.removeIf(room -> !matches.test(room.address()));
        if (creator != null) {
            String wanted =
                    bareJid(creator, "a user, such as alice@example.com").toString();
            rooms.removeIf(room -> !wanted.equals(room.creator()));
        }
        if (order == Order.ADDRESS) {
            rooms.sort(Comparator.comparing(Summary::address));
        }
        return new Page(rooms.stream().skip(offset).limit(limit).toList(), offset, rooms.size());
    }

    private Details show(ConsoleRequest request) throws ConsoleException {
        BareJid room = room(request);
        ReadBarrier.await(cluster, request);
        Details details = directory().describe(room);
        if (details == null) {
            throw missing(room);
        }
        return details;
    }

    private Confirmation destroy(ConsoleRequest request) throws ConsoleException {
        BareJid room = room(request);
        String reason = request.option("--reason");
        if (reason != null && reason.length() > MAX_REASON_CHARS) {
            throw new ConsoleException("--reason may have at most " + MAX_REASON_CHARS + " characters");
        }
        Await.done(cluster.tables().barrier(), Await.CHANGE_TIMEOUT);
        String identity = directory().identity(room);
        if (identity == null) {
            throw missing(room);
        }
        DataLossGuard.check(cluster, request, () -> store.storedDataOf(room.toString()));
        boolean remaining = true;
        while (remaining) {
            remaining = Await.done(
                    OptimisticUpdate.commit(
                            cluster.tables()::commit,
                            () -> {
                                Change step = directory().nextDestructionStep(room, identity, reason);
                                return new Plan<>(step, step != null);
                            },
                            () -> new ConsoleException(
                                    ErrorCategory.BUSY,
                                    "the room " + room + " kept changing while it was being destroyed; try again")),
                    Await.CHANGE_TIMEOUT);
        }
        Await.appliedEverywhere(cluster);
        return Confirmation.of("the room " + room + " was destroyed");
    }

    private Limits limits(ConsoleRequest request) {
        ReadBarrier.await(cluster, request);
        return new Limits(directory().maxOccupants(), directory().maxPersistentRooms());
    }

    private Confirmation set(ConsoleRequest request, ClusterWideSetting<Integer> setting, int min)
            throws ConsoleException {
        String text = request.argument(0);
        Integer count = text.equalsIgnoreCase("default")
                ? null
                : Integer.valueOf(PageOptions.number("the limit", text, min, MAX_LIMIT));
        Await.appliedEverywhere(cluster, setting.set(cluster.tables(), count));
        return Confirmation.of(
                setting.equals(ClusterWideSetting.ROOM_OCCUPANTS)
                        ? "a room may have " + Plurals.count(directory().maxOccupants(), "occupant")
                                + "; nobody is removed"
                        : "an account may have " + Plurals.count(directory().maxPersistentRooms(), "persistent room")
                                + "; existing rooms are kept");
    }

    static BareJid room(ConsoleRequest request) throws ConsoleException {
        return bareJid(request.argument(0), "a room, such as team@conference.example.com");
    }

    private static BareJid bareJid(String text, String expected) throws ConsoleException {
        if (Jid.parseWithEncodedTenant(text) instanceof BareJid jid) {
            return jid;
        }
        throw new ConsoleException("\"" + text + "\" is not the address of " + expected);
    }

    static ConsoleException missing(BareJid room) {
        return new ConsoleException(
                ErrorCategory.MISSING, "there is no room " + room + "; \"xmpp room list\" shows the rooms");
    }

    private static String line(Summary room) {
        return room.address() + ": " + Plurals.count(room.bytes(), "byte") + ", "
                + Plurals.count(room.occupants(), "occupant") + ", "
                + (room.persistent() ? "persistent" : "temporary")
                + (room.creator() == null ? "" : ", created by " + room.creator()) + "\n";
    }

    private static String text(Page page) {
        if (page.rooms().isEmpty()) {
            return page.total() == 0
                    ? "there are no rooms\n"
                    : "the list has only " + Plurals.count(page.total(), "room") + "\n";
        }
        StringBuilder text = new StringBuilder();
        page.rooms().forEach(room -> text.append(line(room)));
        return text + PageOptions.continuation(page.offset(), page.rooms().size(), page.total());
    }

    private static String text(Details room) {
        StringBuilder text = new StringBuilder(line(room.summary()));
        if (!room.name().isEmpty()) {
            // Replace control characters: users choose the room name, and could otherwise inject escape sequences into
            // the operator's terminal.
            text.append("Name: " + room.name().replaceAll("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}]", "?") + "\n");
        }
        text.append("Access: " + (room.listed() ? "public" : "hidden") + (room.membersOnly() ? ", members only" : "")
                + (room.passwordProtected() ? ", password protected" : "") + ", at most "
                + Plurals.count(room.maxOccupants(), "occupant") + "\n");
        text.append("Storage:\n");
        room.parts()
                .forEach(part -> text.append("  " + part.table() + ": " + Plurals.count(part.rows(), "row") + ", "
                        + Plurals.count(part.bytes(), "byte") + "\n"));
        text.append(room.affiliations().isEmpty() ? "" : "Affiliations:\n");
        room.affiliations().forEach(member -> text.append("  " + member.jid() + ": " + member.affiliation() + "\n"));
        text.append(room.occupants().isEmpty() ? "" : "Occupants:\n");
        room.occupants()
                .forEach(occupant -> text.append("  " + occupant.nick() + ": " + occupant.jid() + ", "
                        + occupant.role().value() + ", presence of "
                        + Plurals.count(occupant.content().length(), "byte")
                        + "\n"));
        return text.toString();
    }
}
