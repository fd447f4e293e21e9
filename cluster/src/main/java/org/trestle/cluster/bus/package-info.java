/**
 * Sends frames directly between nodes, bypassing the leader. Frames are ordered, acknowledged, and returned to the
 * sender if their receiver is lost. Frames from a node that was declared lost are dropped. Imports `api`, `liveness`
 * (its view of the members), `time` and `transport`.
 */
@NullMarked
package org.trestle.cluster.bus;

import org.jspecify.annotations.NullMarked;
