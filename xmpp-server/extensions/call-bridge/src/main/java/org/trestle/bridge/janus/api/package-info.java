/** A client for the WebSocket API of Janus and its VideoRoom plugin. */
@NullMarked
package org.trestle.bridge.janus.api;

import org.jspecify.annotations.NullMarked;
