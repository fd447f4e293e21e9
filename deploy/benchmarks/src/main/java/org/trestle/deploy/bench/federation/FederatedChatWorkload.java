package org.trestle.deploy.bench.federation;

import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.PerformanceTarget;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.OneToOneChatTraffic;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.TrestleXmppServer;

/** Measures chat at saturation in which every message crosses from one server to the other. */
record FederatedChatWorkload(int pairs, int measuredSeconds, int warmUpSeconds) implements Workload<FederatedPair> {
    private static final double TARGET = 0.25;

    @Override
    public String title() {
        return String.format(Locale.ROOT, "Federated chat of %,d clients", 2 * pairs);
    }

    @Override
    public String unit() {
        return "CPU µs/message";
    }

    @Override
    public int seconds() {
        return measuredSeconds + warmUpSeconds / 3 + 15;
    }

    @Override
    public List<PerformanceTarget> targets() {
        return List.of(PerformanceTarget.ofBest(TrestleXmppServer.ONE_NODE, TARGET, "Prosody", "ejabberd"));
    }

    @Override
    public Sample run(FederatedPair servers) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            List<ClientEndpoint> alternating = List.of(
                    ClientEndpoint.tcp(servers.first()).get(0),
                    ClientEndpoint.tcp(servers.second()).get(0));
            TrafficDriver driver = new TrafficDriver(generator, servers.processes());
            driver.add(OneToOneChatTraffic.ring(generator, generator.login(alternating, 2 * pairs)));
            TrafficMeasurement measured =
                    driver.measureSaturated(2 * pairs, servers.first().warmUp(warmUpSeconds), measuredSeconds);
            return new Sample(measured.microsPerMessage(), measured.describe());
        }
    }
}
