package org.trestle.feature.calls.space;

import java.security.SecureRandom;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.Accounts;
import org.trestle.base.budget.Priority;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateBudgets;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.calls.space.MeetingSpaceStore.Generate;
import org.trestle.feature.groups.GroupStore;

/**
 * Lets users list, create, change and delete the spaces that they own. The returned stages fail as those of
 * {@link MeetingSpaceStore} do. Thread-safe.
 */
public final class OwnSpaceStore implements AutoCloseable {
    /**
     * Holds the ID of the space that each user created last. A creation replaces that row only if it is unchanged, so
     * parallel requests, also on different nodes, cannot exceed the quota.
     */
    private static final String NEWEST = Accounts.DATA_TABLE_PREFIX + "newest-space";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** Users may create no more spaces once there are this many, so that the operator always can. */
    private static final int MAX_SPACES_FOR_USERS = MeetingSpaceStore.MAX_SPACES / 4 * 3;

    private final Tables tables;
    private final MeetingSpaceStore spaces;
    private final GuestPolicyStore policy;
    private final ListenerRegistration subscription;

    /** The IDs of the spaces of each owner and owning group. It is updated just after the table, and may name spaces that have changed since. */
    private final Map<String, Set<String>> byOwner = new ConcurrentHashMap<>();

    public OwnSpaceStore(Tables tables, SecureRandom random) {
        this.tables = tables;
        this.spaces = new MeetingSpaceStore(tables, random);
        this.policy = new GuestPolicyStore(tables);
        this.subscription = tables.watch(MeetingSpaceStore.TABLE, (before, after) -> {
            index(MeetingSpaceStore.decode(before));
            index(MeetingSpaceStore.decode(after));
        });
        spaces.list().forEach(this::index);
    }

    /** Reads the space again, so that the order of notifications does not matter. */
    private void index(@Nullable MeetingSpace space) {
        if (space != null) {
            index(space, MeetingSpaceField.OWNER_JID);
            index(space, MeetingSpaceField.OWNER_GROUP);
        }
    }

    private void index(MeetingSpace space, MeetingSpaceField field) {
        String owner = space.get(field);
        if (owner != null) {
            byOwner.compute(owner, (key, known) -> {
                Set<String> ids = known == null ? ConcurrentHashMap.newKeySet() : known;
                MeetingSpace current = spaces.find(space.id());
                if (current != null && owner.equals(current.get(field))) {
                    ids.add(space.id());
                } else {
                    ids.remove(space.id());
                }
                return ids.isEmpty() ? null : ids;
            });
        }
    }

    /** Returns a space that the user or one of the user's groups owns, or null. */
    public @Nullable MeetingSpace find(String owner, String id) {
        MeetingSpace space = spaces.find(id);
        return space != null && spaces.isOwner(space, owner) ? space : null;
    }

    public int quota() {
        return policy.spacesPerUser();
    }

    /** Returns the spaces of a user and of the user's groups by name; at most {@link GuestPolicyStore#MAX_SPACES_PER_USER} of them. */
    public List<MeetingSpace> list(String owner) {
        Set<String> ids = new HashSet<>(byOwner.getOrDefault(owner, Set.of()));
        Row newest = tables.get(NEWEST, owner);
        GroupStore.idsOf(tables, owner).forEach(group -> ids.addAll(byOwner.getOrDefault(group, Set.of())));
        if (newest != null) {
            ids.add(FORMAT.read(newest.value(), in -> in.readUTF()));
        }
        return ids.stream()
                .map(id -> find(owner, id))
                .filter(Objects::nonNull)
                .sorted(Comparator.comparing(space -> !space.isOwnedBy(owner)))
                .limit(GuestPolicyStore.MAX_SPACES_PER_USER)
                .sorted(Comparator.comparing(MeetingSpace::displayName, String.CASE_INSENSITIVE_ORDER))
                .toList();
    }

    /** Creates a space with a new call ID, and with a new passcode unless one is given. Fails with {@link ErrorCategory#FORBIDDEN} if the user's quota is used up. */
    public CompletionStage<MeetingSpace> add(String owner, Map<MeetingSpaceField, String> values) {
        Map<MeetingSpaceField, String> all = new EnumMap<>(MeetingSpaceField.class);
        all.putAll(values);
        all.put(MeetingSpaceField.OWNER_JID, owner);
        all.put(MeetingSpaceField.PERSONAL, "true");
        if (all.getOrDefault(MeetingSpaceField.PASSCODE, "").isEmpty()) {
            all.put(MeetingSpaceField.PASSCODE, spaces.firstPasscode());
        }
        return spaces.add(all, new Generate(true, false), (space, change) -> {
            Row newest = tables.get(NEWEST, owner);
            if (list(owner).stream().filter(each -> each.isOwnedBy(owner)).count() >= quota()) {
                throw new MeetingSpaceException(
                        ErrorCategory.FORBIDDEN, "you may have at most " + quota() + " spaces; delete one first");
            }
            requireRoom(tables.hasFewerRows(MeetingSpaceStore.TABLE, MAX_SPACES_FOR_USERS));
            byte[] row = FORMAT.write(out -> out.writeUTF(space.id()));
            change.put(NEWEST, owner, row, newest == null ? Change.ABSENT : newest.version());
        });
    }

    public CompletionStage<MeetingSpace> change(
            String owner, String id, Map<MeetingSpaceField, String> changes, boolean newLink) {
        return spaces.change(id, changes, new Generate(false, newLink), (space, change) -> {
            requireOwner(owner, space);
            for (MeetingSpaceField text : List.of(MeetingSpaceField.NAME, MeetingSpaceField.PASSCODE)) {
                String value = changes.getOrDefault(text, "");
                if (!value.isEmpty() && !value.equals(space.get(text))) {
                    requireRoom(true);
                }
            }
        });
    }

    public CompletionStage<MeetingSpace> delete(String owner, String id) {
        return spaces.delete(id, (space, change) -> {
            requireOwner(owner, space);
            if (space.get(MeetingSpaceField.OWNER_GROUP) != null) {
                throw new MeetingSpaceException(
                        ErrorCategory.FORBIDDEN, "this space belongs to a group; ask the operator to delete it");
            }
        });
    }

    /** Completes when every reachable node knows the changes so far, so that a new link works on all of them. */
    public CompletionStage<Void> awaitAppliedEverywhere() {
        return tables.awaitAppliedEverywhere();
    }

    /** Spaces share their memory with the operator's settings, so users may fill only the smallest share of it. */
    private void requireRoom(boolean belowCount) {
        if (!belowCount || !tables.admits(StateBudgets.STATE_SETTINGS, Priority.UNAUTHENTICATED)) {
            throw new MeetingSpaceException(
                    ErrorCategory.BUSY, "the server has no room for more spaces; ask its operator");
        }
    }

    /** Gives the same answer for another user's space as for one that does not exist. */
    private void requireOwner(String owner, MeetingSpace space) {
        if (!spaces.isOwner(space, owner)) {
            throw MeetingSpaceStore.missing();
        }
    }

    @Override
    public void close() {
        subscription.close();
    }
}
