package org.trestle.migration.ejabberd;

import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.imports.ImportedRoom;
import org.trestle.feature.muc.model.RoomConfig;
import org.trestle.feature.muc.model.RoomPrivacySettings;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.LuaOrErlangValue;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/** Converts the options of one ejabberd room. A restriction without an equivalent becomes a stricter one, if there is any. */
final class EjabberdRoom {
    /** The options that have no equivalent, each with the value at which nothing is lost. Any other value is reported. */
    private static final Map<String, String> WITHOUT_EQUIVALENT = Map.of(
            "allow_query_users", "true",
            "allow_visitor_status", "true",
            "allow_visitor_nickchange", "true",
            "allow_voice_requests", "true",
            "voice_request_min_interval", "1800",
            "allow_subscription", "false",
            "logging", "false");

    /** The other options that may be lost without letting anybody enter or read the room. */
    private static final Set<String> HARMLESS =
            Set.of("subscribers", "hats_defs", "hats_users", "pubsub", "captcha_whitelist", "subject");

    private final ImportSink sink;
    private final BareJid address;
    private final LuaOrErlangValue options;

    private EjabberdRoom(ImportSink sink, BareJid address, LuaOrErlangValue options) {
        this.sink = sink;
        this.address = address;
        this.options = options;
    }

    static void send(ImportSink sink, BareJid address, LuaOrErlangValue options) throws ConsoleException {
        if (options.isScalar()) {
            throw new IllegalArgumentException("the options of the room have an unknown form");
        }
        sink.room(new EjabberdRoom(sink, address, options.asProperties()).room());
    }

    private ImportedRoom room() {
        LuaOrErlangValue persistent = options.get("persistent");
        if (!persistent.flagOr(true) || !persistent.items().isEmpty()) {
            throw new IllegalArgumentException("the room is temporary, or was being destroyed");
        }
        options.leaveOut("hibernation_time", "salt", "vcard_xupdate", "enable_hats");
        WITHOUT_EQUIVALENT.forEach((name, neutral) -> options.get(name).is(neutral));
        Map<String, String> affiliations = new LinkedHashMap<>();
        Map<String, String> banReasons = new HashMap<>();
        for (LuaOrErlangValue entry : options.get("affiliations").items()) {
            String jid = EjabberdTerms.address(entry.get(0));
            LuaOrErlangValue affiliation = entry.get(1);
            affiliations.put(jid, first(affiliation));
            String reason = affiliation.isScalar() ? "" : affiliation.get(1).text();
            if (first(affiliation).equals("outcast")) {
                banReasons.put(jid, reason);
            } else if (!reason.isEmpty()) {
                sink.skippedField("the affiliations of rooms", "reason", address::toString);
            }
        }
        String vCard = options.get("vcard").textOr("");
        RoomConfig config = config(affiliations);
        RoomPrivacySettings privacy = privacy();
        boolean archived = options.get("mam").flagOr(false);
        ImportedRoom.Subject subject = subject();
        Set<String> known = new HashSet<>(HARMLESS);
        known.addAll(WITHOUT_EQUIVALENT.keySet());
        return new ImportedRoom(
                address,
                config,
                privacy,
                archived,
                affiliations,
                Map.of(),
                banReasons,
                subject,
                vCard.isEmpty() ? null : Element.parse(vCard),
                options.hasUnreadExcept(known));
    }

    private RoomConfig config(Map<String, String> affiliations) {
        boolean membersOnly = options.get("members_only").flagOr(false);
        boolean membersInvite = options.get("allow_user_invites").flagOr(false);
        if (options.get("captcha_protected").flagOr(false) && !membersOnly) {
            replaced("captcha_protected", "only members may enter");
            membersOnly = true;
        }
        boolean listed = options.get("public").flagOr(true);
        if (!options.get("public_list").flagOr(true) && listed && !membersOnly) {
            replaced("public_list = false", "the room is hidden, which hides its occupants too");
            listed = false;
        }
        // The option members_by_default gives every occupant voice, even if ejabberd marks the room as moderated.
        boolean everybodyHasVoice = options.get("members_by_default").flagOr(true);
        boolean moderated = options.get("moderated").flagOr(true) && !everybodyHasVoice;
        if (reportRoles(affiliations, everybodyHasVoice) && !moderated) {
            replaced("the list of muted users", "the room is moderated");
            moderated = true;
        }
        String password = options.get("password").textOr("");
        return new RoomConfig(
                options.get("title").textOr(""),
                options.get("description").textOr(""),
                options.get("lang").textOr(""),
                true,
                listed,
                membersOnly,
                moderated,
                !options.get("anonymous").flagOr(true),
                membersInvite || !membersOnly,
                options.get("allow_change_subj").flagOr(true),
                options.get("password_protected").flagOr(false) ? password : "",
                Integer.parseInt(options.get("max_users").textOr("0").replace("none", "0")),
                RoomConfig.DEFAULT.historyLength());
    }

    /**
     * Reports the roles that ejabberd remembers between visits, unless the user would get the same role here. Returns
     * whether one of them mutes a user.
     */
    private boolean reportRoles(Map<String, String> affiliations, boolean everybodyHasVoice) {
        LuaOrErlangValue roles = options.get("roles");
        roles.markRead();
        // ejabberd applies these roles only in a moderated room.
        if (!options.get("moderated").flagOr(true)) {
            return false;
        }
        boolean muted = false;
        for (LuaOrErlangValue entry : roles.items()) {
            String jid = EjabberdTerms.address(entry.get(0));
            String role = entry.get(1).text();
            String usual = switch (affiliations.getOrDefault(jid, "none")) {
                case "owner", "admin" -> "moderator";
                case "member" -> "participant";
                default -> everybodyHasVoice ? "participant" : "visitor";
            };
            if (!role.equals(usual)) {
                sink.skipped(
                        "the role " + role + " of " + jid + " in " + address,
                        "a role lasts for one visit here; only affiliations are permanent");
                muted |= role.equals("visitor");
            }
        }
        return muted;
    }

    private RoomPrivacySettings privacy() {
        // The option allowpm replaces the allow_private_messages of ejabberd 23.04 and older.
        String senders = options.get("allowpm")
                .textOr(options.get("allow_private_messages").flagOr(true) ? "anyone" : "none");
        if (!RoomPrivacySettings.PRIVATE_MESSAGE_OPTIONS.contains(senders)) {
            replaced("allowpm = " + senders, "nobody may write privately");
            senders = "none";
        }
        String fromVisitors =
                options.get("allow_private_messages_from_visitors").textOr("anyone");
        if (senders.equals("anyone") && !fromVisitors.equals("anyone")) {
            senders = "participants";
            if (!fromVisitors.equals("nobody")) {
                replaced("allow_private_messages_from_visitors = " + fromVisitors, "visitors may not write privately");
            }
        }
        List<LuaOrErlangValue> broadcast = options.get("presence_broadcast").items();
        return new RoomPrivacySettings(
                senders,
                RoomPrivacySettings.ROLES.stream()
                        .filter(role ->
                                broadcast.isEmpty() || broadcast.stream().anyMatch(each -> each.is(role)))
                        .toList(),
                List.of());
    }

    /** The subject is a text, or a list of {@code {text, Language, Text}}, of which the first is used. */
    private ImportedRoom.@Nullable Subject subject() {
        LuaOrErlangValue subject = options.get("subject");
        String text = subject.textOr("");
        if (!subject.items().isEmpty()) {
            text = subject.get(0).get(2).text();
            subject.get(0).markRead();
        }
        String author = first(options.get("subject_author"));
        options.get("subject_author").markRead();
        return ImportedRoom.Subject.of(author, text, Instant.EPOCH);
    }

    private void replaced(String restriction, String replacement) {
        sink.skipped(restriction + " of " + address, "it has no equivalent, so " + replacement);
    }

    /**
     * Returns the text of a term, or of its first element if it is a tuple. Some values are a plain text in one version
     * of ejabberd, and a tuple that starts with that text in another.
     */
    private static String first(LuaOrErlangValue term) {
        return term.items().isEmpty() ? term.textOr("") : term.get(0).text();
    }
}
