package org.trestle.xmpp.placement;

import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.callbridge.BridgeDrains.Drain;

/**
 * Chooses the host of a call. The instances of a pool, third-party bridges with several names and packaged bridges all follow this rule:
 * a drained host gets no new call, and among the suitable ones, that with the fewest calls wins.
 */
public final class HostSelector {
    private HostSelector() {}

    /**
     * @param penalty ranks the hosts before their load does; a lower one is better
     * @param calls the number of calls on the host
     */
    public record Candidate<T>(T host, Drain drain, int penalty, long calls) {}

    /** Returns the host for a new call, or null if there is none. The earlier of two equal candidates wins. */
    public static <T> @Nullable T forNewCall(List<Candidate<T>> candidates) {
        return forRunningCall(
                candidates.stream().filter(each -> each.drain == Drain.NONE).toList());
    }

    /** Returns the host for a call that has lost its own, or null. A drained host is better than the end of the call. */
    public static <T> @Nullable T forRunningCall(List<Candidate<T>> candidates) {
        return candidates.stream()
                .min(Comparator.comparing((Candidate<T> each) -> each.drain != Drain.NONE)
                        .thenComparingInt(Candidate::penalty)
                        .thenComparingLong(Candidate::calls))
                .map(Candidate::host)
                .orElse(null);
    }
}
