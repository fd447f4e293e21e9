package org.trestle.node.xmpp;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.trestle.auth.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.node.console.Await;
import org.trestle.node.console.CommandDefinition;
import org.trestle.node.console.Confirmation;
import org.trestle.node.console.ConsoleCommand;
import org.trestle.node.console.Fields;
import org.trestle.node.console.PageOptions;
import org.trestle.node.console.ReadBarrier;
import org.trestle.node.console.Request;
import org.trestle.node.console.Schema;
import org.trestle.node.shell.ConsoleException;
import org.trestle.xmpp.feature.muc.maintenance.RoomDirectory;
import org.trestle.xmpp.feature.muc.maintenance.RoomDirectory.Details;
import org.trestle.xmpp.feature.muc.maintenance.RoomDirectory.Member;
import org.trestle.xmpp.feature.muc.maintenance.RoomDirectory.Page;
import org.trestle.xmpp.feature.muc.maintenance.RoomDirectory.Part;
import org.trestle.xmpp.feature.muc.maintenance.RoomDirectory.Summary;
import org.trestle.xmpp.feature.muc.model.Occupant;
import org.trestle.xmpp.jid.BareJid;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.policy.Setting;

/** The {@code xmpp room} commands, which list, inspect and destroy rooms, and set their limits. */
public final class RoomAdminCommands {
    private static final int DEFAULT_PAGE_ROOMS = 50;
    private static final int MAX_PAGE_ROOMS = 10_000;
    private static final int MAX_LIMIT = 1_000_000;
    private static final int MAX_REASON_CHARS = 1_000;
    private static final int MAX_CONFLICTS = 100;

    private enum Order {
        SIZE,
        ADDRESS
    }

    private record Limits(int occupants, int persistentRooms) {}

    private static final Fields<Summary> SUMMARY = Fields.<Summary>of()
            .with("room", Schema.TEXT, Summary::address)
            .with("bytes", Schema.NUMBER, Summary::bytes)
            .with("occupants", Schema.NUMBER, room -> (long) room.occupants())
            .with("persistent", Schema.FLAG, Summary::persistent)
            .optional("creator", Schema.TEXT, Summary::creator)
            .optional("name", Schema.TEXT, room -> room.name().isEmpty() ? null : room.name());

    private static final Fields<Page> PAGE = Fields.<Page>of()
            .with("rooms", Schema.list(SUMMARY), Page::rooms)
            .with("offset", Schema.NUMBER, page -> (long) page.offset())
            .with("total", Schema.NUMBER, page -> (long) page.total())
            .withText(RoomAdminCommands::text);

    private static final Fields<Part> PART = Fields.<Part>of()
            .with("table", Schema.TEXT, Part::table)
            .with("rows", Schema.NUMBER, part -> (long) part.rows())
            .with("bytes", Schema.NUMBER, Part::bytes);

    private static final Fields<Member> MEMBER = Fields.<Member>of()
            .with("jid", Schema.TEXT, Member::jid)
            .with("affiliation", Schema.TEXT, Member::affiliation);

    private static final Fields<Occupant> OCCUPANT = Fields.<Occupant>of()
            .with("nickname", Schema.TEXT, Occupant::nick)
            .with("jid", Schema.TEXT, occupant -> occupant.jid().toString())
            .with("role", Schema.TEXT, occupant -> occupant.role().value())
            .with("presenceBytes", Schema.NUMBER, occupant -> (long) occupant.presence().length);

    private static final Fields<Details> DETAILS = Fields.<Details>of()
            .with("room", Schema.TEXT, room -> room.summary().address())
            .with("name", Schema.TEXT, Details::name)
            .with("bytes", Schema.NUMBER, room -> room.summary().bytes())
            .with("persistent", Schema.FLAG, room -> room.summary().persistent())
            .optional("creator", Schema.TEXT, room -> room.summary().creator())
            .with("public", Schema.FLAG, Details::listed)
            .with("membersOnly", Schema.FLAG, Details::membersOnly)
            .with("passwordProtected", Schema.FLAG, Details::passwordProtected)
            .with("maxOccupants", Schema.NUMBER, room -> (long) room.maxOccupants())
            .with("storage", Schema.list(PART), Details::parts)
            .with("affiliations", Schema.list(MEMBER), Details::affiliations)
            .with("occupants", Schema.list(OCCUPANT), Details::occupants)
            .withText(RoomAdminCommands::text);

    private static final Fields<Limits> LIMITS = Fields.<Limits>of()
            .with("Occupants per room", "occupants", Schema.NUMBER, limits -> (long) limits.occupants())
            .with("Persistent rooms per account", "persistentRooms", Schema.NUMBER, limits ->
                    (long) limits.persistentRooms());

    private final Cluster cluster;

    public RoomAdminCommands(Cluster cluster) {
        this.cluster = cluster;
    }

    public List<ConsoleCommand<?>> verbs() {
        return CommandDefinition.bind(definitions(), this);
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
                CommandDefinition.change(
                        "xmpp room show",
                        "<room>",
                        "shows the settings, size, affiliations and occupants of a room",
                        DETAILS,
                        RoomAdminCommands::show),
                CommandDefinition.change(
                        "xmpp room destroy",
                        "<room> [--reason TEXT]",
                        "removes all occupants from a room and deletes it with its history",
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
                        (commands, request) -> commands.set(request, Setting.ROOM_OCCUPANTS, 1)),
                CommandDefinition.change(
                        "xmpp room max_persistent",
                        "<count>|default",
                        "sets how many persistent rooms an account may have",
                        (commands, request) -> commands.set(request, Setting.PERSISTENT_ROOMS, 0)));
    }

    private RoomDirectory directory() {
        return new RoomDirectory(cluster.tables());
    }

    private Page list(Request request) throws ConsoleException {
        String given = request.argumentOrNull(0);
        String domain = given == null ? null : DomainCommands.canonical(given);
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

    private Details show(Request request) throws ConsoleException {
        BareJid room = room(request);
        ReadBarrier.await(cluster, request);
        Details details = directory().describe(room);
        if (details == null) {
            throw missing(room);
        }
        return details;
    }

    private Confirmation destroy(Request request) throws ConsoleException {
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
        int conflicts = 0;
        while (true) {
            Change step = directory().nextDestructionStep(room, identity, reason);
            if (step == null) {
                Await.appliedEverywhere(cluster);
                return Confirmation.of("the room " + room + " was destroyed");
            }
            if (!Await.done(cluster.tables().commit(step), Await.CHANGE_TIMEOUT).applied()
                    && ++conflicts > MAX_CONFLICTS) {
                throw new ConsoleException(
                        ErrorCategory.BUSY,
                        "the room " + room + " kept changing while it was being destroyed; try again");
            }
        }
    }

    private Limits limits(Request request) {
        ReadBarrier.await(cluster, request);
        return new Limits(directory().maxOccupants(), directory().maxPersistentRooms());
    }

    private Confirmation set(Request request, Setting<Integer> setting, int min) throws ConsoleException {
        String text = request.argument(0);
        Integer count = text.equalsIgnoreCase("default")
                ? null
                : Integer.valueOf(PageOptions.number("the limit", text, min, MAX_LIMIT));
        Await.appliedEverywhere(cluster, setting.set(cluster.tables(), count));
        return Confirmation.of(
                setting.equals(Setting.ROOM_OCCUPANTS)
                        ? "a room may have " + count(directory().maxOccupants(), "occupant") + "; nobody is removed"
                        : "an account may have " + count(directory().maxPersistentRooms(), "persistent room")
                                + "; existing rooms are kept");
    }

    private static BareJid room(Request request) throws ConsoleException {
        return bareJid(request.argument(0), "a room, such as team@conference.example.com");
    }

    private static BareJid bareJid(String text, String expected) throws ConsoleException {
        if (Jid.parse(text) instanceof BareJid jid) {
            return jid;
        }
        throw new ConsoleException("\"" + text + "\" is not the address of " + expected);
    }

    private static ConsoleException missing(BareJid room) {
        return new ConsoleException(
                ErrorCategory.MISSING, "there is no room " + room + "; \"xmpp room list\" shows the rooms");
    }

    private static String count(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }

    private static String line(Summary room) {
        return room.address() + ": " + count(room.bytes(), "byte") + ", " + count(room.occupants(), "occupant") + ", "
                + (room.persistent() ? "persistent" : "temporary")
                + (room.creator() == null ? "" : ", created by " + room.creator()) + "\n";
    }

    private static String text(Page page) {
        if (page.rooms().isEmpty()) {
            return page.total() == 0
                    ? "there are no rooms\n"
                    : "the list has only " + count(page.total(), "room") + "\n";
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
                + count(room.maxOccupants(), "occupant") + "\n");
        text.append("Storage:\n");
        room.parts()
                .forEach(part -> text.append("  " + part.table() + ": " + count(part.rows(), "row") + ", "
                        + count(part.bytes(), "byte") + "\n"));
        text.append(room.affiliations().isEmpty() ? "" : "Affiliations:\n");
        room.affiliations().forEach(member -> text.append("  " + member.jid() + ": " + member.affiliation() + "\n"));
        text.append(room.occupants().isEmpty() ? "" : "Occupants:\n");
        room.occupants()
                .forEach(occupant -> text.append("  " + occupant.nick() + ": " + occupant.jid() + ", "
                        + occupant.role().value() + ", presence of " + count(occupant.presence().length, "byte")
                        + "\n"));
        return text.toString();
    }
}
