package org.trestle.node;

import java.util.List;
import org.trestle.node.spaces.MeetingSpaceAndCallStores;
import org.trestle.xmpp.feature.calls.live.AvailableCallBridge;
import org.trestle.xmpp.feature.calls.live.LiveCall;
import org.trestle.xmpp.feature.calls.live.LiveCallStore;
import org.trestle.xmpp.feature.calls.space.MeetingSpace;

/** Writes the rows that a connected call bridge and its participants would cause. */
final class FakeCalls {
    private FakeCalls() {}

    /** Starts a call with two participants in every space. */
    static void start(FakeNode node) {
        MeetingSpaceAndCallStores services = node.spaces();
        LiveCallStore calls = services.calls();
        node.connected("cb1.example.com");
        calls.hosts()
                .register(new AvailableCallBridge("cb1.example.com", "1", "node", "mesh", 6))
                .toCompletableFuture()
                .join();
        List<LiveCall.Member> members = List.of(
                new LiveCall.Member("alice@example.com", "Alice", true),
                new LiveCall.Member("guest004711004711@example.com", "Zoë \u001b[31m<b>", false));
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
}
