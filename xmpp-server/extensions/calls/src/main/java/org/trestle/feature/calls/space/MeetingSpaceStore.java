package org.trestle.feature.calls.space;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.auth.accounts.CredentialRevocations;
import org.trestle.auth.accounts.GuestAccounts;
import org.trestle.auth.accounts.RegisteredAccount;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.UnreadableDataException;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.ListenerRegistration;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.task.OptimisticUpdate;
import org.trestle.cluster.task.OptimisticUpdate.Plan;
import org.trestle.feature.groups.GroupStore;

/**
 * Stores the spaces (permanent call addresses) of the cluster. Each call ID and URI has an index row that is written
 * atomically with its space, so that two nodes cannot assign the same value to different spaces. The returned stages
 * fail with {@link MeetingSpaceException} or with the failure of the commit. Stateless and thread-safe.
 */
public final class MeetingSpaceStore {
    public static final int MAX_SPACES = 20_000;
    static final String TABLE = "spaces";

    private static final Logger log = LoggerFactory.getLogger(MeetingSpaceStore.class);
    private static final String INDEX = "space-addresses";

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);
    private static final int SECRET_BYTES = 16;
    private static final int CALL_ID_DIGITS = 9;

    /** This is less than {@link #MIN_REPLACED_PASSCODE_DIGITS}, so that a first passcode is not taken for a revocation. */
    private static final int FIRST_PASSCODE_DIGITS = 6;

    static final int MIN_REPLACED_PASSCODE_DIGITS = 8;

    private final Tables tables;
    private final SecureRandom random;

    /**
     * Selects the values that the store generates when it adds or updates a space or an access method.
     *
     * @param newLink whether to {@linkplain #withNewCredentials replace the link and the passcode}. A passcode that the same
     *     request gives takes precedence.
     */
    public record Generate(boolean callIdIfMissing, boolean newLink) {
        public static final Generate NOTHING = new Generate(false, false);
    }

    /** A caller's own condition for a write. It runs for each attempt, and may add conditional rows to the change. */
    interface Guard {
        Guard NONE = (space, change) -> {};

        /**
         * @param space the space before the write
         * @throws MeetingSpaceException to refuse the write
         */
        void check(MeetingSpace space, Change.Builder change);
    }

    public MeetingSpaceStore(Tables tables, SecureRandom random) {
        this.tables = tables;
        this.random = random;
    }

    /** Returns all spaces, ordered by name. */
    public List<MeetingSpace> list() {
        return tables.rows(TABLE).stream()
                .map(MeetingSpaceStore::decode)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparing(MeetingSpace::displayName, String.CASE_INSENSITIVE_ORDER))
                .toList();
    }

    /** Returns everything that admits to a space. A call ID does so by itself unless it has a passcode. */
    public List<String> credentials() {
        return list().stream()
                .flatMap(space -> Stream.concat(
                        Stream.of(space), space.accessMethods().stream().map(space::through)))
                .flatMap(way -> Stream.of(
                        way.get(MeetingSpaceField.SECRET),
                        way.get(MeetingSpaceField.PASSCODE),
                        way.get(MeetingSpaceField.CALL_ID)))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Runs the listener on the apply thread after each change. It must not block. */
    public ListenerRegistration onChanged(Runnable listener) {
        return tables.watch(TABLE, (before, after) -> listener.run());
    }

    /** Passes the owner and the members of each written space to the listener, on the apply thread. */
    public ListenerRegistration onAccountWritten(Consumer<String> listener) {
        return tables.watch(TABLE, (before, after) -> {
            MeetingSpace space = decode(after);
            if (space != null) {
                Stream.ofNullable(space.get(MeetingSpaceField.OWNER_JID)).forEach(listener);
                space.members().forEach(listener);
            }
        });
    }

    /** Returns whether the account owns the space, or belongs to the group that owns it. */
    public boolean isOwner(MeetingSpace space, String account) {
        String group = space.get(MeetingSpaceField.OWNER_GROUP);
        return (space.isOwnedBy(account) && RegisteredAccount.find(tables, account) != null)
                || (group != null && GroupStore.idsOf(tables, account).contains(group));
    }

    /** Returns whether the space is closed because the user who has created it is disabled or suspended. */
    public boolean isSuspended(MeetingSpace space) {
        String owner = space.get(MeetingSpaceField.OWNER_JID);
        return owner != null
                && space.get(MeetingSpaceField.PERSONAL) != null
                && new CredentialRevocations(tables).isBarred(owner);
    }

    public boolean isEmpty() {
        return tables.image().size(TABLE) == 0;
    }

    /** Returns the space with this ID, or null. */
    public @Nullable MeetingSpace find(String id) {
        return decode(tables.get(TABLE, id));
    }

    public @Nullable MeetingSpace findByCallId(String callId) {
        return findIndexed(MeetingSpaceField.CALL_ID, callId);
    }

    /** Returns the space with this URI or secondary URI, or null. */
    public @Nullable MeetingSpace findByUri(String uri) {
        return findIndexed(MeetingSpaceField.URI, uri);
    }

    private @Nullable MeetingSpace findIndexed(MeetingSpaceField field, String typed) {
        Row entry = tables.get(INDEX, indexKey(field, field.normalize(typed)));
        return entry == null ? null : find(FORMAT.read(entry.value(), in -> in.readUTF()));
    }

    /** Adds a space. No field is mandatory, and a link secret is generated unless one is given. */
    public CompletionStage<MeetingSpace> add(Map<MeetingSpaceField, String> values, Generate generate) {
        return add(values, generate, Guard.NONE);
    }

    CompletionStage<MeetingSpace> add(Map<MeetingSpaceField, String> values, Generate generate, Guard guard) {
        return update(() -> {
            if (!tables.hasFewerRows(TABLE, MAX_SPACES)) {
                throw new MeetingSpaceException(
                        ErrorCategory.CONFLICT,
                        "there are " + MAX_SPACES + " spaces, which is the limit; delete one first");
            }
            return write(new MeetingSpace(RandomIds.uuid(random), Map.of()), Change.ABSENT, values, generate, guard);
        });
    }

    /** Updates a space. An empty value unsets a field, and fields that are not mentioned are unchanged. */
    public CompletionStage<MeetingSpace> change(String id, Map<MeetingSpaceField, String> changes, Generate generate) {
        return change(id, changes, generate, Guard.NONE);
    }

    CompletionStage<MeetingSpace> change(
            String id, Map<MeetingSpaceField, String> changes, Generate generate, Guard guard) {
        return update(() -> {
            Row row = existing(id);
            return write(readable(row), row.version(), changes, generate, guard);
        });
    }

    /** Deletes a space. If a call is running in the space, the call ends at the next heartbeat of its call bridge. */
    public CompletionStage<MeetingSpace> delete(String id) {
        return delete(id, Guard.NONE);
    }

    CompletionStage<MeetingSpace> delete(String id, Guard guard) {
        return update(() -> deletion(existing(id), guard));
    }

    private static Plan<MeetingSpace> deletion(Row row, Guard guard) {
        MeetingSpace space = readable(row);
        Change.Builder change = Change.of().delete(TABLE, space.id(), row.version());
        guard.check(space, change);
        indexKeys(space).keySet().forEach(key -> change.delete(INDEX, key));
        return new Plan<>(change.build(), space);
    }

    /**
     * Unsets the owner of each space whose owner is a deleted account, so that a later account with the same name does
     * not inherit the space. A space that the account has created itself is deleted, unless it has other members. The account's
     * memberships end too.
     */
    public CompletionStage<Void> removeOwners(Predicate<String> deleted) {
        List<CompletableFuture<?>> changes = new ArrayList<>();
        tables.batch(() -> {
            for (MeetingSpace listed : list()) {
                if (hasDeletedOwner(listed, deleted)
                        || listed.members().stream().anyMatch(deleted)) {
                    changes.add(update(() -> {
                                Row row = existing(listed.id());
                                MeetingSpace space = readable(row);
                                if (hasDeletedOwner(space, deleted)
                                        && space.get(MeetingSpaceField.PERSONAL) != null
                                        && space.members().stream().allMatch(deleted)) {
                                    return deletion(row, Guard.NONE);
                                }
                                Map<MeetingSpaceField, String> unset = hasDeletedOwner(space, deleted)
                                        ? Map.of(MeetingSpaceField.OWNER_JID, "")
                                        : Map.of();
                                MeetingSpace rest = space.withoutMembers(deleted);
                                return write(rest, row.version(), unset, Generate.NOTHING, Guard.NONE);
                            })
                            .toCompletableFuture());
                }
            }
        });
        return CompletableFuture.allOf(changes.toArray(CompletableFuture<?>[]::new));
    }

    private static boolean hasDeletedOwner(MeetingSpace space, Predicate<String> deleted) {
        String owner = space.get(MeetingSpaceField.OWNER_JID);
        return owner != null && deleted.test(owner);
    }

    private CompletionStage<MeetingSpace> update(OptimisticUpdate.Planner<MeetingSpace> planner) {
        return OptimisticUpdate.commit(
                tables::commit,
                planner,
                () -> new MeetingSpaceException(ErrorCategory.BUSY, "the space was changed concurrently; try again"));
    }

    private Plan<MeetingSpace> write(
            MeetingSpace before, long version, Map<MeetingSpaceField, String> changes, Generate generate, Guard guard) {
        Change.Builder change = Change.of();
        guard.check(before, change);
        Map<MeetingSpaceField, String> values = new EnumMap<>(MeetingSpaceField.class);
        values.putAll(before.values());
        changes.forEach((field, typed) -> values.put(field, field.validate(typed)));
        values.values().removeIf(String::isEmpty);
        String owner = values.get(MeetingSpaceField.OWNER_JID);
        if (owner != null
                && changes.containsKey(MeetingSpaceField.OWNER_JID)
                && RegisteredAccount.find(tables, owner) == null) {
            throw new MeetingSpaceException(
                    ErrorCategory.INVALID,
                    MeetingSpaceField.OWNER_JID.apiName(),
                    GuestAccounts.contains(tables, owner)
                            ? GuestAccounts.refusal(owner)
                            : "the owner " + owner + " has no account; add it with \"xmpp user add " + owner + "\"");
        }
        if (owner == null
                && !values.containsKey(MeetingSpaceField.OWNER_GROUP)
                && changes.containsKey(MeetingSpaceField.WAITING_ROOM)
                && "true".equals(values.get(MeetingSpaceField.WAITING_ROOM))) {
            throw new MeetingSpaceException(
                    ErrorCategory.INVALID,
                    MeetingSpaceField.WAITING_ROOM.apiName(),
                    "a waiting room needs an owner, who admits the guests; add --owner JID; nothing was changed");
        }
        if (values.containsKey(MeetingSpaceField.OWNER_GROUP)
                || (!Objects.equals(owner, before.get(MeetingSpaceField.OWNER_JID)) && version != Change.ABSENT)) {
            values.remove(MeetingSpaceField.PERSONAL);
        }
        return replacement(
                change, before, before.withValues(withGenerated(values, changes.keySet(), generate)), version);
    }

    /** Completes the values of a space or an access method, of which the request has set the fields {@code given}. */
    Map<MeetingSpaceField, String> withGenerated(
            Map<MeetingSpaceField, String> stated, Set<MeetingSpaceField> given, Generate generate) {
        Map<MeetingSpaceField, String> values = new HashMap<>(stated);
        if (generate.callIdIfMissing()) {
            values.computeIfAbsent(MeetingSpaceField.CALL_ID, field -> unusedCallId());
        }
        if (generate.newLink() && !given.contains(MeetingSpaceField.PASSCODE)) {
            return withNewCredentials(values);
        }
        if (generate.newLink() || !values.containsKey(MeetingSpaceField.SECRET)) {
            values.put(MeetingSpaceField.SECRET, newSecret());
        }
        return values;
    }

    /**
     * Replaces everything with which the holder of a link could return. The link contains the call ID, and a participant can
     * read the passcode. The call ID keeps naming its space, so it gets a passcode if it has none.
     */
    Map<MeetingSpaceField, String> withNewCredentials(Map<MeetingSpaceField, String> before) {
        Map<MeetingSpaceField, String> values = new HashMap<>(before);
        values.put(MeetingSpaceField.SECRET, newSecret());
        String passcode = before.getOrDefault(MeetingSpaceField.PASSCODE, "");
        if (!passcode.isEmpty() || before.containsKey(MeetingSpaceField.CALL_ID)) {
            values.put(MeetingSpaceField.PASSCODE, digits(Math.max(MIN_REPLACED_PASSCODE_DIGITS, passcode.length())));
        }
        return values;
    }

    /** Returns a passcode for a new space whose creator has neither chosen nor declined one. */
    public String firstPasscode() {
        return digits(FIRST_PASSCODE_DIGITS);
    }

    private String digits(int count) {
        return random.ints(count, 0, 10).mapToObj(Integer::toString).collect(Collectors.joining());
    }

    private String newSecret() {
        byte[] secret = new byte[SECRET_BYTES];
        random.nextBytes(secret);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
    }

    /** Replaces a space with the result of a function, which may refuse with {@link MeetingSpaceException}. */
    CompletionStage<MeetingSpace> replace(String id, UnaryOperator<MeetingSpace> edit) {
        return replaceWithRows(id, (before, change) -> edit.apply(before));
    }

    /** Like {@link #replace}, for an edit that adds writes of its own. */
    CompletionStage<MeetingSpace> replaceWithRows(
            String id, BiFunction<MeetingSpace, Change.Builder, MeetingSpace> edit) {
        return update(() -> {
            Row row = existing(id);
            MeetingSpace before = readable(row);
            Change.Builder change = Change.of();
            return replacement(change, before, edit.apply(before, change), row.version());
        });
    }

    private Plan<MeetingSpace> replacement(
            Change.Builder change, MeetingSpace before, MeetingSpace after, long version) {
        change.put(TABLE, after.id(), encode(after), version);
        updateIndex(change, before, after);
        return new Plan<>(change.build(), after);
    }

    private void updateIndex(Change.Builder change, MeetingSpace before, MeetingSpace after) {
        Map<String, MeetingSpaceField> old = indexKeys(before);
        Map<String, MeetingSpaceField> current = indexKeys(after);
        old.keySet().stream().filter(key -> !current.containsKey(key)).forEach(key -> change.delete(INDEX, key));
        current.forEach((key, field) -> {
            if (old.containsKey(key)) {
                return;
            }
            if (tables.get(INDEX, key) != null) {
                String value = key.substring(key.indexOf('/') + 1);
                throw new MeetingSpaceException(
                        ErrorCategory.CONFLICT,
                        field.apiName(),
                        "another space has the " + field.label() + " " + value + " (\"space show " + value
                                + "\"); nothing was changed");
            }
            change.put(INDEX, key, FORMAT.write(out -> out.writeUTF(after.id())), Change.ABSENT);
        });
    }

    private static Map<String, MeetingSpaceField> indexKeys(MeetingSpace space) {
        Map<String, MeetingSpaceField> keys = new LinkedHashMap<>();
        for (MeetingSpaceField field :
                List.of(MeetingSpaceField.URI, MeetingSpaceField.SECONDARY_URI, MeetingSpaceField.CALL_ID)) {
            String value = space.get(field);
            if (value != null) {
                keys.putIfAbsent(indexKey(field, value), field);
            }
        }
        for (AccessMethod method : space.accessMethods()) {
            for (MeetingSpaceField field : List.of(MeetingSpaceField.URI, MeetingSpaceField.CALL_ID)) {
                String value = method.get(field);
                if (value != null && keys.putIfAbsent(indexKey(field, value), field) != null) {
                    throw new MeetingSpaceException(
                            ErrorCategory.CONFLICT,
                            field.apiName(),
                            "the space or one of its access methods already has the " + field.label() + " " + value
                                    + "; nothing was changed");
                }
            }
        }
        return keys;
    }

    private static String indexKey(MeetingSpaceField field, String value) {
        return (field == MeetingSpaceField.CALL_ID ? "call/" : "uri/") + value;
    }

    private String unusedCallId() {
        while (true) {
            StringBuilder id = new StringBuilder().append(1 + random.nextInt(9));
            while (id.length() < CALL_ID_DIGITS) {
                id.append(random.nextInt(10));
            }
            if (tables.get(INDEX, indexKey(MeetingSpaceField.CALL_ID, id.toString())) == null) {
                return id.toString();
            }
        }
    }

    private Row existing(String id) {
        Row row = tables.get(TABLE, id);
        if (row == null) {
            throw missing();
        }
        return row;
    }

    static MeetingSpaceException missing() {
        return new MeetingSpaceException(ErrorCategory.MISSING, "there is no space with this ID");
    }

    private static MeetingSpace readable(Row row) {
        MeetingSpace space = decode(row);
        if (space == null) {
            throw new MeetingSpaceException(
                    ErrorCategory.CONFLICT, "this node cannot read the space; its log has the reason");
        }
        return space;
    }

    /** A space without access methods and members has the encoding of earlier releases. */
    static byte[] encode(MeetingSpace space) {
        return FORMAT.write(out -> {
            writeValues(out, space.values());
            if (space.accessMethods().isEmpty() && space.members().isEmpty()) {
                return;
            }
            out.writeInt(space.accessMethods().size());
            for (AccessMethod method : space.accessMethods()) {
                out.writeUTF(method.id());
                writeValues(out, method.values());
                out.writeUTF(method.scope());
            }
            out.writeInt(space.members().size());
            for (String member : space.members()) {
                out.writeUTF(member);
            }
        });
    }

    private static void writeValues(DataOutputStream out, Map<MeetingSpaceField, String> values) throws IOException {
        out.writeInt(values.size());
        for (Map.Entry<MeetingSpaceField, String> value : new TreeMap<>(values).entrySet()) {
            out.writeUTF(value.getKey().apiName());
            out.writeUTF(value.getValue());
        }
    }

    private static Map<MeetingSpaceField, String> readValues(DataInputStream in) throws IOException {
        Map<MeetingSpaceField, String> values = new EnumMap<>(MeetingSpaceField.class);
        for (int left = in.readInt(); left > 0; left--) {
            MeetingSpaceField field = MeetingSpaceField.of(in.readUTF());
            String value = in.readUTF();
            if (field != null) {
                values.put(field, value);
            }
        }
        return values;
    }

    /** Decodes a row and ignores fields that only a later version knows. */
    static @Nullable MeetingSpace decode(@Nullable Row row) {
        if (row == null) {
            return null;
        }
        try {
            return FORMAT.read(row.value(), in -> {
                Map<MeetingSpaceField, String> values = readValues(in);
                List<AccessMethod> methods = new ArrayList<>();
                List<String> members = new ArrayList<>();
                if (in.available() > 0) {
                    for (int left = in.readInt(); left > 0; left--) {
                        methods.add(new AccessMethod(in.readUTF(), readValues(in), in.readUTF()));
                    }
                    for (int left = in.readInt(); left > 0; left--) {
                        members.add(in.readUTF());
                    }
                }
                return new MeetingSpace(row.key(), values, methods, members);
            });
        } catch (UnreadableDataException unreadable) {
            log.warn("{}", unreadable.about("the row of the space " + row.key()));
            return null;
        }
    }
}
