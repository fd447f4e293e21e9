/** Configures and runs the TURN relay inside a node, an edge or the standalone relay. */
@NullMarked
package org.trestle.runtime.relay;

import org.jspecify.annotations.NullMarked;
