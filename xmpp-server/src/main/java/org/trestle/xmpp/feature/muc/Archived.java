package org.trestle.xmpp.feature.muc;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.xmpp.jid.Jid;
import org.trestle.xmpp.stanza.Message;

/**
 * A message of a room's history, as one reader may see it.
 *
 * @param id its {@code stanza-id}
 * @param sender who he really is; null when the reader may not know, or the room does not
 * @param message without a receiver
 */
public record Archived(String id, Instant at, @Nullable Jid sender, Message message) {}
