package org.trestle.base.budget;

import java.util.List;

/** A budget or a rate. Its option, its alarm and its row in {@code docs/reference/limits.md} follow from its declaration. */
public sealed interface Limit permits LimitedResource, LimitedRate {
    String id();

    /** Returns the option that changes this limit, or a phrase for what does, with commands in double quotes. */
    String setting();

    /** Returns whether {@link #setting} is an option that is generated from this declaration. */
    boolean hasGeneratedOption();

    /** Returns the limits of one kind. */
    static <L extends Limit> List<L> select(Class<L> kind, List<Limit> limits) {
        return limits.stream().filter(kind::isInstance).map(kind::cast).toList();
    }
}
