package org.trestle.node;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.trestle.feature.calls.BridgeReports;
import org.trestle.feature.calls.admin.MeetingSpaceAndCallStores;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.live.ParticipantControl;
import org.trestle.feature.calls.quality.ParticipantQuality;
import org.trestle.feature.calls.quality.QualityReport;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.protocol.xml.Element;

/** Writes the rows that a connected call bridge and its participants would cause. */
final class FakeCalls {
    private FakeCalls() {}

    /** Starts a call with two participants in every space. */
    static void start(FakeNode node) {
        MeetingSpaceAndCallStores services = node.spaces();
        LiveCallStore calls = services.calls();
        node.connected("cb1.example.com");
        calls.hosts()
                .register(BridgeReports.host("cb1.example.com", "1", "node", "mesh", 6))
                .toCompletableFuture()
                .join();
        List<LiveCall.Member> members = List.of(
                BridgeReports.member("alice@example.com", "Alice", true),
                BridgeReports.member("guest004711004711@example.com", "Zoë \u001b[31m<b>", false));
        for (MeetingSpace space : services.spaces().list()) {
            calls.start(space.id())
                    .thenCompose(call -> calls.update(
                            call,
                            current -> current.withMembers(
                                    members, services.clock().instant())))
                    .toCompletableFuture()
                    .join();
        }
    }

    /** Registers cb2 as a host. It takes over the calls that a drained bridge gives up, as the heartbeats would make it. */
    static void addSecondHost(FakeNode node) {
        LiveCallStore calls = node.spaces().calls();
        calls.hosts()
                .register(BridgeReports.host("cb2.example.com", "2", "node", "mesh", 6))
                .toCompletableFuture()
                .join();
        node.cluster()
                .tables()
                .watch(
                        "callbridge-drains",
                        (before, after) -> CompletableFuture.runAsync(() -> calls.list().stream()
                                .filter(calls::leavesDrainedHost)
                                .forEach(calls::ensureHosted)));
    }

    /** Adds reports for the call in the space with the call ID 5000, and for an earlier call there. */
    static void report(FakeNode node) {
        MeetingSpaceAndCallStores services = node.spaces();
        String space =
                Objects.requireNonNull(services.spaces().findByCallId("5000")).id();
        LiveCall call = Objects.requireNonNull(services.calls().inSpace(space));
        String relayed = "transport='relay-udp' relay='203.0.113.1:3478' mode='mesh' received='900' ";
        report(node, call, call.id(), 0, "transport='direct' mode='mesh' loss='0.04' rtt='2' received='900'");
        report(node, call, call.id(), 1, relayed + "loss='1' rtt='40' reconnects='1'");
        report(node, call, call.id(), 1, relayed + "loss='12.5' rtt='80'");
        report(node, call, "earlier", 1, "transport='none' failures='2'");
    }

    private static void report(FakeNode node, LiveCall call, String id, int member, String attributes) {
        LiveCall.Member sender = call.members().get(member);
        node.outside.quality.add(
                new ParticipantQuality.Participant(
                        id,
                        call.space(),
                        call.started().minusSeconds(id.equals(call.id()) ? 0 : 3600),
                        sender.account(),
                        sender.name(),
                        "198.51.100." + (member + 7)),
                QualityReport.parse(Element.parse("<report xmlns='urn:test' call='c@cb1' " + attributes + "/>")));
    }

    /** Returns a control whose bridge obeys at once, and reports the effect. */
    static ParticipantControl control(MeetingSpaceAndCallStores services) {
        LiveCallStore calls = services.calls();
        return new ParticipantControl(calls, new FrozenTimers(), (bridge, request) -> {
            calls.update(Objects.requireNonNull(calls.find(String.valueOf(request.attribute("call")))), call -> {
                List<LiveCall.Member> members = new ArrayList<>();
                for (LiveCall.Member member : call.members()) {
                    LiveCall.Connection was = member.connection();
                    if (!was.nickname().equals(request.attribute("nickname"))) {
                        members.add(member);
                    } else if ("mute".equals(request.attribute("action"))) {
                        members.add(new LiveCall.Member(
                                member.account(),
                                member.name(),
                                member.owner(),
                                new LiveCall.Connection(was.nickname(), was.joined(), false, was.video())));
                    }
                }
                return call.withMembers(members, services.clock().instant());
            });
            return new CompletableFuture<>();
        });
    }
}
