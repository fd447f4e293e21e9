/**
 * The interface of the replicated log: a totally ordered sequence of commands that a deterministic state machine
 * applies on every node. It is implemented by `raft` and by an in-memory engine for tests. Imports `api`, `transport`
 * and `time`.
 */
@NullMarked
package org.trestle.cluster.log;

import org.jspecify.annotations.NullMarked;
