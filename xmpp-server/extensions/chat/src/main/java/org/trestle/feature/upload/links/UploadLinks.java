package org.trestle.feature.upload.links;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.muc.model.HistoryEntry;
import org.trestle.feature.muc.store.RoomArchive;
import org.trestle.feature.upload.catalog.UploadNameSanitizer;
import org.trestle.feature.upload.catalog.UploadRecord;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.Element;
import org.trestle.store.ArchiveIdentifier;
import org.trestle.xmpp.archive.ArchivePayload;

/**
 * Finds the links to uploaded files in stored data. A link anywhere in a record keeps a file, so that search needs no parser. Only
 * a link that the uploader has written into a message can lead to a deletion, and that message is parsed.
 */
public final class UploadLinks {
    private static final byte[] PREFIX = UploadNameSanitizer.PATH_PREFIX.getBytes(US_ASCII);
    private static final int ID_CHARS = 2 * UploadRecord.RANDOM_BYTES;

    /** The namespaces of the elements that share a file: XEP-0066, XEP-0372 as XEP-0385 uses it, and XEP-0447. */
    private static final Set<String> SHARING = Set.of("jabber:x:oob", "urn:xmpp:reference:0", "urn:xmpp:sfs:0");

    private UploadLinks() {}

    /** Returns the IDs in all links, whatever their origin, because a cluster can have had several. */
    public static Set<String> in(byte[] content) {
        int start = next(content, 0);
        if (start < 0) {
            return Set.of();
        }
        Set<String> ids = new HashSet<>();
        for (; start >= 0; start = next(content, start + ID_CHARS)) {
            ids.add(new String(content, start, ID_CHARS, US_ASCII));
        }
        return ids;
    }

    /** Returns whether there is a link. It allocates nothing, because it runs for every archived message. */
    static boolean isIn(byte[] content) {
        return next(content, 0) >= 0;
    }

    /** Returns the offset of the next ID, or -1. */
    private static int next(byte[] content, int from) {
        for (int i = from; i <= content.length - PREFIX.length - ID_CHARS; i++) {
            if (content[i] == PREFIX[0]
                    && Arrays.equals(content, i, i + PREFIX.length, PREFIX, 0, PREFIX.length)
                    && isId(content, i + PREFIX.length)) {
                return i + PREFIX.length;
            }
        }
        return -1;
    }

    private static boolean isId(byte[] content, int start) {
        for (int i = start; i < start + ID_CHARS; i++) {
            if (!HexFormat.isHexDigit(content[i])) {
                return false;
            }
        }
        return true;
    }

    /** The files that the sender of a message has shared in it. */
    record Shared(@Nullable Jid sender, Set<String> ids) {
        static final Shared NOTHING = new Shared(null, Set.of());

        /** The uploader is an account, or a gateway that sends from any address of its domain. */
        boolean isByUploader(UploadRecord upload) {
            return sender != null
                    && ids.contains(upload.id())
                    && (upload.account().equals(sender.bare().toString())
                            || upload.account().equals(sender.domain()));
        }
    }

    /** Reads a record of an account's or a room's messages. Other archives hold copies that are removed once they are delivered. */
    static Shared sharedIn(ArchiveIdentifier archive, byte[] record) {
        try {
            if (archive.name().equals(ArchiveIdentifier.MESSAGES)) {
                Message message = ArchivePayload.decode(record);
                return shared(message.from(), message.children());
            }
            if (archive.name().startsWith(RoomArchive.NAME_PREFIX)) {
                HistoryEntry entry = HistoryEntry.decode(record);
                return shared(
                        Jid.parse(entry.sender()),
                        Payload.of(entry.message().content()).elements());
            }
            return Shared.NOTHING;
        } catch (IllegalArgumentException unreadable) {
            return Shared.NOTHING;
        }
    }

    /** Skips what a client repeats from the messages of others, such as quotations and the ID in a receipt. */
    private static Shared shared(@Nullable Jid sender, List<Element> children) {
        Set<String> ids = new HashSet<>();
        for (Element child : children) {
            if (child.name().equals("body")) {
                child.text()
                        .lines()
                        .filter(line -> !line.startsWith(">"))
                        .forEach(line -> ids.addAll(in(line.getBytes(UTF_8))));
            } else if (SHARING.contains(child.namespace())) {
                ids.addAll(in(child.toString().getBytes(UTF_8)));
            }
        }
        return new Shared(sender, ids);
    }
}
