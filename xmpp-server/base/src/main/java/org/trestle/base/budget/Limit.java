package org.trestle.base.budget;

import java.util.List;

/** A budget or a rate. Its capability declares it, and {@code docs/reference/limits.md} is generated from those declarations. */
public sealed interface Limit permits LimitedResource, LimitedRate {
    String id();

    /** Returns the limits of one kind. */
    static <L extends Limit> List<L> select(Class<L> kind, List<Limit> limits) {
        return limits.stream().filter(kind::isInstance).map(kind::cast).toList();
    }
}
