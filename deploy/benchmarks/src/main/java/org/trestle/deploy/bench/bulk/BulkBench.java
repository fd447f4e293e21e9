package org.trestle.deploy.bench.bulk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import org.trestle.deploy.bench.BenchmarkArguments;
import org.trestle.deploy.bench.Results;

/** Runs a {@link BulkRound} at two sizes. */
public final class BulkBench {
    public static final String CONDITIONS =
            "The cluster has {accounts} accounts with four contacts each, and {messages} random archived messages. One node imports or restores"
                    + " them, and the others join it. A backup and an export are compared with `sqlite3 .dump | gzip -1` of the same store, and"
                    + " the other times with loading that dump.";

    private static final int GROWTH_FACTOR = 10;

    private BulkBench() {}

    public static Results measure(Path distribution, Path scratch, BenchmarkArguments options) throws IOException {
        int accounts = options.number("--accounts", 1, 2);
        int samples = options.number("--samples", 1, 1);
        Results results = new Results();
        results.note("accounts", String.format(Locale.ROOT, "%,d", accounts));
        results.note("messages", String.format(Locale.ROOT, "%,d", accounts * GeneratedExport.MESSAGES_PER_ACCOUNT));
        for (int sample = 1; sample <= samples; sample++) {
            new BulkRound(distribution, scratch, results, "that size", "ratio").run(accounts, sample);
        }
        new BulkRound(distribution, scratch, results, "ten times the size", "its ratio")
                .run(GROWTH_FACTOR * accounts, 0);
        return results;
    }
}
