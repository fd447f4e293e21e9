package org.trestle.xmpp.handover;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.placement.AddressHome.Protection;

/**
 * The configuration and the affiliations that a bridge has accepted for one call (XEP-0045 9 and 10), and the requests that give them to
 * another instance. It is a mutable copy of a part of a row.
 */
final class CallSettings {
    /** The limit of the settings, and of a request. */
    static final int MAX_CHARS = 16 * 1024;

    private static final String SECRET = "muc#roomconfig_roomsecret";
    private static final String PERSISTENT = "muc#roomconfig_persistentroom";
    private static final String HAS_SECRET = "muc#roomconfig_passwordprotectedroom";
    /** These fields would undo later changes of affiliations. */
    private static final Set<String> LIST_FIELDS = Set.of("muc#roomconfig_roomowners", "muc#roomconfig_roomadmins");

    /** @param isRequired whether the call must not continue unless the request succeeds */
    record Request(Jid from, Element query, boolean isRequired) {}

    /** Whether the room was created while the cluster watched, so that it has no earlier settings. */
    boolean isCreationSeen;
    /** Whether a change may be missing. */
    boolean hasGaps;
    /** Whether the room has left the locked state in which it may have been created. */
    boolean isUnlocked;

    /** The instance that is known to have these settings, without the suffix of a term, and the name of its connector. */
    String keeper = BridgeInstances.NONE;

    String keeperName = "";
    /** The connectors on which a restoration has created the room and has not finished. The room's existence there proves nothing. */
    final Set<String> recreatedOn = new TreeSet<>();
    /** The password that every admitted join has had, or an empty string. */
    String joinPassword = "";
    /** Whether the room is known to exist while it is empty, although the fields may not say so. */
    boolean outlastsCalls;

    /** The sender of the latest accepted request, or an empty string. */
    private String editor = "";

    private final Map<String, Element> fields = new LinkedHashMap<>();
    /** The affiliations by bare JID. */
    private final Map<String, String> affiliations = new LinkedHashMap<>();
    /** The JIDs whose affiliations a request has set. A bridge that only announces affiliations may not support such requests. */
    private final Set<String> requested = new LinkedHashSet<>();

    boolean isEmpty() {
        return !isCreationSeen && fields.isEmpty() && affiliations.isEmpty();
    }

    /** Returns whether the room may exist after its last participant has left. Without the field, the program's default decides. */
    boolean mayOutlastCall() {
        return owner() != null && !Set.of("0", "false").contains(value(PERSISTENT));
    }

    boolean isPersistent() {
        return outlastsCalls || Set.of("1", "true").contains(value(PERSISTENT));
    }

    /** Returns whether the empty room may differ from a new one. Any field counts, because programs have their own kinds of lock. */
    boolean isProtected() {
        return mayOutlastCall()
                && (isPersistent()
                        || hasGaps
                        || !isCreationSeen
                        || !fields.isEmpty()
                        || !requested.isEmpty()
                        || !joinPassword.isEmpty()
                        || affiliations.containsValue("outcast"));
    }

    Protection protection() {
        return !isProtected() ? Protection.NONE : isPersistent() ? Protection.PERSISTENT : Protection.CONFIGURED;
    }

    boolean isMissingAt(String instance) {
        return !keeper.equals(instance) && isProtected();
    }

    /** Returns whether the first participant of a call has entered the room with these settings. Some programs never report a new room. */
    boolean applyTo(Seat first, Muc.Status status) {
        return isCreationSeen
                || isPersistent()
                || (isProtected()
                        && (password().isEmpty()
                                || !first.hasKnownJoin()
                                || password().equals(first.password))
                        && !"outcast".equals(affiliations.get(first.user.bare().toString()))
                        && (!status.affiliation().equals("owner") || isOwner(first.user)));
    }

    /** Returns the bare JID of an owner or, failing that, of the latest user whose request the room has accepted. */
    @Nullable
    Jid owner() {
        return affiliations.entrySet().stream()
                .filter(each -> each.getValue().equals("owner"))
                .map(each -> Jid.of(each.getKey()))
                .findFirst()
                .orElse(editor.isEmpty() ? null : Jid.of(editor).bare());
    }

    boolean isOwner(Jid user) {
        return "owner".equals(affiliations.get(user.bare().toString()))
                || user.bare().equals(owner());
    }

    String passwordForVisit() {
        return fields.containsKey(SECRET) ? password() : joinPassword;
    }

    /** Applies a request that the bridge has accepted. */
    void accept(Jid sender, Element query, Function<String, @Nullable Jid> userOfNickname) {
        boolean isOwnerQuery = query.is("query", Muc.OWNER);
        int rank = isOwnerQuery ? Muc.rank("owner") : rankOf(sender);
        Element form = isOwnerQuery ? query.child("x", DataForm.NAMESPACE) : null;
        if (form != null && "submit".equals(form.attribute("type"))) {
            editor = sender.toString();
            isUnlocked = true;
            for (Element field : form.children()) {
                String name = field.attribute("var");
                if (name != null && !name.equals(DataForm.FORM_TYPE) && !LIST_FIELDS.contains(name)) {
                    fields.put(name, field);
                }
            }
        }
        boolean isFirst = true;
        for (Element item : query.children()) {
            boolean isConfirmed = isFirst && item.is("item", Muc.ADMIN) && item.attribute("role") == null;
            isFirst = false;
            String affiliation = Muc.affiliationOf(item);
            String jid = item.attribute("jid");
            Jid user =
                    jid == null ? userOfNickname.apply(Objects.toString(item.attribute("nick"), "")) : Jid.parse(jid);
            if (!affiliation.isEmpty() && takesEffect(rank, user, affiliation, isConfirmed)) {
                editor = sender.toString();
                hasGaps |= user == null;
                if (user != null) {
                    affiliations.put(user.bare().toString(), affiliation);
                    requested.add(user.bare().toString());
                }
            }
        }
        applyLimit();
    }

    /**
     * Returns whether an item of an accepted request counts. The result proves only that the first item was allowed: Prosody ignores the
     * others, and ejabberd accepts from anybody an item that changes nothing. The others need the rights that the record shows.
     */
    private boolean takesEffect(int senderRank, @Nullable Jid user, String affiliation, boolean isConfirmed) {
        boolean isOrdinary = user != null && rankOf(user) == 0 && Muc.rank(affiliation) == 0;
        if (senderRank == Muc.rank("owner") || (senderRank > 0 && (isConfirmed || isOrdinary))) {
            return true;
        }
        if (isConfirmed && user != null) {
            return !affiliation.equals("none")
                    || affiliations.containsKey(user.bare().toString());
        }
        // The record of an older room may lack its owners.
        return !isCreationSeen && (isConfirmed || (isOrdinary && affiliation.equals("outcast")));
    }

    private int rankOf(Jid user) {
        return Muc.rank(affiliations.getOrDefault(user.bare().toString(), ""));
    }

    /** Notes the affiliation in a participant's own presence. The seats have those of ordinary participants. */
    void onAffiliation(Jid user, String affiliation) {
        String account = user.bare().toString();
        if (!affiliation.isEmpty()
                && (Muc.rank(affiliation) > 0 || affiliation.equals("outcast") || affiliations.containsKey(account))) {
            affiliations.put(account, affiliation);
            applyLimit();
        }
    }

    private void applyLimit() {
        int chars = fields.values().stream()
                        .mapToInt(each -> each.toString().length())
                        .sum()
                + affiliations.keySet().stream().mapToInt(String::length).sum();
        if (hasGaps || chars > MAX_CHARS) {
            hasGaps = true;
            outlastsCalls = isPersistent();
            editor = Objects.toString(owner(), "");
            fields.clear();
            affiliations.clear();
            requested.clear();
        }
    }

    boolean isPrivileged(Jid user) {
        return rankOf(user) > 0;
    }

    /** Returns the configured password, or an empty string. */
    String password() {
        return Set.of("0", "false").contains(value(HAS_SECRET)) ? "" : value(SECRET);
    }

    private String value(String name) {
        Element field = fields.get(name);
        Element value = field == null ? null : field.child("value", DataForm.NAMESPACE);
        return value == null ? "" : value.text();
    }

    /**
     * Returns the requests that restore the call after a successor has confirmed its first participant. Affiliations precede the
     * configuration, which can remove non-members. The requests that take rights from a sender come last.
     */
    List<Request> restoration(Seat first, List<Seat> participants) {
        String firstAccount = first.user.bare().toString();
        Jid sender = senderOfRequests(first);
        Map<String, String> wanted = new LinkedHashMap<>(affiliations);
        participants.stream()
                .filter(each -> first.hasCreatedRoom && each.affiliation.equals("member"))
                .forEach(each -> wanted.putIfAbsent(each.user.bare().toString(), "member"));
        boolean hasGained = Muc.rank(first.grantedAffiliation) > Muc.rank(first.affiliation);
        if (hasGained) {
            wanted.put(firstAccount, first.affiliation.isEmpty() ? "none" : first.affiliation);
        }
        wanted.remove(firstAccount, first.grantedAffiliation);

        List<Request> requests = new ArrayList<>();
        List<Request> last = new ArrayList<>();
        String senderAccount = sender.bare().toString();
        wanted.entrySet().stream()
                .sorted(Comparator.comparing(each -> each.getKey().equals(senderAccount)))
                .forEach(each -> {
                    String account = each.getKey();
                    boolean isRequired = requested.contains(account)
                            || each.getValue().equals("outcast")
                            || (hasGained && account.equals(firstAccount));
                    if (isRequired || first.hasCreatedRoom) {
                        Element query = Muc.adminQuery("jid", account, "affiliation", each.getValue());
                        (account.equals(senderAccount) ? last : requests).add(new Request(sender, query, isRequired));
                    }
                });
        List<Element> form = formFields(first, participants);
        if (!form.isEmpty() || (first.hasCreatedRoom && isUnlocked)) {
            requests.add(new Request(sender, configuration(form), !form.isEmpty()));
        }
        requests.addAll(last);
        return requests;
    }

    /** An instance that still has the room obeys that room's owners, who need not be in the call. */
    private Jid senderOfRequests(Seat first) {
        if (first.hasCreatedRoom || first.grantedAffiliation.equals("owner")) {
            return first.user;
        }
        return affiliations.entrySet().stream()
                .filter(each -> each.getValue().equals("owner"))
                .map(each -> Jid.of(each.getKey()))
                .findFirst()
                .orElse(editor.isEmpty() ? first.user : Jid.of(editor));
    }

    /** A password that all participants have presented protects the call, even if it was not set with a form. */
    private List<Element> formFields(Seat first, List<Seat> participants) {
        Map<String, Element> all = new LinkedHashMap<>(fields);
        if (first.hasCreatedRoom
                && !all.containsKey(SECRET)
                && !first.password.isEmpty()
                && participants.stream().allMatch(each -> each.password.equals(first.password))) {
            all.putIfAbsent(HAS_SECRET, field(HAS_SECRET, "1"));
            all.put(SECRET, field(SECRET, first.password));
        }
        return List.copyOf(all.values());
    }

    /** Without fields, this asks for an instant room (XEP-0045 10.1.2). */
    private static Element configuration(List<Element> fields) {
        Element.Builder form = Element.of("x", DataForm.NAMESPACE).attribute("type", "submit");
        if (!fields.isEmpty()) {
            form.child(field(DataForm.FORM_TYPE, Muc.NAMESPACE + "#roomconfig"));
        }
        fields.forEach(form::child);
        return Element.of("query", Muc.OWNER).child(form.build()).build();
    }

    private static Element field(String name, String value) {
        return Element.of("field", DataForm.NAMESPACE)
                .attribute("var", name)
                .child("value", value)
                .build();
    }

    void write(DataOutputStream out) throws IOException {
        out.writeBoolean(isCreationSeen);
        out.writeBoolean(hasGaps);
        out.writeBoolean(isUnlocked);
        out.writeUTF(editor);
        out.writeInt(fields.size());
        for (Element field : fields.values()) {
            out.writeUTF(field.toString());
        }
        out.writeInt(affiliations.size());
        for (Map.Entry<String, String> each : affiliations.entrySet()) {
            out.writeUTF(each.getKey());
            out.writeUTF(each.getValue());
            out.writeBoolean(requested.contains(each.getKey()));
        }
    }

    /** Writes the fields that only a pool needs. */
    void writeLocation(DataOutputStream out) throws IOException {
        out.writeUTF(keeper);
        out.writeUTF(keeperName);
        out.writeUTF(joinPassword);
        out.writeBoolean(outlastsCalls);
        out.writeInt(recreatedOn.size());
        for (String name : recreatedOn) {
            out.writeUTF(name);
        }
    }

    void readLocation(DataInputStream in) throws IOException {
        keeper = in.readUTF();
        keeperName = in.readUTF();
        joinPassword = in.readUTF();
        outlastsCalls = in.readBoolean();
        for (int left = in.readInt(); left > 0; left--) {
            recreatedOn.add(in.readUTF());
        }
    }

    static CallSettings read(DataInputStream in) throws IOException {
        CallSettings settings = new CallSettings();
        settings.isCreationSeen = in.readBoolean();
        settings.hasGaps = in.readBoolean();
        settings.isUnlocked = in.readBoolean();
        settings.editor = in.readUTF();
        for (int left = in.readInt(); left > 0; left--) {
            Element field = Element.parse(in.readUTF());
            settings.fields.put(Objects.requireNonNull(field.attribute("var")), field);
        }
        for (int left = in.readInt(); left > 0; left--) {
            String account = in.readUTF();
            settings.affiliations.put(account, in.readUTF());
            if (in.readBoolean()) {
                settings.requested.add(account);
            }
        }
        return settings;
    }
}
