/**
 * Audio and video moderation at {@code avmoderation.<domain>}. While a media type is moderated, only participants whom
 * a moderator has approved may unmute. The focus receives the list of approved participants, and mutes all others.
 */
@NullMarked
package org.trestle.feature.jitsi.avmoderation;

import org.jspecify.annotations.NullMarked;
