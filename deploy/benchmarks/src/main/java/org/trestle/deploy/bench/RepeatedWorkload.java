package org.trestle.deploy.bench;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A workload whose clients stay connected between its samples, so that the samples of several servers can be interleaved.
 *
 * @param <C> the type of server that it can measure
 */
public interface RepeatedWorkload<C extends BenchmarkServer> extends Workload<C> {
    /** The samples of one server. Between them, it has no load. */
    interface Series extends Closeable {
        Sample next() throws IOException;

        /** Returns the results that are measured after the last sample. Results with the same unit are samples of one row. */
        default List<SecondaryResult> finish() throws IOException {
            return List.of();
        }

        @Override
        default void close() throws IOException {}
    }

    /** Connects the clients to a running server, and warms it up. */
    Series begin(C server) throws IOException;

    @Override
    default Sample run(C server) throws IOException {
        try (Series series = begin(server)) {
            Sample sample = series.next();
            List<SecondaryResult> secondary = new ArrayList<>(sample.secondary());
            secondary.addAll(series.finish());
            return new Sample(sample.value(), sample.note(), secondary);
        }
    }
}
