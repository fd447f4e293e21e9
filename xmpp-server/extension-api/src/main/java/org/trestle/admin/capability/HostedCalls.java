package org.trestle.admin.capability;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The calls that a capability has assigned to call bridges, and that the drain of such a bridge waits for.
 *
 * @param isHost whether the bridge with this address is available for such calls
 */
public record HostedCalls(Predicate<String> isHost, Supplier<List<Call>> calls) {
    private static final HostedCalls NONE = new HostedCalls(bridge -> false, List::of);

    public record Call(String id, String bridge, int participants) {}

    /** Returns a view of the calls of a node, whose capabilities may be installed later. */
    public static HostedCalls of(NodeParts parts) {
        Supplier<HostedCalls> provided = () -> parts.findOr(HostedCalls.class, NONE);
        return new HostedCalls(
                bridge -> provided.get().isHost.test(bridge),
                () -> provided.get().calls.get());
    }
}
