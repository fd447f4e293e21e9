/**
 * Breakout rooms: meetings at {@code breakout.<domain>} that belong to a main room. A moderator edits the meeting's
 * list of breakout rooms, and the focus creates the rooms. The focus stays in the main room while any of the rooms has
 * participants.
 */
@NullMarked
package org.trestle.feature.jitsi.breakout;

import org.jspecify.annotations.NullMarked;
