/** The lobby: users wait in a room at {@code lobby.<domain>} until a moderator of the meeting admits them. */
@NullMarked
package org.trestle.feature.jitsi.lobby;

import org.jspecify.annotations.NullMarked;
