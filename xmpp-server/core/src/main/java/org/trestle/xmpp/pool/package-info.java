/** Pools, whose instances are all active: the routing by call, and the creation, movement and end of placements. */
@NullMarked
package org.trestle.xmpp.pool;

import org.jspecify.annotations.NullMarked;
