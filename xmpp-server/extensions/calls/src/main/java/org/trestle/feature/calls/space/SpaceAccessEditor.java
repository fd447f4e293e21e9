package org.trestle.feature.calls.space;

import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.GuestAccounts;
import org.trestle.auth.accounts.RegisteredAccount;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.feature.calls.space.MeetingSpaceStore.Generate;
import org.trestle.protocol.jid.Jid;

/**
 * Changes the access methods and the members of spaces. The returned stages fail with {@link MeetingSpaceException} or with
 * the failure of the commit. Stateless and thread-safe.
 */
public final class SpaceAccessEditor {
    /** The name under which {@code /api/v1} takes the account of a member. */
    public static final String MEMBER_FIELD = "userJid";

    /** Every heartbeat of a bridge carries the grants of all access methods of its calls. */
    static final int MAX_ACCESS_METHODS = 8;

    static final int MAX_MEMBERS = 200;

    private final Cluster cluster;
    private final MeetingSpaceStore spaces;
    private final SecureRandom random;

    public SpaceAccessEditor(Cluster cluster, SecureRandom random) {
        this.cluster = cluster;
        this.spaces = new MeetingSpaceStore(cluster.tables(), random);
        this.random = random;
    }

    /** Adds an access method, and generates its link secret unless one is given. */
    public CompletionStage<AccessMethod> addMethod(
            String space, Map<MeetingSpaceField, String> values, String scope, Generate generate) {
        AccessMethod empty = new AccessMethod(RandomIds.uuid(random), Map.of(), scope);
        return spaces.replace(space, before -> {
                    requireRoom(before.accessMethods(), MAX_ACCESS_METHODS, "access methods");
                    return before.withAccessMethods(
                            plus(before.accessMethods(), changed(empty, values, null, generate)));
                })
                .thenApply(after -> existing(after, empty.id()));
    }

    /**
     * Updates an access method. An empty value unsets a field, and fields that are not mentioned are unchanged.
     *
     * @param scope null if it is unchanged
     */
    public CompletionStage<?> changeMethod(
            String space,
            String id,
            Map<MeetingSpaceField, String> changes,
            @Nullable String scope,
            Generate generate) {
        return spaces.replace(space, before -> {
            AccessMethod method = changed(existing(before, id), changes, scope, generate);
            return before.withAccessMethods(before.accessMethods().stream()
                    .map(each -> each.id().equals(id) ? method : each)
                    .toList());
        });
    }

    public CompletionStage<?> deleteMethod(String space, String id) {
        return spaces.replace(
                space, before -> before.withAccessMethods(minus(before.accessMethods(), existing(before, id))));
    }

    /**
     * Replaces the links and passcodes of a space and of its access methods.
     *
     * @param also takes the space before and after, and returns further writes for the same change
     */
    public CompletionStage<?> replaceCredentials(String space, BiFunction<MeetingSpace, MeetingSpace, Change> also) {
        return spaces.replaceWithRows(space, (before, change) -> {
            MeetingSpace after = before.withValues(spaces.withNewCredentials(before.values()))
                    .withAccessMethods(before.accessMethods().stream()
                            .map(method -> new AccessMethod(
                                    method.id(), spaces.withNewCredentials(method.values()), method.scope()))
                            .toList());
            change.add(also.apply(before, after));
            return after;
        });
    }

    /** Returns whether the passcode has the form of those that {@link #replaceCredentials} generates. */
    public static boolean mayHaveGeneratedPasscode(MeetingSpace space) {
        String passcode = space.get(MeetingSpaceField.PASSCODE);
        return passcode != null && passcode.matches("[0-9]{" + MeetingSpaceStore.MIN_REPLACED_PASSCODE_DIGITS + ",}");
    }

    private AccessMethod changed(
            AccessMethod before, Map<MeetingSpaceField, String> changes, @Nullable String scope, Generate generate) {
        Map<MeetingSpaceField, String> values = new HashMap<>(before.values());
        changes.forEach((field, typed) -> values.put(field, field.validate(typed)));
        values.values().removeIf(String::isEmpty);
        return new AccessMethod(
                before.id(),
                spaces.withGenerated(values, changes.keySet(), generate),
                scope == null ? before.scope() : scope);
    }

    private static AccessMethod existing(MeetingSpace space, String id) {
        AccessMethod method = space.accessMethod(id);
        if (method == null) {
            throw new MeetingSpaceException(ErrorCategory.MISSING, "the space has no access method with this ID");
        }
        return method;
    }

    /** Makes an account a member unless it is one already, and completes with its normalized JID. */
    public CompletionStage<String> addMember(String space, String typed) {
        String account = String.valueOf(Jid.parse(typed.strip()));
        return spaces.replace(space, before -> {
                    RegisteredAccount member = RegisteredAccount.find(cluster.tables(), account);
                    if (member == null) {
                        throw new MeetingSpaceException(
                                ErrorCategory.INVALID,
                                MEMBER_FIELD,
                                GuestAccounts.contains(cluster.tables(), account)
                                        ? GuestAccounts.refusal(account)
                                        : "a member must be the JID of an account; \"xmpp user list\" shows the accounts");
                    }
                    if (before.members().contains(account)) {
                        return before;
                    }
                    requireRoom(before.members(), MAX_MEMBERS, "members");
                    return before.withMember(member);
                })
                .thenApply(after -> account);
    }

    public CompletionStage<?> removeMember(String space, String account) {
        return spaces.replace(space, before -> before.withoutMembers(account::equals));
    }

    private void requireRoom(List<?> items, int max, String name) {
        if (items.size() >= max) {
            throw new MeetingSpaceException(
                    ErrorCategory.CONFLICT,
                    "the space has " + max + " " + name + ", which is the limit; delete one first");
        }
    }

    private static <T> List<T> plus(List<T> items, T item) {
        return Stream.concat(items.stream(), Stream.of(item)).toList();
    }

    private static <T> List<T> minus(List<T> items, T item) {
        return items.stream().filter(each -> !each.equals(item)).toList();
    }
}
