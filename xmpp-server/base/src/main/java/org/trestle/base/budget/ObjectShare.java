package org.trestle.base.budget;

import java.util.Collection;
import java.util.function.Function;
import java.util.function.ToIntFunction;

/**
 * Divides a limit of one object, such as the subscriptions of a pubsub node, so that principals with free identities
 * cannot fill the object. They may not use its last quarter, which remains for accounts, and one registrable domain may
 * use at most half.
 */
public final class ObjectShare {
    public static final String REFUSAL =
            "the remaining places are reserved for the accounts of this server, or your domain has used its share";

    private ObjectShare() {}

    /** Returns whether the object may grow to {@code total} for a principal with free identities. */
    public static boolean leavesReserve(long limit, long total) {
        return total <= limit - limit / 4;
    }

    /**
     * Returns whether a principal with free identities may add an entry, by the number and by the size of the entries.
     *
     * @param domain the domain of the new entry
     * @param entries all entries, including the new one
     */
    public static <T> boolean admits(
            String domain,
            Collection<T> entries,
            Function<T, String> domainOf,
            ToIntFunction<T> bytesOf,
            int maxEntries,
            int maxBytes) {
        String group = Principal.registrableDomain(domain);
        String suffix = "." + group;
        long bytes = 0;
        long groupBytes = 0;
        int groupEntries = 0;
        for (T entry : entries) {
            int size = bytesOf.applyAsInt(entry);
            String other = domainOf.apply(entry);
            bytes += size;
            if (other.equals(group) || other.endsWith(suffix)) {
                groupBytes += size;
                groupEntries++;
            }
        }
        return leavesReserve(maxEntries, entries.size())
                && leavesReserve(maxBytes, bytes)
                && groupEntries <= maxEntries - maxEntries / 2
                && groupBytes <= maxBytes / 2;
    }
}
