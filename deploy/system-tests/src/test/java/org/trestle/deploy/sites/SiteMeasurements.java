package org.trestle.deploy.sites;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The measurements of {@link SiteHistoriesIT} and their limits. A shared test host can pause for seconds, so the time
 * limits and the default timeouts apply only with {@code -Dtrestle.timed=true}. Both are otherwise longer.
 */
final class SiteMeasurements {
    static final boolean TIMED = Boolean.getBoolean("trestle.timed");

    private static final long BUSY_HOST_MILLIS = 30_000;

    private final StringBuilder table =
            new StringBuilder("| Event | Measurement | Result | Limit |\n|---|---|---:|---:|\n");
    private final List<String> exceeded = new ArrayList<>();

    void time(SiteEvent event, String what, long millis, long limitMillis) {
        add(event.toString(), what, millis, limitMillis + (TIMED ? 0 : BUSY_HOST_MILLIS), " ms");
    }

    /** Records a number that a pause of the host can raise. Its limit therefore applies only to a timed run. */
    void count(SiteEvent event, String what, long count, long limit) {
        add(event.toString(), what, count, TIMED ? limit : Long.MAX_VALUE, "");
    }

    void add(String event, String what, long value, long limit, String unit) {
        String limitText = limit == Long.MAX_VALUE ? "none" : String.format(Locale.ROOT, "%,d%s", limit, unit);
        String line = String.format(Locale.ROOT, "%s: %s: %,d%s (limit: %s)", event, what, value, unit, limitText);
        System.out.println("measured: " + line);
        table.append(String.format(Locale.ROOT, "| %s | %s | %,d%s | %s |%n", event, what, value, unit, limitText));
        if (value > limit) {
            exceeded.add(line);
        }
    }

    void failure(SiteEvent event, String what, String reason) {
        table.append("| " + event + " | " + what + " | failed | |\n");
        exceeded.add(event + ": " + what + " failed: " + reason);
    }

    String table() {
        return table.toString();
    }

    /** Returns the measurements that failed or exceed their limits. */
    List<String> exceeded() {
        return exceeded;
    }
}
