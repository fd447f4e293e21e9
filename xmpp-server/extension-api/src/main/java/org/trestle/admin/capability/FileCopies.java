package org.trestle.admin.capability;

import java.util.Map;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.trestle.cluster.api.NodeId;

/**
 * Files of which the members keep copies outside the store.
 *
 * @param soleCopies counts the files whose only intact copy is on a member
 * @param damagedCopies verifies this node's copies and counts the damaged ones; it blocks
 * @param inOneSite counts, by site label, the files that have no copy outside that site
 */
public record FileCopies(
        ToLongFunction<NodeId> soleCopies, IntSupplier damagedCopies, Supplier<Map<String, Long>> inOneSite) {
    public static final FileCopies NONE = new FileCopies(member -> 0, () -> 0, Map::of);

    /** Returns a view of the files of a node, whose capabilities may be installed later. */
    public static FileCopies of(NodeParts parts) {
        Supplier<FileCopies> files = () -> parts.findOr(FileCopies.class, NONE);
        return new FileCopies(
                member -> files.get().soleCopies.applyAsLong(member),
                () -> files.get().damagedCopies.getAsInt(),
                () -> files.get().inOneSite.get());
    }
}
