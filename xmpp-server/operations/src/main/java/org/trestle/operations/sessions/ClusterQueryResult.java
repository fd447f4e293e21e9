package org.trestle.operations.sessions;

import java.util.ArrayList;
import java.util.List;

/**
 * The merged results from all nodes.
 *
 * @param total the number of matches; {@code found} may contain fewer
 * @param unresponsive the names of the nodes that did not respond
 */
public record ClusterQueryResult<T>(long total, List<T> found, List<String> unresponsive) {

    static <T> ClusterQueryResult<T> empty() {
        return new ClusterQueryResult<>(0, List.of(), List.of());
    }

    ClusterQueryResult<T> merge(ClusterQueryResult<T> other) {
        return new ClusterQueryResult<>(
                total + other.total, concat(found, other.found), concat(unresponsive, other.unresponsive));
    }

    private static <E> List<E> concat(List<E> some, List<E> others) {
        List<E> all = new ArrayList<>(some);
        all.addAll(others);
        return all;
    }
}
