package org.trestle.deploy.bench.conference;

import java.io.IOException;
import org.trestle.deploy.bench.ResourceUsage;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * Measures the memory of a new server that has carried only light chat. At saturation, a faster server does more work, so the memory in
 * {@link ChatWorkload} is not that of equal work.
 */
record EqualWorkMemoryWorkload(int clients, int seconds) implements Workload<XmppBenchmarkServer> {
    @Override
    public String title() {
        return "Chat";
    }

    @Override
    public String unit() {
        return ResultUnits.LIGHT_MEMORY;
    }

    @Override
    public boolean needsFreshServer() {
        return true;
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            TrafficDriver driver = new TrafficDriver(generator, server.processes());
            driver.add(OneToOneChatTraffic.ring(generator, generator.login(ClientEndpoint.tcp(server), clients)));
            driver.pace(LoadLevelSweepWorkload.LIGHT_RATE);
            TrafficMeasurement traffic = driver.measure(seconds);
            double memoryMiB = ResourceUsage.of(server.processes()).memoryBytes() / 1048576.0;
            driver.drain();
            generator.endSessions();
            return new Sample(memoryMiB, traffic.describe());
        }
    }
}
