package org.trestle.feature.groups;

import com.google.common.collect.Lists;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.text.Normalizer;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.AccountException;
import org.trestle.auth.accounts.ExternalAccountStore;
import org.trestle.auth.accounts.RegisteredAccount;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Precondition;
import org.trestle.cluster.api.ReadSet;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.RowFilter;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.protocol.xml.XmlWriter;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Stores groups and their members. The returned stages fail with {@link AccountException} or with the failure of the
 * commit. {@link GroupSyncTask} updates rosters and rooms afterwards. Stateless and thread-safe.
 */
public final class GroupStore {
    public static final int MAX_GROUPS = 10_000;

    /** Maps the ID of a group to the group. */
    static final String TABLE = "groups";

    /** Maps a qualified name in lower case to the ID, so that two nodes cannot give one name to two groups. */
    static final String NAMES = "group-names";

    private static final int MAX_NAME_CHARS = 100;
    private static final int MAX_DESCRIPTION_CHARS = 500;
    private static final int MAX_MEMBERS_PER_CHANGE = 100;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final Tables tables;

    public GroupStore(Cluster cluster) {
        this.tables = cluster.tables();
    }

    /** Returns all groups, ordered by name. */
    public List<Group> list() {
        return tables.rows(TABLE).stream()
                .map(Group::decode)
                .sorted(Comparator.comparing(Group::qualifiedName, String.CASE_INSENSITIVE_ORDER))
                .toList();
    }

    public @Nullable Group byId(String id) {
        Row row = tables.get(TABLE, id);
        return row == null ? null : Group.decode(row);
    }

    /** Returns the group with this name, ignoring case. The domain of an LDAP group is needed only if the name is ambiguous. */
    public @Nullable Group find(String name) {
        Row row = tables.get(NAMES, nameKey(name));
        if (row == null) {
            List<Row> inDirectories = tables.rows(NAMES, nameKey(name) + "@");
            row = inDirectories.size() == 1 ? inDirectories.get(0) : null;
        }
        return row == null ? null : byId(new String(row.value(), StandardCharsets.UTF_8));
    }

    /** Like {@link #find}, for a name that an operator has typed. */
    public Group require(String name) throws ConsoleException {
        Group group = find(name);
        if (group == null) {
            throw new ConsoleException(ErrorCategory.MISSING, missing(name));
        }
        return group;
    }

    /** Returns the bare JIDs of the members in order. It reads all memberships, so it must not run on an event loop. */
    public List<String> members(Group group) {
        return new GroupSnapshot(tables).members(group.id());
    }

    /** Returns the IDs of the groups of an account. A guest has none. */
    public static Set<String> idsOf(Tables tables, String account) {
        Set<String> ids = new TreeSet<>(
                Membership.of(tables, RegisteredAccount.find(tables, account)).groups());
        ids.removeIf(id -> tables.get(TABLE, id) == null);
        return ids;
    }

    /** Adds the memberships of a new account to the change that creates the account. */
    public static void addFirstMemberships(Change.Builder creation, String account, Collection<String> ids) {
        if (!ids.isEmpty()) {
            creation.put(Membership.TABLE, account, new Membership("", Set.copyOf(ids)).encode());
        }
    }

    public CompletionStage<Group> add(String name, String description, boolean sharedRoster) {
        return update(() -> {
            if (!tables.hasFewerRows(TABLE, MAX_GROUPS)) {
                throw new AccountException(
                        ErrorCategory.CONFLICT,
                        "there are " + MAX_GROUPS + " groups, which is the limit; delete one first");
            }
            Group group =
                    new Group(newId(), checkedName(name), checkedDescription(description), sharedRoster, null, null);
            requireFree(group.name());
            return new Plan<>(creation(Change.of(), group).build(), group);
        });
    }

    /** Changes the properties that are not null. */
    public CompletionStage<Group> change(
            Group group, @Nullable String name, @Nullable String description, @Nullable Boolean sharedRoster) {
        return update(() -> {
            Row row = editable(group);
            Group before = Group.decode(row);
            Group after = new Group(
                    before.id(),
                    name == null ? before.name() : checkedName(name),
                    description == null ? before.description() : checkedDescription(description),
                    sharedRoster == null ? before.sharedRoster() : sharedRoster,
                    name == null ? before.directory() : null,
                    before.allAccountsOf());
            Change.Builder change = Change.of().put(TABLE, after.id(), after.encode(), row.version());
            if (!nameKey(after.qualifiedName()).equals(nameKey(before.qualifiedName()))) {
                requireFree(after.name());
                putName(change.delete(NAMES, nameKey(before.qualifiedName())), after);
            }
            return new Plan<>(change.build(), after);
        });
    }

    /** Makes all present and future registered accounts of a domain members of a group. With null, the present members stay. */
    public CompletionStage<Group> includeAllAccounts(Group group, @Nullable String domain) {
        return update(() -> {
            Row row = editable(group);
            Group before = Group.decode(row);
            Group after = new Group(
                    before.id(),
                    before.name(),
                    before.description(),
                    before.sharedRoster(),
                    before.directory(),
                    domain);
            return new Plan<>(
                    Change.of()
                            .put(TABLE, after.id(), after.encode(), row.version())
                            .build(),
                    after);
        });
    }

    public CompletionStage<Group> delete(Group group) {
        return update(() -> {
            Row row = editable(group);
            return new Plan<>(deletion(Change.of(), row).build(), group);
        });
    }

    /** Adds accounts to a group. Nothing is changed if one of them is not registered or if the group would be too large. */
    public CompletionStage<Void> addMembers(Group group, Collection<String> accounts) {
        try {
            for (String account : accounts) {
                RegisteredAccount.require(tables, account);
            }
            Set<String> all = new HashSet<>(members(group));
            all.addAll(accounts);
            requireSize(group, all.size());
        } catch (AccountException refused) {
            return CompletableFuture.failedFuture(refused);
        }
        return setMembership(group, List.copyOf(new LinkedHashSet<>(accounts)), true);
    }

    public CompletionStage<Void> removeMembers(Group group, Collection<String> accounts) {
        return setMembership(group, List.copyOf(new LinkedHashSet<>(accounts)), false);
    }

    /** Ends all stored memberships of these accounts, including those that are not in force. */
    public CompletionStage<?> removeFromAllGroups(List<String> accounts) {
        CompletionStage<?> steps = CompletableFuture.completedFuture(null);
        for (List<String> batch : Lists.partition(accounts, MAX_MEMBERS_PER_CHANGE)) {
            steps = steps.thenCompose(done -> update(() -> planRemoval(batch)));
        }
        return steps;
    }

    private Plan<Boolean> planRemoval(List<String> accounts) {
        Change.Builder change = Change.of();
        for (String account : accounts) {
            Row row = tables.get(Membership.TABLE, account);
            if (row != null && !Membership.decode(row).groups().isEmpty()) {
                change.put(Membership.TABLE, account, Membership.NONE.encode(), row.version());
            }
        }
        Change built = change.build();
        return new Plan<>(built.ops().isEmpty() ? null : built, true);
    }

    /** Passes an account to the listener, on the apply thread, whenever its memberships are written. */
    public static ListenerRegistration onMemberWritten(Tables tables, Consumer<String> listener) {
        return tables.watch(Membership.TABLE, (before, after) -> {
            if (after != null) {
                listener.accept(after.key());
            }
        });
    }

    /** Throws unless an operator may add one more member to the group, besides those who are already invited. */
    public void requireVacancy(Group group, int invited) throws AccountException {
        editable(group);
        int members = members(group).size();
        requireSize(group, members + 1);
        if (members + invited >= Group.MAX_MEMBERS) {
            throw new AccountException(
                    ErrorCategory.CONFLICT,
                    "the group " + group.name() + " has " + members + " members and " + invited
                            + " open invitations, and its limit is " + Group.MAX_MEMBERS
                            + "; revoke an invitation, or split the group");
        }
    }

    private CompletionStage<Void> setMembership(Group group, List<String> accounts, boolean member) {
        List<String> batch = accounts.subList(0, Math.min(accounts.size(), MAX_MEMBERS_PER_CHANGE));
        return update(() -> {
                    Group current = Group.decode(editable(group));
                    Change.Builder change = Change.of();
                    for (String account : batch) {
                        if (!member && current.includesAutomatically(account)) {
                            throw new AccountException(
                                    ErrorCategory.CONFLICT,
                                    "all accounts of " + current.allAccountsOf() + " are members of " + current.name()
                                            + "; end that first with \"xmpp group set <group> --all-accounts none\"");
                        }
                        Row row = tables.get(Membership.TABLE, account);
                        Set<String> ids = idsOf(tables, account);
                        if (member ? ids.add(group.id()) : ids.remove(group.id())) {
                            putMembership(
                                    change,
                                    RegisteredAccount.require(tables, account),
                                    row,
                                    new Membership(Membership.decode(row).displayName(), ids));
                        }
                    }
                    Change built = change.build();
                    if (member && !built.ops().isEmpty()) {
                        requireRoomFor(current, built.ops().size());
                    }
                    return new Plan<>(built.ops().isEmpty() ? null : built, group);
                })
                .thenCompose(done -> batch.size() == accounts.size()
                        ? CompletableFuture.completedFuture(null)
                        : setMembership(group, accounts.subList(batch.size(), accounts.size()), member));
    }

    /** Makes the current decision depend on the free places of a group, so that concurrent additions conflict only at its limit. */
    private void requireRoomFor(Group group, int added) throws AccountException {
        RowFilter filter = new RowFilter.TextField(group.id());
        List<Row> rows = ReadSet.untracked(() -> tables.rows(Membership.TABLE)).stream()
                .filter(row -> filter.matches(row, ""))
                .toList();
        TablesSnapshot image = tables.image();
        int size = added
                + (int) rows.stream()
                        .filter(row -> RegisteredAccount.find(image, row.key()) != null)
                        .count();
        requireSize(group, size);
        ReadSet.require(Precondition.Count.growthOfAtMost(Group.MAX_MEMBERS - size, Membership.TABLE, filter, rows));
    }

    static Change.Builder putMembership(
            Change.Builder change, RegisteredAccount account, @Nullable Row before, Membership after) {
        return change.put(
                Membership.TABLE, account.jid(), after.encode(), before == null ? Change.ABSENT : before.version());
    }

    static Change.Builder creation(Change.Builder change, Group group) {
        return putName(change.put(TABLE, group.id(), group.encode(), Change.ABSENT), group);
    }

    static Change.Builder deletion(Change.Builder change, Row group) {
        return change.delete(TABLE, group.key(), group.version())
                .delete(NAMES, nameKey(Group.decode(group).qualifiedName()));
    }

    private static Change.Builder putName(Change.Builder change, Group group) {
        return change.put(
                NAMES, nameKey(group.qualifiedName()), group.id().getBytes(StandardCharsets.UTF_8), Change.ABSENT);
    }

    static String newId() {
        return HexFormat.of().toHexDigits(RANDOM.nextLong());
    }

    static String nameKey(String name) {
        return Normalizer.normalize(name.strip(), Normalizer.Form.NFC).toLowerCase(Locale.ROOT);
    }

    /** Returns the group's current row. An LDAP group can be edited only after its directory has been removed. */
    private Row editable(Group group) throws AccountException {
        Row row = tables.get(TABLE, group.id());
        if (row == null) {
            throw new AccountException(ErrorCategory.MISSING, missing(group.qualifiedName()));
        }
        String directory = group.directory();
        if (directory != null && new ExternalAccountStore(tables).hasSource(directory)) {
            throw new AccountException(
                    ErrorCategory.CONFLICT,
                    "the LDAP directory of " + directory + " manages the group " + group.name() + "; change it there");
        }
        return row;
    }

    private void requireFree(String name) throws AccountException {
        if (tables.get(NAMES, nameKey(name)) != null) {
            throw new AccountException(
                    ErrorCategory.CONFLICT, "the group " + name + " exists already; choose another name");
        }
    }

    private static void requireSize(Group group, int members) throws AccountException {
        if (members > Group.MAX_MEMBERS) {
            throw new AccountException(
                    ErrorCategory.CONFLICT,
                    "the group " + group.name() + " would have " + members + " members, but a group has at most "
                            + Group.MAX_MEMBERS + "; split it");
        }
    }

    /** Returns the name in the form in which it is stored. */
    public static String checkedName(String typed) throws AccountException {
        String name = Normalizer.normalize(typed.strip(), Normalizer.Form.NFC);
        if (name.isEmpty()
                || !isText(name, MAX_NAME_CHARS)
                || name.contains(",")
                || name.contains("@")
                || name.equalsIgnoreCase("none")) {
            throw new AccountException("the name of a group has 1 to " + MAX_NAME_CHARS
                    + " characters, has no comma, @ or control character, and is not \"none\"; nothing was changed");
        }
        return name;
    }

    static String checkedDescription(String typed) throws AccountException {
        if (!isText(typed, MAX_DESCRIPTION_CHARS)) {
            throw new AccountException("the description of a group has at most " + MAX_DESCRIPTION_CHARS
                    + " characters and no control character; nothing was changed");
        }
        return typed.strip();
    }

    private static boolean isText(String text, int maxChars) {
        return text.length() <= maxChars && text.chars().noneMatch(Character::isISOControl) && XmlWriter.isLegal(text);
    }

    private static String missing(String name) {
        return "there is no group " + name + "; \"xmpp group list\" shows the groups";
    }

    private <T> CompletionStage<T> update(OptimisticUpdate.Planner<T> planner) {
        return OptimisticUpdate.commit(
                tables::commit,
                planner,
                () -> new AccountException(ErrorCategory.BUSY, "the group was changed concurrently; try again"));
    }
}
