package org.trestle.base.log;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.trestle.base.text.Plurals;

/**
 * A summary, for the operator, of the refusals with one cause and one client address.
 *
 * @param <C> the type of the causes
 * @param address the client's IP address, without the port
 * @param username the escaped username of the latest refusal; null if none was given
 * @param detail the detail of the latest refusal
 * @param count the number of refusals since {@code first}
 */
public record RejectedRequestSummary<C>(
        C cause, String address, @Nullable String username, String detail, long count, Instant first, Instant last) {

    /** Formats the count, for example {@code 1 time}. */
    public String times() {
        return Plurals.count(count, "time");
    }
}
