/**
 * Drains a node before it is stopped, by moving its leadership, clients, call bridges and new TURN allocations to other
 * nodes.
 */
@NullMarked
package org.trestle.operations.drain;

import org.jspecify.annotations.NullMarked;
