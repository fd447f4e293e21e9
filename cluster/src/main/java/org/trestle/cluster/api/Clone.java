package org.trestle.cluster.api;

/**
 * A running copy of a member's machine, which the cluster refuses because the member itself runs too.
 *
 * @param original the member whose identity the copy has
 * @param host the address from which the copy connects
 */
public record Clone(NodeId original, String host) {}
