package org.trestle.migration.source;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A record of the input that remembers which of its fields have been read. A converter therefore cannot drop a field
 * without a trace: {@link ImportSink#consume} reports every field that it has not read.
 */
public interface TrackedInput {

    /**
     * Lists the fields that have a value and have not been read.
     *
     * @param unread receives the fields that the converter has not dealt with
     * @param leftOut receives the fields that the converter has declared unnecessary, such as indexes
     */
    void listUnread(Consumer<String> unread, Consumer<String> leftOut);

    /** Returns whether the converter has yet to deal with a field, other than these and the fields inside them. */
    default boolean hasUnreadExcept(Set<String> harmless) {
        Set<String> unread = new HashSet<>();
        listUnread(field -> unread.add(field.split("\\.", -1)[0]), field -> {});
        return !harmless.containsAll(unread);
    }
}
