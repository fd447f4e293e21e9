/**
 * The entry points and assembly of a node: reads the configuration, builds the parts in order, and stops them in
 * reverse order.
 */
@NullMarked
package org.trestle.node;

import org.jspecify.annotations.NullMarked;
