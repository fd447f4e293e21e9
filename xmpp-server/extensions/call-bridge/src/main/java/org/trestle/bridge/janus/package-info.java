/** The media mode in which a private instance of the Janus media server forwards the participants' media. */
@NullMarked
package org.trestle.bridge.janus;

import org.jspecify.annotations.NullMarked;
