package org.trestle.deploy.bench.conference;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.trestle.deploy.bench.BlockDevice;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClientTransport;
import org.trestle.deploy.bench.client.FocusComponent;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.TrafficMeasurement;
import org.trestle.deploy.bench.server.ServerSettings;
import org.trestle.deploy.bench.server.TrestleXmppServer;
import org.trestle.deploy.bench.server.XmppBenchmarkServer;

/**
 * Many small meetings over WebSocket, whose participants are spread over the nodes.
 *
 * <p>The bytes written are a third of what the disk has received, so the host must write nothing else.
 */
final class MeetingsWorkload extends LoadLevelSweepWorkload {
    private static final int PARALLEL_OPENINGS = 100;
    private static final int MAX_WRITTEN_BYTES = 1000;

    private final int seconds;
    private final Map<XmppBenchmarkServer, List<SimulatedMeeting>> firstMeetings = new HashMap<>();
    private String focus = "";

    MeetingsWorkload(ConferenceOptions options) {
        super(options, options.meetings(), options.warmUpSeconds());
        seconds = options.seconds();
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
        List<ResumableClient> clients = generator.login(
                ClientEndpoint.of(server, ClientTransport.WEB_SOCKET), count * SimulatedMeeting.PARTICIPANTS);
        List<SimulatedMeeting> meetings = generator.call(() -> IntStream.range(0, count)
                .mapToObj(i -> meeting(
                        generator,
                        first + i,
                        clients.subList(i * SimulatedMeeting.PARTICIPANTS, (i + 1) * SimulatedMeeting.PARTICIPANTS)))
                .toList());
        generator.forEach(count, PARALLEL_OPENINGS, i -> meetings.get(i).open(), "the opening of the meetings");
        if (first == 0) {
            firstMeetings.put(server, meetings);
        }
        return meetings;
    }

    /** Measures the disk writes per node while the participants send only archived messages. */
    @Override
    List<SecondaryResult> measureStorage(LoadGenerator generator, TrafficDriver driver, TrestleXmppServer cluster)
            throws IOException {
        if (cluster.settings().archives() == ServerSettings.Archives.OFF) {
            return List.of();
        }
        List<SimulatedMeeting> meetings = firstMeetings.getOrDefault(cluster, List.of());
        generator.run(() -> meetings.forEach(meeting -> meeting.sendOnlyMessages(true)));
        OptionalLong before = BlockDevice.writtenBytes(cluster.directory());
        driver.saturate(meetings.size());
        // SQLite's commits and the snapshots write in bursts, up to 15 s apart, so this measurement is longer than the
        // others.
        TrafficMeasurement measured = driver.measure(5 * seconds);
        driver.drain();
        OptionalLong after = BlockDevice.writtenBytes(cluster.directory());
        generator.run(() -> meetings.forEach(meeting -> meeting.sendOnlyMessages(false)));
        return before.isEmpty() || after.isEmpty()
                ? List.of()
                : List.of(new SecondaryResult(
                        ResultUnits.WRITTEN_BYTES,
                        (double) (after.getAsLong() - before.getAsLong())
                                / cluster.processes().size()
                                / measured.messages(),
                        measured.describe(),
                        ConferenceBench.atMost(MAX_WRITTEN_BYTES)));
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
