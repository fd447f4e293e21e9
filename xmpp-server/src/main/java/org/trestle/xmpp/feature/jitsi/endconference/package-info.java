/** Lets a moderator end a meeting for all participants with a message to {@code endconference.<domain>}. */
@NullMarked
package org.trestle.xmpp.feature.jitsi.endconference;

import org.jspecify.annotations.NullMarked;
