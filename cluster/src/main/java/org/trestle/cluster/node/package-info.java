/**
 * Assembles one cluster node from identity, transport, log, state, liveness and bus, and runs the procedures that
 * change its membership. Imports every other package of this module except the log engines, which are passed in.
 */
@NullMarked
package org.trestle.cluster.node;

import org.jspecify.annotations.NullMarked;
