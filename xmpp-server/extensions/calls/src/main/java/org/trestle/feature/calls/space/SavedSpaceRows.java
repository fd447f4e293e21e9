package org.trestle.feature.calls.space;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.backup.AccessKind;
import org.trestle.admin.backup.BackupRule;
import org.trestle.cluster.api.Row;

/** Compares and combines the row of a space in a backup with its current row, for a rollback. */
public final class SavedSpaceRows implements BackupRule.Access {
    @Override
    public String table() {
        return MeetingSpaceStore.TABLE;
    }

    @Override
    public List<Grant> returning(@Nullable Row current, Row saved) {
        return current == null
                ? List.of(new Grant(AccessKind.DELETED_SPACE, joinId(saved)))
                : returningAccess(current, saved).stream()
                        .map(name -> new Grant(AccessKind.SPACE_ACCESS, name + " in " + joinId(saved)))
                        .toList();
    }

    @Override
    public @Nullable Lockout lockout(Row current, Row saved) {
        byte[] kept = withSecretsOf(current, saved);
        return kept == null ? null : new Lockout(new Grant(AccessKind.SPACE_LINK, joinId(saved)), kept);
    }

    /** Returns the identifier in the space's link. */
    private static String joinId(Row row) {
        MeetingSpace space = MeetingSpaceStore.decode(row);
        return space == null ? row.key() : space.joinId();
    }

    @Override
    public String displayName(Row row) {
        MeetingSpace space = MeetingSpaceStore.decode(row);
        return space == null ? row.key() : space.displayName();
    }

    /** Returns the members and the access methods that only the saved space has. */
    private static List<String> returningAccess(Row current, Row saved) {
        MeetingSpace now = MeetingSpaceStore.decode(current);
        MeetingSpace before = MeetingSpaceStore.decode(saved);
        if (now == null || before == null) {
            return List.of();
        }
        return Stream.concat(
                        before.members().stream()
                                .filter(member -> !now.members().contains(member)),
                        before.accessMethods().stream()
                                .filter(method -> now.accessMethod(method.id()) == null)
                                .map(method -> method.values().getOrDefault(MeetingSpaceField.CALL_ID, method.id())))
                .toList();
    }

    /** Returns the saved space with the current link secrets and passcodes, or null if it has them already. */
    private static byte @Nullable [] withSecretsOf(Row current, Row saved) {
        MeetingSpace now = MeetingSpaceStore.decode(current);
        MeetingSpace before = MeetingSpaceStore.decode(saved);
        if (now == null || before == null) {
            return null;
        }
        MeetingSpace merged = before.withValues(withSecretsOf(now.values(), before.values()))
                .withAccessMethods(before.accessMethods().stream()
                        .map(method -> {
                            AccessMethod present = now.accessMethod(method.id());
                            return present == null
                                    ? method
                                    : new AccessMethod(
                                            method.id(),
                                            withSecretsOf(present.values(), method.values()),
                                            method.scope());
                        })
                        .toList());
        return merged.equals(before) ? null : MeetingSpaceStore.encode(merged);
    }

    private static Map<MeetingSpaceField, String> withSecretsOf(
            Map<MeetingSpaceField, String> current, Map<MeetingSpaceField, String> saved) {
        Map<MeetingSpaceField, String> values = new EnumMap<>(MeetingSpaceField.class);
        values.putAll(saved);
        for (MeetingSpaceField secret : List.of(MeetingSpaceField.SECRET, MeetingSpaceField.PASSCODE)) {
            String value = current.get(secret);
            if (value != null) {
                values.put(secret, value);
            }
        }
        return values;
    }
}
