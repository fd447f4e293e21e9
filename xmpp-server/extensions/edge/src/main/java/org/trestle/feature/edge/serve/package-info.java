/**
 * The services that a node provides to clients that connect through an edge proxy: the public ports with their
 * certificates, and the list of the edges' TURN relays.
 */
@NullMarked
package org.trestle.feature.edge.serve;

import org.jspecify.annotations.NullMarked;
