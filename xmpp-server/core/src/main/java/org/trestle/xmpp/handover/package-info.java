/** Continues the calls of a bridge, and the meetings of Jitsi's focus, on the instance that takes over. */
@NullMarked
package org.trestle.xmpp.handover;

import org.jspecify.annotations.NullMarked;
