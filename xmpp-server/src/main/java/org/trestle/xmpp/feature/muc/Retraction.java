package org.trestle.xmpp.feature.muc;

import java.time.Instant;
import org.trestle.xmpp.stanza.Payload;

/**
 * A room takes a message back.
 *
 * @param target its {@code stanza-id}
 * @param id of the message with the notice
 * @param notice what the room says to all, and keeps for those who come later
 * @param tombstone what the archive has in the place of its content
 */
public record Retraction(String target, String id, Instant at, Payload notice, Payload tombstone) {}
