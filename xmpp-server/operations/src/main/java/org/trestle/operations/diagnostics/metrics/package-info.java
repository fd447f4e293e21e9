/** Produces the node's Prometheus metrics, and adds those that describe the node as a whole. */
@NullMarked
package org.trestle.operations.diagnostics.metrics;

import org.jspecify.annotations.NullMarked;
