/**
 * Failure detection and fencing: pings between all members, the lease after which a node without quorum fences itself,
 * the leader's decision that a node is lost, and each member's applied index. Imports `api`, `log`, `transport` and
 * `time`.
 */
@NullMarked
package org.trestle.cluster.liveness;

import org.jspecify.annotations.NullMarked;
