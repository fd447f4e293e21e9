package org.trestle.cluster.api;

/**
 * One connection of a component. The newest connection of a domain is active; the others are on standby.
 *
 * @param domain the component's domain
 * @param node the node that owns the stream
 * @param connection the connection ID, unique in the cluster
 * @param index the log index of the attach command; the highest index of a domain marks the active connection
 */
public record ComponentConnectionEntry(String domain, NodeId node, String connection, long index) {}
