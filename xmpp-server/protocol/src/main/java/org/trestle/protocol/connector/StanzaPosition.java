package org.trestle.protocol.connector;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The value of {@link ConnectorProtocol#POSITION_ATTRIBUTE}. Every node gives a stanza the same position, and positions only
 * increase.
 *
 * @param index the index of the log entry
 * @param count the number of earlier stanzas for the same link in that entry
 */
public record StanzaPosition(long index, int count) {
    /** Precedes the position of every stanza. */
    public static final StanzaPosition START = new StanzaPosition(0, 0);

    private static final Pattern FORM = Pattern.compile("([0-9]{1,18})\\.([0-9]{1,9})");

    /** Returns {@link #START} for a missing or malformed value. */
    public static StanzaPosition parse(@Nullable String text) {
        Matcher parts = FORM.matcher(text == null ? "" : text);
        return parts.matches()
                ? new StanzaPosition(Long.parseLong(parts.group(1)), Integer.parseInt(parts.group(2)))
                : START;
    }

    public boolean isAfter(StanzaPosition other) {
        return index == other.index ? count > other.count : index > other.index;
    }

    /** Returns the position of the next stanza, which results from the entry with this index. */
    public StanzaPosition next(long entry) {
        return entry > index ? new StanzaPosition(entry, 0) : new StanzaPosition(index, count + 1);
    }

    @Override
    public String toString() {
        return index + "." + count;
    }
}
