package org.trestle.feature.calls.space;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A further way into a space, with its own call ID, passcode and link. It gives the same rights as the space's own.
 *
 * @param id a UUID that never changes
 * @param values those of {@link #FIELDS} that are set
 * @param scope stored only for compatibility with scripts written for Cisco Meeting Server; empty if it is not set
 */
public record AccessMethod(String id, Map<MeetingSpaceField, String> values, String scope) {
    public static final List<MeetingSpaceField> FIELDS = List.of(
            MeetingSpaceField.NAME,
            MeetingSpaceField.URI,
            MeetingSpaceField.CALL_ID,
            MeetingSpaceField.PASSCODE,
            MeetingSpaceField.SECRET);

    public AccessMethod {
        values = values.entrySet().stream()
                .filter(value -> !value.getValue().isEmpty())
                .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    /** Returns the value of a field, or null if it is not set. */
    public @Nullable String get(MeetingSpaceField field) {
        return values.get(field);
    }

    /** Returns a description without the passcode and the link secret, so that they cannot reach a log. */
    @Override
    public String toString() {
        return "AccessMethod[" + id + "]";
    }
}
