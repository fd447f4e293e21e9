package org.trestle.operations.sessions;

import java.util.List;

/**
 * The merged results from all nodes.
 *
 * @param total the number of matches; {@code found} may contain fewer
 * @param unresponsive the names of the nodes that did not respond
 */
public record ClusterQueryResult<T>(long total, List<T> found, List<String> unresponsive) {}
