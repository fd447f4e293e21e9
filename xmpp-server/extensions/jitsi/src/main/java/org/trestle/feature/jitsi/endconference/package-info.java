/** Lets a moderator end a meeting for all participants with a message to {@code endconference.<domain>}. */
@NullMarked
package org.trestle.feature.jitsi.endconference;

import org.jspecify.annotations.NullMarked;
