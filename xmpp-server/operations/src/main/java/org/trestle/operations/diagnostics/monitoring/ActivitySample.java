package org.trestle.operations.diagnostics.monitoring;

import java.util.List;
import java.util.stream.Stream;

/**
 * The activity of one node during one sampling interval.
 *
 * @param slot the number of the interval, counted from 1970 in units of {@link ActivityHistory#INTERVAL}
 * @param stanzas the stanzas received from clients and call bridges
 * @param logins the successful logins of clients and call bridges
 * @param bytes the bytes relayed to peers and to clients
 * @param refusals the refused logins and TURN requests, without the authentication challenges that every client
 *     receives
 */
record ActivitySample(long slot, long stanzas, long logins, long bytes, long refusals) {

    ActivitySample plus(ActivitySample other) {
        return new ActivitySample(
                slot, stanzas + other.stanzas, logins + other.logins, bytes + other.bytes, refusals + other.refusals);
    }

    /** Returns the increase since {@code before}. A counter that has decreased was reset and contributes nothing. */
    ActivitySample since(ActivitySample before) {
        return new ActivitySample(
                slot,
                Math.max(0, stanzas - before.stanzas),
                Math.max(0, logins - before.logins),
                Math.max(0, bytes - before.bytes),
                Math.max(0, refusals - before.refusals));
    }

    List<String> row() {
        return Stream.of(slot, stanzas, logins, bytes, refusals)
                .map(String::valueOf)
                .toList();
    }

    static ActivitySample of(List<String> row) {
        List<Long> numbers = row.stream().map(Long::valueOf).toList();
        return new ActivitySample(numbers.get(0), numbers.get(1), numbers.get(2), numbers.get(3), numbers.get(4));
    }
}
