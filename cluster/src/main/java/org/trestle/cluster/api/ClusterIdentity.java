package org.trestle.cluster.api;

import java.time.Duration;
import java.time.Instant;

/**
 * What tells one cluster from another. Both values come from the cluster's CA, so a node knows them without a quorum.
 *
 * @param id stays the same when the CA is rotated
 * @param created when the cluster's first node was first started
 * @param age the time since then
 */
public record ClusterIdentity(String id, Instant created, Duration age) {}
