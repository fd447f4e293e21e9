/**
 * The values of Multi-User Chat: rooms, occupants, configuration and events with their stored encodings, the in-memory
 * view of a room, and the rules and listener interfaces that other features implement.
 *
 * <p>Of the room packages, it may import only {@code muc.occupantid}.
 */
@NullMarked
package org.trestle.feature.muc.model;

import org.jspecify.annotations.NullMarked;
