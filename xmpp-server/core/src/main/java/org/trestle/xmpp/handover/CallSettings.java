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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.placement.AddressHome.Protection;

/**
 * The configuration and the affiliations that a bridge has accepted for one call (XEP-0045 9 and 10), and the requests that give them to
 * another instance. It is a mutable copy of a part of a row.
 *
 * <p>A nickname in a request stands for the occupant who has it. Of a request with several items, the record takes the first, and those that
 * the sender's recorded affiliation allows, because Prosody applies only the first. An invitation to a members-only room adds a member, and
 * presence does so only in a persistent room.
 */
final class CallSettings {
    /** The limit of the configuration, and of a request. */
    static final int MAX_CHARS = 16 * 1024;

    /** The limit of the JIDs that have affiliations. New members may fill only half of it, which leaves room for bans and removals. */
    private static final int MAX_AFFILIATION_CHARS = 64 * 1024;

    private static final int MAX_FORMER_OWNERS = 8;

    private static final String SECRET = "muc#roomconfig_roomsecret";
    private static final String PERSISTENT = "muc#roomconfig_persistentroom";
    private static final String MEMBERS_ONLY = "muc#roomconfig_membersonly";
    private static final String HAS_SECRET = "muc#roomconfig_passwordprotectedroom";
    /** These fields would undo later changes of affiliations. */
    private static final Set<String> LIST_FIELDS = Set.of("muc#roomconfig_roomowners", "muc#roomconfig_roomadmins");

    /** @param isRequired whether the call must not continue unless the request succeeds */
    record Request(Jid from, Element query, boolean isRequired) {}

    /** Whether the room was created while the cluster watched, so that it has no earlier settings. */
    boolean isCreationSeen;
    /** Whether the record was complete until it had no room for a member, so that it still has all admins and owners. */
    boolean lacksOnlyMembers;
    /** Whether a change may be missing. */
    boolean hasGaps;
    /** Whether the room has left the locked state in which it may have been created. */
    boolean isUnlocked;

    /** The instance that is known to have these settings, without the suffix of a term, and the name of its connector, which is the room's home. */
    String keeper = BridgeInstances.NONE;

    String keeperName = "";
    /** The connectors on which a restoration has created the room and has not finished. The room's existence there proves nothing. */
    final Set<String> recreatedOn = new TreeSet<>();
    /** The password that every admitted join has had, or an empty string. */
    String joinPassword = "";
    /** Whether the room is known to exist while it is empty, although the fields may not say so. */
    boolean outlastsCalls;

    /** Whether the home has reported that the room ends with its call, or has ended. */
    boolean isTemporary;

    /** The bare JID in whose name the server asks about a room without a known owner, or an empty string. */
    String inquirer = "";

    /** The sender of the latest accepted request, or an empty string. */
    private String editor = "";

    private final Map<String, Element> fields = new LinkedHashMap<>();
    /** The affiliations by bare JID. */
    private final Map<String, String> affiliations = new LinkedHashMap<>();
    /** The JIDs whose affiliations a request has set. A bridge that only announces affiliations may not support such requests. */
    private final Set<String> requested = new LinkedHashSet<>();

    /** The latest accounts that have ceased to be owners. An old copy of the room may obey only them. */
    private final List<String> formerOwners = new ArrayList<>();

    boolean isEmpty() {
        return !isCreationSeen && fields.isEmpty() && affiliations.isEmpty();
    }

    /** Returns whether the room may exist after its last participant has left. Without the field, the program's default decides. */
    boolean mayOutlastCall() {
        return (owner() != null || !inquirer.isEmpty()) && !isOff(PERSISTENT) && (isPersistent() || !isTemporary);
    }

    boolean isPersistent() {
        return outlastsCalls || isOn(PERSISTENT);
    }

    /** Returns whether the record suffices to create the room on another instance. */
    boolean isComplete() {
        return isCreationSeen && !hasGaps;
    }

    /** Returns whether the empty room may differ from a new one. Any field counts, because programs have their own kinds of lock. */
    boolean isProtected() {
        boolean isLocked = !joinPassword.isEmpty() || affiliations.containsValue("outcast");
        boolean mayDiffer = isLocked || !isComplete() || !fields.isEmpty() || !requested.isEmpty();
        return mayOutlastCall() && (isPersistent() || (mayDiffer && owner() != null));
    }

    /** Returns whether the home's answer about the room's lifetime can begin or end its protection, or its wait. */
    boolean needsLifetime(boolean onlyIfIncomplete) {
        return !isPersistent() && (isProtected() || !inquirer.isEmpty()) && !(onlyIfIncomplete && isComplete());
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
        return owners().map(Jid::of)
                .findFirst()
                .orElse(editor.isEmpty() ? null : Jid.of(editor).bare());
    }

    private Stream<String> owners() {
        return affiliations.keySet().stream().filter(each -> "owner".equals(affiliations.get(each)));
    }

    boolean isOwner(Jid user) {
        return "owner".equals(affiliations.get(user.bare().toString()))
                || user.bare().equals(owner());
    }

    boolean mayVisit(Jid user) {
        return isOwner(user) || inquirer.equals(user.bare().toString());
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
                // In a room whose admins are unknown, a new member may be a demoted admin.
                boolean knowsAdmins = isCreationSeen || lacksOnlyMembers;
                if (user != null && knowsAdmins && isSurplusMember(user.bare().toString(), affiliation)) {
                    omitMember();
                } else if (user != null) {
                    setAffiliation(user.bare().toString(), affiliation);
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

    /**
     * Returns whether this is a new member for whom the record has no room. That is no gap, because an old copy of the room that lacks a
     * member admits nobody wrongly. The record becomes incomplete instead, so the room moves only to an instance that has it in storage.
     */
    private boolean isSurplusMember(String account, String affiliation) {
        return affiliation.equals("member") && !affiliations.containsKey(account) && isFullOfMembers();
    }

    private void omitMember() {
        lacksOnlyMembers |= isCreationSeen;
        isCreationSeen = false;
    }

    boolean isFullOfMembers() {
        return affiliationChars() > MAX_AFFILIATION_CHARS / 2;
    }

    List<String> members() {
        return affiliations.keySet().stream()
                .filter(each -> "member".equals(affiliations.get(each)))
                .toList();
    }

    private int rankOf(Jid user) {
        return Muc.rank(affiliations.getOrDefault(user.bare().toString(), ""));
    }

    private void setAffiliation(String account, String affiliation) {
        if ("owner".equals(affiliations.put(account, affiliation)) && !affiliation.equals("owner")) {
            formerOwners.remove(account);
            formerOwners.add(0, account);
            formerOwners
                    .subList(Math.min(MAX_FORMER_OWNERS, formerOwners.size()), formerOwners.size())
                    .clear();
        }
    }

    /** Notes the affiliation in a participant's own presence. The seats have the members of a room that ends with its call. */
    void onAffiliation(Jid user, String affiliation) {
        onAffiliation(user.bare().toString(), affiliation, isPersistent());
    }

    /** Notes a change that the room announces (XEP-0045 9.3), or an invitation, which makes a member in a members-only room (7.8.2). */
    void onAnnouncement(Element announcement, Jid recipient) {
        Element item = announcement.child("item", Muc.USER);
        Jid user = item == null ? null : Jid.parse(Objects.toString(item.attribute("jid"), ""));
        if (announcement.child("invite", Muc.USER) != null) {
            String invited = recipient.bare().toString();
            if (isOn(MEMBERS_ONLY) && affiliations.getOrDefault(invited, "none").equals("none")) {
                onAffiliation(invited, "member", true);
            }
        } else if (user != null && announcement.child("decline", Muc.USER) == null) {
            onAffiliation(user.bare().toString(), Muc.affiliationOf(item), true);
        }
    }

    private void onAffiliation(String account, String affiliation, boolean keepsMembers) {
        boolean isKnown = affiliations.containsKey(account);
        boolean isNewMember = keepsMembers && !isKnown && affiliation.equals("member");
        if (isNewMember && isSurplusMember(account, affiliation)) {
            if (isOn(MEMBERS_ONLY)) {
                omitMember();
            }
        } else if (isNewMember
                || Muc.rank(affiliation) > 0
                || affiliation.equals("outcast")
                || (isKnown && !affiliation.isEmpty())) {
            setAffiliation(account, affiliation);
            applyLimit();
        }
    }

    private int fieldChars() {
        return fields.values().stream()
                .mapToInt(each -> each.toString().length())
                .sum();
    }

    private int affiliationChars() {
        return affiliations.keySet().stream().mapToInt(String::length).sum();
    }

    /** A record with a gap keeps only an owner, and whether the room outlasts its call. */
    private void applyLimit() {
        if (hasGaps || fieldChars() > MAX_CHARS || affiliationChars() > MAX_AFFILIATION_CHARS) {
            hasGaps = true;
            boolean isDeclaredTemporary = isOff(PERSISTENT);
            outlastsCalls = isPersistent();
            editor = Objects.toString(owner(), "");
            fields.clear();
            affiliations.clear();
            requested.clear();
            if (isDeclaredTemporary) {
                fields.put(PERSISTENT, field(PERSISTENT, "0"));
            }
        }
    }

    boolean isPrivileged(Jid user) {
        return rankOf(user) > 0;
    }

    /** Returns the configured password, or an empty string. */
    String password() {
        return isOff(HAS_SECRET) ? "" : value(SECRET);
    }

    private boolean isOn(String name) {
        return Set.of("1", "true").contains(value(name));
    }

    private boolean isOff(String name) {
        return Set.of("0", "false").contains(value(name));
    }

    private String value(String name) {
        Element field = fields.get(name);
        Element value = field == null ? null : field.child("value", DataForm.NAMESPACE);
        return value == null ? "" : value.text();
    }

    /**
     * Returns the requests with which the owner of an old copy of the room gives it to the present owner. The program refuses those
     * of the others. The first account is the creator, which is the only former owner that a record of release 1.5 shows.
     */
    private Stream<Request> ownerTransfers() {
        String owner = owners().findFirst().orElse("");
        Set<String> senders = new LinkedHashSet<>(formerOwners);
        Stream.concat(affiliations.keySet().stream().limit(1), owners().limit(MAX_FORMER_OWNERS))
                .forEach(senders::add);
        Element query = Muc.adminQuery("jid", owner, "affiliation", "owner");
        return senders.stream()
                .filter(each -> !owner.isEmpty() && !each.equals(owner))
                .map(each -> new Request(Jid.of(each), query, false));
    }

    /** Returns the requests of an owner who has not joined as a participant. */
    List<Request> restoration(Seat visitor, boolean hasMembers) {
        Stream<Request> first = visitor.hasCreatedRoom ? Stream.empty() : ownerTransfers();
        return Stream.concat(first, restoration(visitor, List.of(), hasMembers).stream())
                .toList();
    }

    /**
     * Returns the requests that restore the call after a successor has confirmed its first participant. Affiliations precede the
     * configuration, which can remove non-members. The requests that take rights from a sender come last. With a gap, there are none.
     *
     * @param hasMembers whether the successor's copy of the room has passed the {@link MemberCheck}
     */
    List<Request> restoration(Seat first, List<Seat> participants, boolean hasMembers) {
        String firstAccount = first.user.bare().toString();
        Jid sender = senderOfRequests(first);
        Map<String, String> wanted = new LinkedHashMap<>(affiliations);
        if (hasMembers && !first.hasCreatedRoom) {
            wanted.values().removeIf("member"::equals);
        }
        participants.stream()
                .filter(each -> first.hasCreatedRoom && each.affiliation.equals("member"))
                .forEach(each -> wanted.putIfAbsent(each.user.bare().toString(), "member"));
        // An accepted request counts although the presence that shows its effect may have been lost.
        String due = affiliations.getOrDefault(firstAccount, first.affiliation.isEmpty() ? "none" : first.affiliation);
        boolean hasGained = Muc.rank(first.grantedAffiliation) > Muc.rank(due);
        if (hasGained) {
            wanted.put(firstAccount, due);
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
                            || (each.getValue().equals("member")
                                    && affiliations.containsKey(account)
                                    && isOn(MEMBERS_ONLY))
                            || (hasGained && account.equals(firstAccount));
                    if (isRequired || first.hasCreatedRoom || Muc.rank(each.getValue()) == 0) {
                        Element query = Muc.adminQuery("jid", account, "affiliation", each.getValue());
                        (account.equals(senderAccount) ? last : requests).add(new Request(sender, query, isRequired));
                    }
                });
        List<Element> form = formFields(first, participants);
        if (!form.isEmpty() || (first.hasCreatedRoom && isUnlocked)) {
            requests.add(new Request(sender, configuration(form), !form.isEmpty()));
        }
        requests.addAll(last);
        return hasGaps ? List.of() : requests;
    }

    /** An instance that still has the room obeys that room's owners, who need not be in the call. */
    private Jid senderOfRequests(Seat first) {
        if (first.hasCreatedRoom || first.grantedAffiliation.equals("owner")) {
            return first.user;
        }
        return owners().map(Jid::of).findFirst().orElse(editor.isEmpty() ? first.user : Jid.of(editor));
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
        VersionedEncoding.writeTexts(
                out, fields.values().stream().map(Element::toString).toList());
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
        VersionedEncoding.writeTexts(out, recreatedOn);
    }

    /** These fields are absent in old rows. */
    void writeHints(DataOutputStream out) throws IOException {
        out.writeBoolean(isTemporary);
        VersionedEncoding.writeTexts(out, formerOwners);
        out.writeUTF(inquirer);
        if (lacksOnlyMembers) {
            out.writeBoolean(true);
        }
    }

    void readHints(DataInputStream in) throws IOException {
        isTemporary = in.readBoolean();
        VersionedEncoding.readTexts(in, formerOwners);
        inquirer = in.readUTF();
        lacksOnlyMembers = in.available() > 0 && in.readBoolean();
    }

    void readLocation(DataInputStream in) throws IOException {
        keeper = in.readUTF();
        keeperName = in.readUTF();
        joinPassword = in.readUTF();
        outlastsCalls = in.readBoolean();
        VersionedEncoding.readTexts(in, recreatedOn);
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
