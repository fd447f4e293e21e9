package org.trestle.feature.muc.model;

import java.time.Instant;
import org.trestle.protocol.stanza.Payload;

/**
 * The retraction of a message by the room.
 *
 * @param target the {@code stanza-id} of the retracted message
 * @param id the ID of the message that carries the notice
 * @param notice the content that the room broadcasts and stores in its history
 * @param tombstone the content that replaces the retracted message in the archive
 */
public record Retraction(String target, String id, Instant at, Payload notice, Payload tombstone) {}
