package org.trestle.node.people;

import java.util.ArrayList;
import java.util.List;

/**
 * The merged results from all nodes.
 *
 * @param total the number of matches; {@code found} may contain fewer
 * @param silent the names of the nodes that did not respond
 */
public record Heard<T>(long total, List<T> found, List<String> silent) {

    static <T> Heard<T> nothing() {
        return new Heard<>(0, List.of(), List.of());
    }

    Heard<T> and(Heard<T> other) {
        return new Heard<>(total + other.total, both(found, other.found), both(silent, other.silent));
    }

    private static <E> List<E> both(List<E> some, List<E> others) {
        List<E> all = new ArrayList<>(some);
        all.addAll(others);
        return all;
    }
}
