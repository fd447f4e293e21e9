/**
 * The part of the edge that accepts clients and nodes and forwards bytes between them. Everything runs on one event loop, so
 * a client and its data connection need no synchronization. The TURN relay has its own event loops.
 */
@NullMarked
package org.trestle.edge.forward;

import org.jspecify.annotations.NullMarked;
