package org.trestle.feature.muc.protocol;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.Affiliation;
import org.trestle.feature.muc.model.MucElements;
import org.trestle.feature.muc.model.Room;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.feature.muc.store.RoomLimits;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.form.Field.Kind;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaError.Condition;

/**
 * Builds and parses the room configuration form (XEP-0045 10.1.3, 10.2, 15.5.3). A field that is omitted keeps its
 * value.
 */
final class RoomConfigForm {
    private static final String TYPE = MucElements.NAMESPACE + "#roomconfig";
    private static final String FIELD = "muc#roomconfig_";
    private static final List<Integer> SIZES = List.of(10, 20, 30, 50, 100, 200, 500);

    /**
     * The form field names that clients use for the archive setting. There are several, because different XMPP servers
     * use different names.
     */
    private static final List<String> ARCHIVE_FIELDS = List.of(FIELD + "enablearchiving", FIELD + "mam", "mam");

    private RoomConfigForm() {}

    /**
     * Builds the form.
     *
     * @param archivable whether the room can have an archive in the store
     * @param more read-only fields that the rules of the service add
     */
    static DataForm of(Room room, boolean meeting, boolean archivable, Map<String, String> more) {
        RoomConfig config = room.config();
        List<Field> fields = new ArrayList<>(List.of(
                text("roomname", "Name", config.name()),
                text("roomdesc", "Description", config.description()),
                text("lang", "Language (for example, en)", config.language()),
                flag("persistentroom", "Make the room persistent", config.persistent()),
                flag("publicroom", "List the room publicly", config.listed()),
                flag("membersonly", "Allow only members to join", config.membersOnly()),
                flag("moderatedroom", "Make the room moderated", config.moderated()),
                flag("allowinvites", "Allow occupants to invite others", config.allowInvites()),
                flag("changesubject", "Allow occupants to change the subject", config.allowSubjectChange()),
                flag(
                        "passwordprotectedroom",
                        "Require a password",
                        !config.password().isEmpty()),
                Field.of(Kind.TEXT_PRIVATE, FIELD + "roomsecret", "Password", config.password()),
                Field.of(
                                Kind.LIST_SINGLE,
                                FIELD + "whois",
                                "Who may see real JIDs",
                                config.nonAnonymous() ? "anyone" : "moderators")
                        .withOptions(List.of(
                                new Field.Option("Moderators", "moderators"), new Field.Option("Everybody", "anyone"))),
                Field.of(
                                Kind.LIST_SINGLE,
                                FIELD + "maxusers",
                                "Maximum number of occupants",
                                config.maxOccupants() == 0 ? "none" : Integer.toString(config.maxOccupants()))
                        .withOptions(sizes(config.maxOccupants())),
                text("historylength", "Number of history messages", Integer.toString(config.historyLength()))));
        if (archivable) {
            fields.add(flag("enablearchiving", "Archive messages", room.archived()));
        }
        if (!meeting) {
            fields.addAll(fields(room.privacy()));
        }
        for (Affiliation each : List.of(Affiliation.ADMIN, Affiliation.OWNER)) {
            fields.add(new Field(
                    FIELD + "room" + each.value() + "s",
                    Kind.JID_MULTI,
                    each == Affiliation.OWNER ? "Owners" : "Administrators",
                    false,
                    accounts(room, each),
                    List.of()));
        }
        more.forEach((name, value) -> fields.add(Field.of(Kind.TEXT_SINGLE, name, name, value)));
        return DataForm.of(DataForm.Type.FORM, TYPE, "Room configuration", null, fields);
    }

    private static List<Field> fields(RoomPrivacySettings privacy) {
        return List.of(
                Field.of(
                                Kind.LIST_SINGLE,
                                FIELD + "allowpm",
                                "Who may send private messages",
                                privacy.privateMessages())
                        .withOptions(options(RoomPrivacySettings.PRIVATE_MESSAGE_OPTIONS)),
                multiSelect(
                        "presencebroadcast",
                        "Roles whose presence is broadcast",
                        privacy.broadcastRoles(),
                        RoomPrivacySettings.ROLES),
                multiSelect(
                        "getmemberlist",
                        "Who may retrieve the member list of a semi-anonymous room",
                        privacy.memberListReaders(),
                        RoomPrivacySettings.MEMBER_LIST_OPTIONS));
    }

    private static Field multiSelect(String name, String label, List<String> chosen, List<String> all) {
        return new Field(FIELD + name, Kind.LIST_MULTI, label, false, chosen, options(all));
    }

    private static List<Field.Option> options(List<String> values) {
        return values.stream().map(each -> new Field.Option(each, each)).toList();
    }

    private static List<Field.Option> sizes(int now) {
        List<Field.Option> all = new ArrayList<>();
        for (int size : SIZES) {
            all.add(new Field.Option(Integer.toString(size), Integer.toString(size)));
        }
        if (now > 0 && !SIZES.contains(now)) {
            all.add(new Field.Option(Integer.toString(now), Integer.toString(now)));
        }
        all.add(new Field.Option("No limit", "none"));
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

    /** Returns a submitted form with these values, whose names lack the common prefix. */
    static DataForm submitted(Map<String, String> values) {
        return DataForm.of(
                DataForm.Type.SUBMIT,
                TYPE,
                null,
                null,
                values.entrySet().stream()
                        .map(value -> Field.result(FIELD + value.getKey(), List.of(value.getValue())))
                        .toList());
    }

    /** Returns the room with the submitted form applied. */
    static Room read(DataForm form, Room before, boolean archivable) throws RoomException {
        RoomConfig previous = before.config();
        // If the form omits the passwordprotectedroom field, a non-empty password turns password protection on.
        boolean locked = flag(
                form,
                "passwordprotectedroom",
                !text(form, "roomsecret", previous.password()).isEmpty());
        String password = locked ? text(form, "roomsecret", previous.password()) : "";
        RoomException.when(
                locked && password.isEmpty(),
                Condition.NOT_ACCEPTABLE,
                "a password-protected room needs a password in muc#roomconfig_roomsecret");
        String whois = text(form, "whois", previous.nonAnonymous() ? "anyone" : "moderators");
        RoomException.when(
                !List.of("anyone", "moderators").contains(whois),
                Condition.NOT_ACCEPTABLE,
                "muc#roomconfig_whois must be anyone or moderators");
        boolean membersOnly = flag(form, "membersonly", previous.membersOnly());
        // When a room becomes members-only, restrict invitations to administrators unless the form explicitly allows
        // them. An invitation to such a room grants membership (XEP-0045 7.8.2).
        boolean becomesMembersOnly = membersOnly && !previous.membersOnly();
        RoomConfig config = new RoomConfig(
                text(form, "roomname", previous.name()),
                text(form, "roomdesc", previous.description()),
                text(form, "lang", previous.language()),
                flag(form, "persistentroom", previous.persistent()),
                flag(form, "publicroom", previous.listed()),
                membersOnly,
                flag(form, "moderatedroom", previous.moderated()),
                whois.equals("anyone"),
                flag(form, "allowinvites", previous.allowInvites() && !becomesMembersOnly),
                flag(form, "changesubject", previous.allowSubjectChange()),
                password,
                number(form, "maxusers", previous.maxOccupants(), Integer.MAX_VALUE),
                number(form, "historylength", previous.historyLength(), RoomConfig.MAX_HISTORY_MESSAGES));
        Room room = before.with(config)
                .with(privacy(form, before.privacy()))
                .withArchive(archivable ? archived(form, before.archived()) : Room.isArchivedByDefault(config));
        for (Affiliation each : List.of(Affiliation.ADMIN, Affiliation.OWNER)) {
            String field = FIELD + "room" + each.value() + "s";
            if (form.fields().stream().anyMatch(given -> given.var().equals(field))) {
                room = affiliated(room, each, form.values(field));
            }
        }
        RoomException.when(
                before.affiliations().containsValue(Affiliation.OWNER)
                        && !room.affiliations().containsValue(Affiliation.OWNER),
                Condition.CONFLICT,
                "a room must have at least one owner");
        return room;
    }

    /**
     * Returns whether a submitted form enables archiving. Clients use several field names for this setting, and a
     * client may echo the server's field unchanged while it sets another one. The setting therefore changes if any of
     * these fields differs from the current value.
     */
    private static boolean archived(DataForm form, boolean before) throws RoomException {
        for (String field : ARCHIVE_FIELDS) {
            if (flagField(form, field, before) != before) {
                return !before;
            }
        }
        return before;
    }

    private static RoomPrivacySettings privacy(DataForm form, RoomPrivacySettings previous) throws RoomException {
        List<String> privateMessages = chosen(
                form, "allowpm", List.of(previous.privateMessages()), RoomPrivacySettings.PRIVATE_MESSAGE_OPTIONS);
        RoomException.when(
                privateMessages.size() != 1, Condition.NOT_ACCEPTABLE, FIELD + "allowpm must have exactly one value");
        return new RoomPrivacySettings(
                privateMessages.get(0),
                chosen(form, "presencebroadcast", previous.broadcastRoles(), RoomPrivacySettings.ROLES),
                chosen(form, "getmemberlist", previous.memberListReaders(), RoomPrivacySettings.MEMBER_LIST_OPTIONS));
    }

    private static List<String> chosen(DataForm form, String name, List<String> before, List<String> all)
            throws RoomException {
        if (form.fields().stream().noneMatch(field -> field.var().equals(FIELD + name))) {
            return before;
        }
        List<String> values = form.values(FIELD + name);
        RoomException.when(
                values.stream().anyMatch(each -> !each.isEmpty() && !all.contains(each)),
                Condition.NOT_ACCEPTABLE,
                FIELD + name + " accepts only these values: " + String.join(", ", all));
        return all.stream().filter(values::contains).toList();
    }

    private static Room affiliated(Room before, Affiliation as, List<String> accounts) throws RoomException {
        Set<String> wanted = new LinkedHashSet<>();
        for (String account : accounts) {
            if (!account.isBlank()) {
                Jid jid = RoomException.ifNull(
                        Jid.parse(account), Condition.JID_MALFORMED, account + " is not a valid JID");
                wanted.add(jid.bare().toString());
            }
        }
        List<String> removed = accounts(before, as).stream()
                .filter(each -> !wanted.contains(each))
                .toList();
        Room room = before.with(removed, Affiliation.NONE).with(wanted, as);
        RoomLimits.affiliations(room.affiliations().size());
        return room;
    }

    private static String text(DataForm form, String name, String before) throws RoomException {
        boolean given = form.fields().stream().anyMatch(field -> field.var().equals(FIELD + name));
        String value = form.value(FIELD + name);
        String text = given ? (value == null ? "" : value) : before;
        RoomException.when(text.length() > 2000, Condition.NOT_ACCEPTABLE, FIELD + name + " is too long");
        return text;
    }

    private static boolean flag(DataForm form, String name, boolean before) throws RoomException {
        return flagField(form, FIELD + name, before);
    }

    private static boolean flagField(DataForm form, String field, boolean before) throws RoomException {
        String value = form.value(field);
        if (value == null) {
            return before;
        }
        return switch (value.trim().toLowerCase(Locale.ROOT)) {
            case "1", "true" -> true;
            case "0", "false" -> false;
            default -> throw new RoomException(Condition.NOT_ACCEPTABLE, field + " must be 1 or 0");
        };
    }

    private static int number(DataForm form, String name, int before, int max) throws RoomException {
        @Nullable String value = form.value(FIELD + name);
        if (value == null) {
            return before;
        }
        if (value.equals("none")) {
            return 0;
        }
        try {
            int number = Integer.parseInt(value.trim());
            RoomException.when(number < 0, Condition.NOT_ACCEPTABLE, FIELD + name + " must not be negative");
            return Math.min(number, max);
        } catch (NumberFormatException unreadable) {
            throw new RoomException(Condition.NOT_ACCEPTABLE, FIELD + name + " must be a number or none");
        }
    }
}
