package org.trestle.feature.muc.model;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Message;

/**
 * A message from a room's history, as one reader is allowed to see it.
 *
 * @param id the {@code stanza-id} of the message
 * @param sender the sender's real JID; null if the reader may not see it or the room did not store it
 * @param message the message, without a recipient
 */
public record ArchivedMessage(
        String id, Instant at, @Nullable Jid sender, Message message) {}
