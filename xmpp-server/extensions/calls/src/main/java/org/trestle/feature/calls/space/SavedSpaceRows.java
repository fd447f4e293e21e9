package org.trestle.feature.calls.space;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.trestle.cluster.api.Row;

/** Compares and combines the row of a space in a backup with its current row, for a rollback. */
public final class SavedSpaceRows {
    public static final String TABLE = MeetingSpaceStore.TABLE;

    private SavedSpaceRows() {}

    /** Returns the identifier in the space's link. */
    public static String joinId(Row row) {
        MeetingSpace space = MeetingSpaceStore.decode(row);
        return space == null ? row.key() : space.joinId();
    }

    public static String displayName(Row row) {
        MeetingSpace space = MeetingSpaceStore.decode(row);
        return space == null ? row.key() : space.displayName();
    }

    /** Returns the members and the access methods that only the saved space has. */
    public static List<String> returningAccess(Row current, Row saved) {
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
    public static byte @Nullable [] withSecretsOf(Row current, Row saved) {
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
