/** Draining a node before it is stopped. */
@NullMarked
package org.trestle.node.drain;

import org.jspecify.annotations.NullMarked;
