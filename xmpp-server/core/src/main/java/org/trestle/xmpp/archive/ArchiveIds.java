package org.trestle.xmpp.archive;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.ElementFilter;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.xml.XmlWriter;

/**
 * The IDs of archived messages (XEP-0359). The store normally derives an ID from the message's position in the Raft
 * log, which is known only after the commit. When the same commit must also write the ID into a table row, this class
 * generates the ID in advance.
 *
 * <p>A derived ID is the encrypted position, which is unpredictable, equal on all nodes and never reused. Imported and restored messages keep
 * their IDs.
 */
public final class ArchiveIds {
    private static final int TIME_BYTES = 6;
    private static final int RANDOM_BYTES = 12;
    private static final SecureRandom RANDOM = new SecureRandom();

    private ArchiveIds() {}

    /** Returns an unpredictable ID. It starts with the time, so that new IDs are neighbors in the store's index. */
    public static String generate(long epochMillis) {
        byte[] random = new byte[RANDOM_BYTES];
        RANDOM.nextBytes(random);
        ByteBuffer id = ByteBuffer.allocate(TIME_BYTES + RANDOM_BYTES)
                .putShort((short) (epochMillis >>> Integer.SIZE))
                .putInt((int) epochMillis)
                .put(random);
        return Base64.getUrlEncoder().encodeToString(id.array());
    }

    /** Returns whether an ID has the form of those that {@link #generate} returns. */
    public static boolean isGenerated(String id) {
        return id.length() == (TIME_BYTES + RANDOM_BYTES) / 3 * 4;
    }

    /**
     * Returns a copy of the message with a {@code stanza-id} element (XEP-0359) that gives its ID in the archive of
     * {@code owner}.
     */
    public static Message stamped(Message message, BareJid owner, String id) {
        byte[] before = message.payload();
        // A bare JID contains no character that must be escaped in an attribute.
        byte[] element = ("<stanza-id xmlns='urn:xmpp:sid:0'" + XmlWriter.attribute("id", id) + " by='" + owner + "'/>")
                .getBytes(StandardCharsets.UTF_8);
        byte[] content = ByteBuffer.allocate(before.length + element.length)
                .put(before)
                .put(element)
                .array();
        return new Message(
                message.type(), message.to(), message.from(), message.id(), message.lang(), Payload.of(content));
    }

    /** Returns the message without the stanza IDs of {@code owner}. */
    public static Message unstamped(Message message, BareJid owner) {
        Payload content = new ElementFilter(
                        List.of("stanza-id"),
                        element -> element.namespace().equals("urn:xmpp:sid:0")
                                && owner.toString().equals(element.attribute("by")))
                .removeFrom(message.content());
        return new Message(message.type(), message.to(), message.from(), message.id(), message.lang(), content);
    }
}
