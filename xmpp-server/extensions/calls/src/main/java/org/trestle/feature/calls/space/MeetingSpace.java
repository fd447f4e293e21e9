package org.trestle.feature.calls.space;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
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

    /** Returns the call IDs that have no passcode, and therefore admit whoever knows them. */
    public List<String> openCallIds() {
        return Stream.concat(Stream.of(this), accessMethods.stream().map(this::through))
                .filter(way -> way.get(MeetingSpaceField.PASSCODE) == null)
                .flatMap(way -> Stream.ofNullable(way.get(MeetingSpaceField.CALL_ID)))
                .toList();
    }

    /**
     * Returns this space as a reader may see it. The {@link #openCallIds} are secrets, also where a URI or a name repeats
     * them. The result still has the passcodes and the links.
     */
    public MeetingSpace shownTo(boolean maySeeSecrets) {
        List<String> hidden = maySeeSecrets ? List.of() : openCallIds();
        return hidden.isEmpty()
                ? this
                : new MeetingSpace(
                        id,
                        without(hidden, values),
                        accessMethods.stream()
                                .map(method ->
                                        new AccessMethod(method.id(), without(hidden, method.values()), method.scope()))
                                .toList(),
                        members);
    }

    private static Map<MeetingSpaceField, String> without(List<String> callIds, Map<MeetingSpaceField, String> values) {
        Map<MeetingSpaceField, String> rest = new HashMap<>(values);
        rest.computeIfPresent(MeetingSpaceField.CALL_ID, (field, callId) -> callIds.contains(callId) ? null : callId);
        for (MeetingSpaceField uri : List.of(MeetingSpaceField.URI, MeetingSpaceField.SECONDARY_URI)) {
            rest.computeIfPresent(uri, (field, text) -> mask(callIds, text).equals(text) ? text : null);
        }
        for (MeetingSpaceField prose : List.of(MeetingSpaceField.NAME, MeetingSpaceField.CDR_TAG)) {
            rest.computeIfPresent(prose, (field, text) -> mask(callIds, text));
        }
        return rest;
    }

    /** Replaces these call IDs in a text with an ellipsis, unless they are a part of a longer number. */
    public static String mask(List<String> callIds, String text) {
        String masked = text;
        for (String callId : callIds) {
            masked = masked.replaceAll("(?i)(?<![0-9])" + Pattern.quote(callId) + "(?![0-9])", "…");
        }
        return masked;
    }

    /** Returns an identifier for logs and reports, which the role audit can read. It admits nobody by itself. */
    public String publicId() {
        return shownTo(false).joinId();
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
