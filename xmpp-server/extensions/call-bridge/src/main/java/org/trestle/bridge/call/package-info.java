/** The calls on the packaged call bridge: admission, presence, chat and moderation, and the interface to a media mode. */
@NullMarked
package org.trestle.bridge.call;

import org.jspecify.annotations.NullMarked;
