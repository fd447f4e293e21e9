/**
 * Breakout rooms: meetings at {@code breakout.D} that belong to a main room. A moderator edits the list, and the focus
 * creates the rooms. The focus stays in the main room while any of the rooms has participants.
 */
@NullMarked
package org.trestle.xmpp.feature.jitsi.breakout;

import org.jspecify.annotations.NullMarked;
