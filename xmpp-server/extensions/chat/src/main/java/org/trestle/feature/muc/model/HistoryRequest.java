package org.trestle.feature.muc.model;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Element;

/**
 * The amount of discussion history that a joining user requests (XEP-0045 7.2.13).
 *
 * @param stanzas the maximum number of messages
 * @param chars the maximum number of characters, counting complete stanzas
 * @param since the earliest time, in milliseconds since the epoch
 */
public record HistoryRequest(int stanzas, int chars, long since) {
    static final HistoryRequest ALL = new HistoryRequest(Integer.MAX_VALUE, Integer.MAX_VALUE, 0);

    /** Parses the request from {@code x}, the MUC element of the join presence. */
    public static HistoryRequest of(@Nullable Element x, long now) {
        Element history = x == null ? null : x.child("history", MucElements.NAMESPACE);
        if (history == null) {
            return ALL;
        }
        int seconds = number(history.attribute("seconds"));
        long since = seconds == Integer.MAX_VALUE ? 0 : now - seconds * 1000L;
        String from = history.attribute("since");
        if (from != null) {
            try {
                since = Math.max(since, Instant.parse(from).toEpochMilli());
            } catch (DateTimeParseException | ArithmeticException unknown) {
                return new HistoryRequest(0, 0, now);
            }
        }
        return new HistoryRequest(
                number(history.attribute("maxstanzas")), number(history.attribute("maxchars")), since);
    }

    private static int number(@Nullable String text) {
        try {
            return text == null ? Integer.MAX_VALUE : Math.max(0, Integer.parseInt(text));
        } catch (NumberFormatException unknown) {
            return Integer.MAX_VALUE;
        }
    }

    void write(DataOutputStream out) throws IOException {
        out.writeInt(stanzas);
        out.writeInt(chars);
        out.writeLong(since);
    }

    static HistoryRequest read(DataInputStream in) throws IOException {
        return new HistoryRequest(in.readInt(), in.readInt(), in.readLong());
    }
}
