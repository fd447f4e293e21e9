package org.trestle.feature.roster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/**
 * The contacts that an account has through its groups. They are not stored, but laid over the stored roster whenever it is
 * read. The stored roster thus has only what the user has done, and that remains when a contact is no longer shared.
 */
record SharedContacts(BareJid account, List<SharedGroup> groups) {
    boolean contains(Jid jid) {
        if (jid instanceof BareJid other && !other.equals(account)) {
            for (SharedGroup group : groups) {
                if (group.member(other) != null) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns the shared contacts together with {@code others}, each once. */
    List<BareJid> with(List<BareJid> others) {
        if (groups.isEmpty()) {
            return others;
        }
        Collection<BareJid> all = others.isEmpty() && groups.size() == 1
                ? new ArrayList<>(groups.get(0).members().size())
                : new LinkedHashSet<>(others);
        for (SharedGroup group : groups) {
            for (SharedGroup.Member member : group.members()) {
                if (!member.jid().equals(account)) {
                    all.add(member.jid());
                }
            }
        }
        return all instanceof List<BareJid> list ? list : List.copyOf(all);
    }

    /** Returns a stored contact as the user sees it. */
    Contact applyTo(Contact stored) {
        Contact shown = stored;
        if (stored.jid() instanceof BareJid other && !other.equals(account)) {
            for (SharedGroup group : groups) {
                SharedGroup.Member member = group.member(other);
                shown = member == null ? shown : applyTo(shown, member, group);
            }
        }
        return shown;
    }

    private static Contact applyTo(Contact contact, SharedGroup.Member member, SharedGroup group) {
        List<String> headings = new ArrayList<>(contact.groups());
        if (!headings.contains(group.name())) {
            headings.add(group.name());
        }
        String name = contact.name() != null || member.name().isEmpty() ? contact.name() : member.name();
        return new Contact(contact.jid(), true, name, headings, SubscriptionState.BOTH, false, null);
    }

    /** Returns the contacts of a stored roster and the shared ones, as the user sees them. */
    Collection<Contact> applyTo(Roster stored) {
        if (groups.isEmpty()) {
            return stored.contacts();
        }
        Map<Jid, Contact> all = new LinkedHashMap<>();
        stored.contacts().forEach(contact -> all.put(contact.jid(), contact));
        for (SharedGroup group : groups) {
            for (SharedGroup.Member member : group.members()) {
                if (!member.jid().equals(account)) {
                    all.compute(
                            member.jid(),
                            (jid, known) -> applyTo(known == null ? Contact.unknown(jid) : known, member, group));
                }
            }
        }
        return all.values();
    }

    /** Returns what to store when the user gives a contact this name and these headings. Shared ones are left out. */
    Contact edited(Contact stored, @Nullable String name, List<String> headings) {
        Contact shared = applyTo(Contact.unknown(stored.jid()));
        String ownName = name != null && name.equals(shared.name()) && !name.equals(stored.name()) ? null : name;
        List<String> ownHeadings = headings.stream()
                .filter(heading ->
                        !shared.groups().contains(heading) || stored.groups().contains(heading))
                .toList();
        return shared.listed() && !stored.listed() && ownName == null && ownHeadings.isEmpty()
                ? stored
                : stored.listed(ownName, ownHeadings);
    }

    /** Returns the contacts whose items may differ from those in an earlier state of the groups. */
    List<BareJid> changedSince(SharedContacts earlier) {
        Set<BareJid> changed = new LinkedHashSet<>();
        List<SharedGroup> added = new ArrayList<>(groups);
        for (SharedGroup before : earlier.groups) {
            SharedGroup after = added.stream()
                    .filter(group -> group.name().equals(before.name()))
                    .findFirst()
                    .orElse(null);
            added.remove(after);
            if (!before.equals(after)) {
                addDifference(before.members(), after == null ? List.of() : after.members(), changed);
            }
        }
        added.forEach(group -> addDifference(List.of(), group.members(), changed));
        changed.remove(account);
        return List.copyOf(changed);
    }

    private static void addDifference(
            List<SharedGroup.Member> before, List<SharedGroup.Member> after, Set<BareJid> changed) {
        int i = 0;
        int j = 0;
        while (i < before.size() && j < after.size()) {
            if (before.get(i).hash() == after.get(j).hash()) {
                i++;
                j++;
            } else if (SharedGroup.ORDER.compare(before.get(i), after.get(j)) <= 0) {
                changed.add(before.get(i++).jid());
            } else {
                changed.add(after.get(j++).jid());
            }
        }
        before.subList(i, before.size()).forEach(member -> changed.add(member.jid()));
        after.subList(j, after.size()).forEach(member -> changed.add(member.jid()));
    }

    /** Returns the part of the roster version that changes with the groups. It is empty if there are none. */
    String version() {
        return groups.isEmpty()
                ? ""
                : "-"
                        + Long.toHexString(groups.stream()
                                .mapToLong(SharedGroup::fingerprint)
                                .sum());
    }
}
