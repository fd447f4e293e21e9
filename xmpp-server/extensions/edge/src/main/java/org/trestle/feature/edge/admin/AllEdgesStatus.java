package org.trestle.feature.edge.admin;

import java.util.List;

/**
 * The state of all edges.
 *
 * @param unresponsive the nodes that did not answer, or whose release has no edge support
 */
public record AllEdgesStatus(List<EdgeStatusSnapshot> edges, List<String> unresponsive) {}
