package org.trestle.feature.groups;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.RegisteredAccount;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.roster.SharedGroup;
import org.trestle.feature.roster.SharedGroups;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;

/**
 * This node's index of the groups with a shared roster, which it derives from the memberships. It grows with their number.
 * Reads take no lock, and see the changes of a batch of log entries when the batch has been applied. Thread-safe.
 */
final class SharedGroupIndex implements SharedGroups {
    private final Tables tables;
    private final Map<BareJid, List<SharedGroup>> byAccount = new ConcurrentHashMap<>();

    /** Guards the following fields, which are keyed by the ID of a group or by an account. */
    private final Object lock = new Object();

    private final Map<String, SortedMap<String, SharedGroup.Member>> members = new HashMap<>();
    private final Map<String, Set<String>> memberships = new HashMap<>();
    private final Map<String, SharedGroup> groups = new HashMap<>();
    private final Set<String> changedGroups = new HashSet<>();

    SharedGroupIndex(Tables tables) {
        this.tables = tables;
    }

    /** Builds the index, and keeps it current until the registrations are closed. */
    List<ListenerRegistration> watch(Listener listener) {
        List<ListenerRegistration> registrations = List.of(
                tables.watch(GroupStore.TABLE, (before, after) -> groupChanged(key(before, after))),
                tables.watch(Membership.TABLE, (before, after) -> membershipChanged(key(before, after))),
                RegisteredAccount.onStatusChanged(tables, this::membershipChanged),
                tables.onBatchApplied(() -> publish(listener)));
        tables.rows(Membership.TABLE).forEach(row -> membershipChanged(row.key()));
        publish((account, before, after) -> {});
        return registrations;
    }

    private static String key(@Nullable Row before, @Nullable Row after) {
        return Objects.requireNonNull(after == null ? before : after).key();
    }

    @Override
    public List<SharedGroup> of(BareJid account) {
        return byAccount.getOrDefault(account, List.of());
    }

    private void groupChanged(String id) {
        synchronized (lock) {
            changedGroups.add(id);
        }
    }

    /** Reads the row again, because the first reading and the change events may arrive in any order. */
    private void membershipChanged(String account) {
        if (!(Jid.parse(account) instanceof BareJid jid)) {
            return;
        }
        synchronized (lock) {
            for (String id : Objects.requireNonNullElse(memberships.remove(account), Set.<String>of())) {
                members.computeIfPresent(id, (same, all) -> all.remove(account) != null && all.isEmpty() ? null : all);
                changedGroups.add(id);
            }
            Membership now = readMembership(account);
            SharedGroup.Member member = new SharedGroup.Member(jid, now.displayName());
            for (String id : now.groups()) {
                members.computeIfAbsent(id, first -> new TreeMap<>()).put(account, member);
                changedGroups.add(id);
            }
            if (!now.groups().isEmpty()) {
                memberships.put(account, Set.copyOf(now.groups()));
            }
        }
    }

    /** A disabled or suspended account stays a member, but is nobody's shared contact until it can log in again. */
    private Membership readMembership(String jid) {
        RegisteredAccount account = RegisteredAccount.find(tables, jid);
        try {
            return account != null && account.isActive() ? Membership.of(tables, account) : Membership.NONE;
        } catch (UnreadableDataException unreadable) {
            return Membership.NONE; // The synchronization of the groups fails on the same row, and raises an alarm.
        }
    }

    private @Nullable SharedGroup readGroup(String id) {
        Row row = tables.get(GroupStore.TABLE, id);
        SortedMap<String, SharedGroup.Member> all = members.get(id);
        try {
            Group group = row == null ? null : Group.decode(row);
            return group == null || all == null || !group.sharedRoster()
                    ? null
                    : new SharedGroup(group.name(), List.copyOf(all.values()));
        } catch (UnreadableDataException unreadable) {
            return null;
        }
    }

    private void publish(Listener listener) {
        synchronized (lock) {
            if (changedGroups.isEmpty()) {
                return;
            }
            Set<BareJid> affected = new LinkedHashSet<>();
            for (String id : changedGroups) {
                SharedGroup after = readGroup(id);
                SharedGroup before = after == null ? groups.remove(id) : groups.put(id, after);
                for (SharedGroup each : new SharedGroup[] {before, after}) {
                    if (each != null) {
                        each.members().forEach(member -> affected.add(member.jid()));
                    }
                }
            }
            changedGroups.clear();
            // All accounts are updated first, because a new contact's presence is sent only if that contact's groups
            // agree.
            List<Runnable> notifications = new ArrayList<>(affected.size());
            for (BareJid account : affected) {
                List<SharedGroup> after = groupsOf(account);
                List<SharedGroup> before = Objects.requireNonNullElse(
                        after.isEmpty() ? byAccount.remove(account) : byAccount.put(account, after), List.of());
                notifications.add(() -> listener.changed(account, before, after));
            }
            notifications.forEach(Runnable::run);
        }
    }

    /** Returns the groups of an account that fit into {@link Group#MAX_SHARED_CONTACTS}, in the order of their names. */
    private List<SharedGroup> groupsOf(BareJid account) {
        List<SharedGroup> all = memberships.getOrDefault(account.toString(), Set.of()).stream()
                .sorted()
                .map(groups::get)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparing(SharedGroup::name))
                .toList();
        int fitting = 0;
        for (int contacts = 0; fitting < all.size(); fitting++) {
            contacts += all.get(fitting).members().size();
            if (contacts > Group.MAX_SHARED_CONTACTS) {
                break;
            }
        }
        return List.copyOf(all.subList(0, fitting));
    }
}
