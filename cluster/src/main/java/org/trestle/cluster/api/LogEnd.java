package org.trestle.cluster.api;

/** The Raft term and index of the last entry in a node's log, whether or not it is committed. */
public record LogEnd(long term, long index) {}
