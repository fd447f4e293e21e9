package org.trestle.deploy.bench.xmpp;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClientTransport;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** One occupant of a large room sends messages. The occupants are spread over the nodes, and use neither TLS nor resumption. */
public record LargeRoomWorkload(int warmUpSeconds, int measuredSeconds) implements Workload<XmppBenchmarkServer> {
    private static final int OCCUPANTS = 200;
    private static final int MESSAGES_IN_FLIGHT = 10;

    @Override
    public String title() {
        return "a room of " + OCCUPANTS + " occupants";
    }

    @Override
    public String unit() {
        return ResultUnits.LARGE_ROOM;
    }

    @Override
    public Sample run(XmppBenchmarkServer server) throws IOException {
        try (LoadGenerator generator = new LoadGenerator()) {
            List<ResumableClient> clients =
                    generator.login(ClientEndpoint.unmanaged(server, ClientTransport.PLAIN), OCCUPANTS);
            ChatRoom room = ChatRoom.open(generator, "talk", clients, OCCUPANTS).get(0);
            TrafficDriver driver = new TrafficDriver(generator, server.processes());
            driver.add(room.senders().subList(0, 1), MESSAGES_IN_FLIGHT);
            TrafficMeasurement measured =
                    driver.measureSaturated(MESSAGES_IN_FLIGHT, Duration.ofSeconds(warmUpSeconds), measuredSeconds);
            generator.endSessions();
            return new Sample(
                    measured.microsPerMessage() / OCCUPANTS,
                    String.format(Locale.ROOT, "%,.0f messages/s", measured.perSecond() * OCCUPANTS));
        }
    }
}
