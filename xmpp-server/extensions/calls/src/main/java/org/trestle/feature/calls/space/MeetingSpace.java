package org.trestle.feature.calls.space;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.accounts.RegisteredAccount;

/**
 * A permanent address for calls, with the credentials that admit a guest.
 *
 * @param id a UUID that never changes
 * @param values the fields that are set
 * @param members the accounts that may join without the passcode, even if the space admits no guests
 */
public record MeetingSpace(
        String id, Map<MeetingSpaceField, String> values, List<AccessMethod> accessMethods, List<String> members) {
    /** Creates a space without access methods and members. */
    public MeetingSpace(String id, Map<MeetingSpaceField, String> values) {
        this(id, values, List.of(), List.of());
    }

    public MeetingSpace {
        accessMethods = List.copyOf(accessMethods);
        members = List.copyOf(members);
        Map<MeetingSpaceField, String> ordered = new EnumMap<>(MeetingSpaceField.class);
        ordered.putAll(values);
        ordered.values().removeIf(String::isEmpty);
        values = Collections.unmodifiableMap(ordered);
    }

    MeetingSpace withValues(Map<MeetingSpaceField, String> value) {
        return new MeetingSpace(id, value, accessMethods, members);
    }

    MeetingSpace withAccessMethods(List<AccessMethod> value) {
        return new MeetingSpace(id, values, value, members);
    }

    MeetingSpace withMember(RegisteredAccount account) {
        return new MeetingSpace(
                id,
                values,
                accessMethods,
                Stream.concat(members.stream(), Stream.of(account.jid())).toList());
    }

    MeetingSpace withoutMembers(Predicate<String> leaving) {
        return new MeetingSpace(
                id,
                values,
                accessMethods,
                members.stream().filter(leaving.negate()).toList());
    }

    /** Returns the access method with this ID, or null. */
    public @Nullable AccessMethod accessMethod(String methodId) {
        return accessMethods.stream()
                .filter(method -> method.id().equals(methodId))
                .findFirst()
                .orElse(null);
    }

    /** Returns this space with the call ID, the passcode and the link of an access method in place of its own. */
    public MeetingSpace through(AccessMethod method) {
        Map<MeetingSpaceField, String> replaced = new HashMap<>(values);
        for (MeetingSpaceField field :
                List.of(MeetingSpaceField.CALL_ID, MeetingSpaceField.PASSCODE, MeetingSpaceField.SECRET)) {
            replaced.put(field, method.values().getOrDefault(field, ""));
        }
        return new MeetingSpace(id, replaced, List.of(), members);
    }

    /** Returns the value of a field, or null if it is not set. */
    public @Nullable String get(MeetingSpaceField field) {
        return values.get(field);
    }

    /**
     * Returns the name to display. If the space has no name, this is the first of its URI, its call ID and its UUID
     * that is set.
     */
    public String displayName() {
        return values.getOrDefault(MeetingSpaceField.NAME, values.getOrDefault(MeetingSpaceField.URI, joinId()));
    }

    /**
     * Returns the identifier to put in the join link: the call ID if the space has one, and otherwise the space's UUID.
     */
    public String joinId() {
        return values.getOrDefault(MeetingSpaceField.CALL_ID, id);
    }

    /** Returns whether anyone other than the owner and the members may join. */
    public boolean admitsNonMembers() {
        return !"false".equals(get(MeetingSpaceField.NON_MEMBER_ACCESS));
    }

    public boolean hasWaitingRoom() {
        return "true".equals(get(MeetingSpaceField.WAITING_ROOM));
    }

    /** Returns whether users who have signed in skip the waiting room. */
    public boolean admitsUsers() {
        return "true".equals(get(MeetingSpaceField.ADMIT_USERS));
    }

    /** Returns the join link without its origin. It contains the secret. */
    public String linkPath() {
        return "/join/" + joinId() + "?secret=" + get(MeetingSpaceField.SECRET);
    }

    public boolean isOwnedBy(String account) {
        return account.equals(get(MeetingSpaceField.OWNER_JID));
    }

    /**
     * Returns whether the field is set and equals the value that the user entered. The comparison takes constant time.
     */
    public boolean matches(MeetingSpaceField field, String typed) {
        String value = get(field);
        return value != null
                && MessageDigest.isEqual(
                        field.normalize(typed).getBytes(StandardCharsets.UTF_8),
                        value.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a description without the passcode and the link secret, so that they cannot reach a log. */
    @Override
    public String toString() {
        return "Space[" + id + "]";
    }
}
