package org.trestle.deploy.bench.federation;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.trestle.deploy.bench.BenchmarkServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Two servers of the same kind that federate with each other. Their resource usage is added up. */
record FederatedPair(XmppBenchmarkServer first, XmppBenchmarkServer second) implements BenchmarkServer {
    @Override
    public String name() {
        return first.name();
    }

    @Override
    public String version() {
        return first.version();
    }

    @Override
    public void start() throws IOException {
        first.start();
        second.start();
    }

    @Override
    public void stop() throws IOException {
        try {
            first.stop();
        } finally {
            second.stop();
        }
    }

    @Override
    public List<Long> processes() {
        return Stream.concat(first.processes().stream(), second.processes().stream())
                .toList();
    }
}
