/**
 * The connector, a separate process on the host of a call bridge or another service. It accepts that program's stream
 * on the loopback address, and continues it over a {@code FailoverLink}. All of it runs on one event loop.
 */
@NullMarked
package org.trestle.bridge.connector;

import org.jspecify.annotations.NullMarked;
