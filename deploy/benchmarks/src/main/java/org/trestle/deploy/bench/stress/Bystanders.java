package org.trestle.deploy.bench.stress;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.trestle.deploy.bench.ResultUnits;
import org.trestle.deploy.bench.Workload.SecondaryResult;
import org.trestle.deploy.bench.client.ChatRoom;
import org.trestle.deploy.bench.client.ClientEndpoint;
import org.trestle.deploy.bench.client.ClosedLoopTrafficSource;
import org.trestle.deploy.bench.client.FocusComponent;
import org.trestle.deploy.bench.client.LoadGenerator;
import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.TrafficDriver;
import org.trestle.deploy.bench.client.XmlTextSearch;

/** Users and a call bridge that do not cause an overload. Each of their three kinds of request starts ten times per second. */
final class Bystanders {
    static final int CLIENTS = 30;

    private static final int PER_SECOND = 10;

    private final LoadGenerator generator;
    private final RoomLoad load;
    private final Map<String, List<ClosedLoopTrafficSource>> sourcesByUnit = new LinkedHashMap<>();
    private final Map<String, TrafficDriver> probes = new LinkedHashMap<>();

    // These fields are confined to the generator's event loop.
    private final Map<String, Runnable> bridgeRequests = new HashMap<>();
    private int requests;

    /** @param generator another one than that of the load, whose busy event loop would add to the delays */
    Bystanders(LoadGenerator generator, RoomLoad load) throws IOException {
        this.generator = generator;
        this.load = load;
        List<ResumableClient> talkers = generator.login(ClientEndpoint.tcp(load.cluster), CLIENTS / 2);
        List<ResumableClient> joiners = generator.login(ClientEndpoint.tcp(load.cluster), CLIENTS / 2);
        sourcesByUnit.put(
                ResultUnits.QUIET_USER,
                ChatRoom.interleave(ChatRoom.open(generator, "quiet", talkers, RoomLoad.ROOM_SIZE)));
        sourcesByUnit.put(ResultUnits.BRIDGE_PROBE, connectBridge(talkers));
        sourcesByUnit.put(
                ResultUnits.JOIN_PROBE, joiners.stream().map(this::joins).toList());
        generator.onIncident(load::count);
    }

    /** The client joins one of the busy rooms, and leaves it. */
    private ClosedLoopTrafficSource joins(ResumableClient client) {
        return delivered -> {
            String room = load.rooms.get(requests++ % load.rooms.size()).jid();
            var _ = ChatRoom.join(client, room).thenRun(() -> {
                ChatRoom.leave(client, room);
                delivered.run();
            });
        };
    }

    /** The bridge alternately pings a user and adds a member to its own room, which needs a commit. */
    private List<ClosedLoopTrafficSource> connectBridge(List<ResumableClient> users) throws IOException {
        FocusComponent bridge = FocusComponent.connect(generator, load.cluster, 1, load.cluster.otherComponents());
        String room = ChatRoom.jidOf("call");
        generator.run(() -> {
            bridge.onStanza(stanza -> {
                Runnable answered = bridgeRequests.remove(XmlTextSearch.attribute(stanza, "id"));
                if (answered != null) {
                    answered.run();
                }
            });
            bridgeRequests.put("unlock", () -> {});
            bridge.sendClientStanza(ChatRoom.joinPresence(room + "/focus"));
            bridge.sendClientStanza(ChatRoom.unlock(room));
        });
        generator.awaitCondition(bridgeRequests::isEmpty, "the room of the bridge");
        List<ClosedLoopTrafficSource> sources = new ArrayList<>();
        for (ResumableClient user : users) {
            sources.add(done -> request(bridge, "get", user.jid(), "<ping xmlns='urn:xmpp:ping'/>", done));
            sources.add(done -> request(bridge, "set", room, addMember("guest" + requests), done));
        }
        return sources;
    }

    private static String addMember(String name) {
        return "<query xmlns='http://jabber.org/protocol/muc#admin'><item affiliation='member' jid='" + name
                + "@example.com'/></query>";
    }

    private void request(FocusComponent bridge, String type, String to, String payload, Runnable answered) {
        String id = "b" + requests++;
        bridgeRequests.put(id, answered);
        bridge.send("<iq type='%s' id='%s' from='%s' to='%s'>%s</iq>".formatted(type, id, bridge.jid(), to, payload));
    }

    /** Starts a new measurement. */
    void start() throws IOException {
        for (var sources : sourcesByUnit.entrySet()) {
            TrafficDriver probe = new TrafficDriver(generator, List.of());
            probe.add(sources.getValue());
            probes.put(sources.getKey(), probe);
            probe.paceEvenly(PER_SECOND);
        }
    }

    /** Stops, and returns the delays. The percentile of a probe with an unanswered request is infinite. */
    List<SecondaryResult> finish() throws IOException {
        for (TrafficDriver probe : probes.values()) {
            probe.stop();
        }
        List<SecondaryResult> results = new ArrayList<>();
        for (var entry : probes.entrySet()) {
            TrafficDriver probe = entry.getValue();
            int unanswered = load.drain(probe);
            String note = String.format(
                    Locale.ROOT,
                    "median %.0f ms, longest %.0f ms, %d unanswered",
                    probe.delayMillis(0.5),
                    probe.delayMillis(1),
                    unanswered);
            double p99 = unanswered > 0 ? Double.POSITIVE_INFINITY : probe.delayMillis(0.99);
            results.add(new SecondaryResult(entry.getKey(), p99, note, List.of()));
        }
        return results;
    }
}
