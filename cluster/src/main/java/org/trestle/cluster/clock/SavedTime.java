package org.trestle.cluster.clock;

import java.time.Instant;

/**
 * The part of a {@link ClusterClock} that outlasts its process, so that a restart does not hide a jump.
 *
 * @param highest the highest cluster time that the node has had
 * @param generation how often an operator has confirmed a jump
 */
public record SavedTime(Instant confirmed, Instant highest, long generation) {}
