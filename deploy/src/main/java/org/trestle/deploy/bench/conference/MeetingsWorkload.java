package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.FocusComponent;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/** Many small meetings over WebSocket, whose participants are spread over the nodes. */
final class MeetingsWorkload extends LoadLevelSweepWorkload {
    private static final int PARALLEL_OPENINGS = 100;

    private String focus = "";

    MeetingsWorkload(ConferenceOptions options, double fsyncMillis) {
        super(options, fsyncMillis, options.meetings(), options.warmUpSeconds(), "rooms");
    }

    @Override
    public String title() {
        return "Meetings";
    }

    @Override
    public boolean needsFreshServer() {
        return true;
    }

    @Override
    List<SimulatedMeeting> open(LoadGenerator generator, XmppBenchmarkServer server, int first, int count)
            throws IOException {
        if (first == 0) {
            focus = FocusComponent.connect(generator, server);
        }
        List<ResumableClient> clients =
                generator.login(ClientEndpoint.webSockets(server), count * SimulatedMeeting.PARTICIPANTS);
        List<SimulatedMeeting> meetings = generator.call(() -> IntStream.range(0, count)
                .mapToObj(i -> meeting(
                        generator,
                        first + i,
                        clients.subList(i * SimulatedMeeting.PARTICIPANTS, (i + 1) * SimulatedMeeting.PARTICIPANTS)))
                .toList());
        generator.forEach(count, PARALLEL_OPENINGS, i -> meetings.get(i).open(), "the opening of the meetings");
        return meetings;
    }

    private SimulatedMeeting meeting(LoadGenerator generator, int number, List<ResumableClient> clients) {
        List<Consumer<String>> senders =
                clients.stream().<Consumer<String>>map(client -> client::send).toList();
        SimulatedMeeting meeting = new SimulatedMeeting(number, focus, senders, generator::fail);
        for (int i = 0; i < clients.size(); i++) {
            int participant = i;
            clients.get(i).onStanza(stanza -> meeting.received(participant, stanza));
        }
        return meeting;
    }
}
