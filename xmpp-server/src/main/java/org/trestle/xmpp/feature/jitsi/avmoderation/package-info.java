/**
 * Audio and video moderation at {@code avmoderation.D}. While a media type is moderated, only participants whom a
 * moderator has approved may unmute. The focus also receives the lists, and mutes the other participants.
 */
@NullMarked
package org.trestle.xmpp.feature.jitsi.avmoderation;

import org.jspecify.annotations.NullMarked;
