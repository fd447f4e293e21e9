package org.trestle.feature.spam;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.UUID;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;

/**
 * One user's report about an address. Both texts are untrusted, and are abbreviated to {@link #MAX_TEXT_CODE_POINTS}.
 *
 * @param reporter the bare JID of a local account
 * @param reported the address that the reporter has blocked
 * @param reason {@code spam}, {@code abuse} or {@code other}
 * @param comment what the reporter has written, or empty
 * @param message the text of the reported messages as the reporter's archive has it, or empty
 */
record SpamReport(String reporter, String reported, String reason, Instant time, String comment, String message) {
    static final int MAX_TEXT_CODE_POINTS = 500;

    private static final int ID_CHARS = 12;
    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    SpamReport {
        comment = abbreviated(comment);
        message = abbreviated(message);
    }

    private static String abbreviated(String text) {
        return text.codePointCount(0, text.length()) <= MAX_TEXT_CODE_POINTS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_TEXT_CODE_POINTS - 1)) + '…';
    }

    /** Returns the ID, which is the same for all reports of one user about one address. */
    String id() {
        String digest = UUID.nameUUIDFromBytes((reporter + " " + reported).getBytes(StandardCharsets.UTF_8))
                .toString();
        return digest.substring(digest.length() - ID_CHARS);
    }

    String key() {
        return reporter + "/" + id();
    }

    static String reporterOf(Row row) {
        return row.key().substring(0, row.key().indexOf('/'));
    }

    byte[] encode() {
        return FORMAT.write(out -> {
            out.writeUTF(reported);
            out.writeUTF(reason);
            out.writeLong(time.getEpochSecond());
            out.writeUTF(comment);
            out.writeUTF(message);
        });
    }

    static SpamReport decode(Row row) {
        return FORMAT.read(
                row.value(),
                in -> new SpamReport(
                        reporterOf(row),
                        in.readUTF(),
                        in.readUTF(),
                        Instant.ofEpochSecond(in.readLong()),
                        in.readUTF(),
                        in.readUTF()));
    }
}
