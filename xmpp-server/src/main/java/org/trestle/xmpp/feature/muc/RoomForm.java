package org.trestle.xmpp.feature.muc;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.form.DataForm;
import org.trestle.xmpp.form.Field;
import org.trestle.xmpp.form.Field.Kind;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.StanzaError.Condition;

/** How owners see and set up a room (XEP-0045 10.1.3, 10.2, 15.5.3). A field that is left out stays as it was. */
final class RoomForm {
    private static final String TYPE = Muc.NAMESPACE + "#roomconfig";
    private static final String FIELD = "muc#roomconfig_";
    private static final List<Integer> SIZES = List.of(10, 20, 30, 50, 100, 200, 500);

    private RoomForm() {}

    /** {@code more}: what the rules of its service say of it, which nobody sets here. */
    static DataForm of(Room room, boolean meeting, Map<String, String> more) {
        RoomConfig config = room.config();
        List<Field> fields = new ArrayList<>(List.of(
                text("roomname", "Name", config.name()),
                text("roomdesc", "What it is about", config.description()),
                text("lang", "Language, such as en", config.language()),
                flag("persistentroom", "It stays when nobody is in it", config.persistent()),
                flag("publicroom", "People find it in the list of rooms", config.listed()),
                flag("membersonly", "Only members get in", config.membersOnly()),
                flag("moderatedroom", "Who is no member only listens at first", config.moderated()),
                flag("allowinvites", "Everybody in it may invite others", config.invites()),
                flag("changesubject", "Everybody in it may change its subject", config.subjects()),
                flag(
                        "passwordprotectedroom",
                        "It has a password",
                        !config.password().isEmpty()),
                Field.of(Kind.TEXT_PRIVATE, FIELD + "roomsecret", "The password", config.password()),
                Field.of(
                                Kind.LIST_SINGLE,
                                FIELD + "whois",
                                "Who sees the addresses of the others",
                                config.open() ? "anyone" : "moderators")
                        .from(List.of(
                                new Field.Option("Moderators", "moderators"), new Field.Option("Everybody", "anyone"))),
                Field.of(
                                Kind.LIST_SINGLE,
                                FIELD + "maxusers",
                                "How many may be in it",
                                config.most() == 0 ? "none" : Integer.toString(config.most()))
                        .from(sizes(config.most())),
                text("historylength", "How many messages a newcomer reads", Integer.toString(config.history()))));
        if (!meeting) {
            fields.addAll(fields(room.privacy()));
        }
        for (Affiliation each : List.of(Affiliation.ADMIN, Affiliation.OWNER)) {
            fields.add(new Field(
                    FIELD + "room" + each.word() + "s",
                    Kind.JID_MULTI,
                    each == Affiliation.OWNER ? "Owners" : "Administrators",
                    false,
                    accounts(room, each),
                    List.of()));
        }
        more.forEach((name, value) -> fields.add(Field.of(Kind.TEXT_SINGLE, name, name, value)));
        return DataForm.of(DataForm.Type.FORM, TYPE, "The room", null, fields);
    }

    private static List<Field> fields(Privacy privacy) {
        return List.of(
                Field.of(Kind.LIST_SINGLE, FIELD + "allowpm", "Who may send private messages", privacy.whispers())
                        .from(options(Privacy.WHISPERS)),
                several("presencebroadcast", "Whose presence the others get", privacy.shown(), Privacy.ROLES),
                several(
                        "getmemberlist",
                        "Who gets the member list where addresses are hidden",
                        privacy.listers(),
                        Privacy.LISTERS));
    }

    private static Field several(String name, String label, List<String> chosen, List<String> all) {
        return new Field(FIELD + name, Kind.LIST_MULTI, label, false, chosen, options(all));
    }

    private static List<Field.Option> options(List<String> words) {
        return words.stream().map(each -> new Field.Option(each, each)).toList();
    }

    private static List<Field.Option> sizes(int now) {
        List<Field.Option> all = new ArrayList<>();
        for (int size : SIZES) {
            all.add(new Field.Option(Integer.toString(size), Integer.toString(size)));
        }
        if (now > 0 && !SIZES.contains(now)) {
            all.add(new Field.Option(Integer.toString(now), Integer.toString(now)));
        }
        all.add(new Field.Option("Any number", "none"));
        return all;
    }

    private static List<String> accounts(Room room, Affiliation affiliation) {
        return room.affiliations().entrySet().stream()
                .filter(each -> each.getValue() == affiliation)
                .map(Map.Entry::getKey)
                .toList();
    }

    private static Field text(String name, String label, String value) {
        return Field.of(Kind.TEXT_SINGLE, FIELD + name, label, value);
    }

    private static Field flag(String name, String label, boolean value) {
        return Field.of(Kind.BOOLEAN, FIELD + name, label, value ? "1" : "0");
    }

    /** The room as the form wants it. */
    static Room read(DataForm form, Room before) throws Refused {
        RoomConfig was = before.config();
        // Who gives a password and does not say whether there is one means that there is.
        boolean locked = flag(
                form,
                "passwordprotectedroom",
                !text(form, "roomsecret", was.password()).isEmpty());
        String password = locked ? text(form, "roomsecret", was.password()) : "";
        Refused.when(
                locked && password.isEmpty(),
                Condition.NOT_ACCEPTABLE,
                "a room with a password needs one, in muc#roomconfig_roomsecret");
        String whois = text(form, "whois", was.open() ? "anyone" : "moderators");
        Refused.when(
                !List.of("anyone", "moderators").contains(whois),
                Condition.NOT_ACCEPTABLE,
                "muc#roomconfig_whois is anyone or moderators");
        RoomConfig config = new RoomConfig(
                text(form, "roomname", was.name()),
                text(form, "roomdesc", was.description()),
                text(form, "lang", was.language()),
                flag(form, "persistentroom", was.persistent()),
                flag(form, "publicroom", was.listed()),
                flag(form, "membersonly", was.membersOnly()),
                flag(form, "moderatedroom", was.moderated()),
                whois.equals("anyone"),
                flag(form, "allowinvites", was.invites()),
                flag(form, "changesubject", was.subjects()),
                password,
                number(form, "maxusers", was.most(), Integer.MAX_VALUE),
                number(form, "historylength", was.history(), RoomConfig.MOST_HISTORY));
        Room room = before.with(config).with(privacy(form, before.privacy()));
        for (Affiliation each : List.of(Affiliation.ADMIN, Affiliation.OWNER)) {
            String field = FIELD + "room" + each.word() + "s";
            if (form.fields().stream().anyMatch(given -> given.var().equals(field))) {
                room = affiliated(room, each, form.values(field));
            }
        }
        Refused.when(
                !room.affiliations().containsValue(Affiliation.OWNER), Condition.CONFLICT, "a room needs an owner");
        return room;
    }

    private static Privacy privacy(DataForm form, Privacy was) throws Refused {
        List<String> whispers = chosen(form, "allowpm", List.of(was.whispers()), Privacy.WHISPERS);
        Refused.when(whispers.size() != 1, Condition.NOT_ACCEPTABLE, FIELD + "allowpm has one value");
        return new Privacy(
                whispers.get(0),
                chosen(form, "presencebroadcast", was.shown(), Privacy.ROLES),
                chosen(form, "getmemberlist", was.listers(), Privacy.LISTERS));
    }

    private static List<String> chosen(DataForm form, String name, List<String> before, List<String> all)
            throws Refused {
        if (form.fields().stream().noneMatch(field -> field.var().equals(FIELD + name))) {
            return before;
        }
        List<String> values = form.values(FIELD + name);
        Refused.when(
                values.stream().anyMatch(each -> !each.isEmpty() && !all.contains(each)),
                Condition.NOT_ACCEPTABLE,
                FIELD + name + " takes " + String.join(", ", all));
        return all.stream().filter(values::contains).toList();
    }

    private static Room affiliated(Room before, Affiliation as, List<String> accounts) throws Refused {
        Set<String> wanted = new LinkedHashSet<>();
        for (String account : accounts) {
            if (!account.isBlank()) {
                Jid jid = Refused.without(Jid.parse(account), Condition.JID_MALFORMED, account + " is no address");
                wanted.add(jid.bare().toString());
            }
        }
        List<String> struck = accounts(before, as).stream()
                .filter(each -> !wanted.contains(each))
                .toList();
        Room room = before.with(struck, Affiliation.NONE).with(wanted, as);
        RoomLimits.affiliations(room.affiliations().size());
        return room;
    }

    private static String text(DataForm form, String name, String before) throws Refused {
        boolean given = form.fields().stream().anyMatch(field -> field.var().equals(FIELD + name));
        String value = form.value(FIELD + name);
        String text = given ? (value == null ? "" : value) : before;
        Refused.when(text.length() > 2000, Condition.NOT_ACCEPTABLE, FIELD + name + " is too long");
        return text;
    }

    private static boolean flag(DataForm form, String name, boolean before) throws Refused {
        String value = form.value(FIELD + name);
        if (value == null) {
            return before;
        }
        return switch (value.trim().toLowerCase(Locale.ROOT)) {
            case "1", "true" -> true;
            case "0", "false" -> false;
            default -> throw new Refused(Condition.NOT_ACCEPTABLE, FIELD + name + " is 1 or 0");
        };
    }

    private static int number(DataForm form, String name, int before, int most) throws Refused {
        @Nullable String value = form.value(FIELD + name);
        if (value == null) {
            return before;
        }
        if (value.equals("none")) {
            return 0;
        }
        try {
            int number = Integer.parseInt(value.trim());
            Refused.when(number < 0, Condition.NOT_ACCEPTABLE, FIELD + name + " is a number from 0");
            return Math.min(number, most);
        } catch (NumberFormatException unreadable) {
            throw new Refused(Condition.NOT_ACCEPTABLE, FIELD + name + " is a number, or none");
        }
    }
}
