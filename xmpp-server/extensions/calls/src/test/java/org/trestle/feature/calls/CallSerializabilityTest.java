package org.trestle.feature.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.server.TestCluster.await;

import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.calls.live.CallEventQueue;
import org.trestle.feature.calls.live.LiveCall;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.MeetingSpaceStore.Generate;
import org.trestle.feature.calls.space.OwnSpaceStore;
import org.trestle.feature.calls.space.SpaceAccessEditor;
import org.trestle.feature.support.SerializabilityFixture;
import org.trestle.protocol.call.CallProtocol;

/** Pairs of operations on spaces and their calls. */
final class CallSerializabilityTest extends SerializabilityFixture {
    private static final String ALICE = "alice@trestle.test";
    private static final String BOB = "bob@trestle.test";

    private final SecureRandom random = new SecureRandom();
    private List<OwnSpaceStore> ownSpaces;
    private String space;
    private LiveCall call;

    @BeforeEach
    void addAccountsAndBridge() throws Exception {
        await(cluster.node(0).accounts.add(ALICE, "secret", false));
        await(cluster.node(0).accounts.add(BOB, "secret", false));
        ownSpaces = cluster.nodes.stream()
                .map(node -> new OwnSpaceStore(node.tables, random))
                .toList();
        String bridge = cluster.node(0).component("cb1").jid.domain();
        await(calls(0).hosts()
                .register(BridgeReports.host(
                        bridge, "instance", cluster.node(0).id.value(), "mesh", 6, "")));
    }

    private MeetingSpaceStore spaces(int node) {
        return new MeetingSpaceStore(cluster.node(node).tables, random);
    }

    private LiveCallStore calls(int node) {
        return new LiveCallStore(cluster.node(node), cluster.timers::now, random);
    }

    private Operation change(MeetingSpaceField field, String value) {
        return onStore(field + "=" + value, node -> spaces(node).change(space, Map.of(field, value), Generate.NOTHING));
    }

    private Operation addOwn(String name) {
        return onStore(
                "alice adds " + name, node -> ownSpaces.get(node).add(ALICE, Map.of(MeetingSpaceField.NAME, name)));
    }

    private Operation start(String id) {
        return onStore("start " + id, node -> calls(node).start(id));
    }

    @Test
    void spacesWithTheirAddressesOwnersAndQuotas() throws Exception {
        Map<MeetingSpaceField, String> uri = Map.of(MeetingSpaceField.URI, "sales");
        assertSerializable(
                () -> {
                    for (MeetingSpace earlier : spaces(0).list()) {
                        await(spaces(0).delete(earlier.id()));
                    }
                    await(new GuestPolicyStore(cluster.node(0).tables).change(Map.of(), 2));
                    space = await(ownSpaces.get(0).add(ALICE, Map.of(MeetingSpaceField.NAME, "first")))
                            .id();
                },
                () -> spaces(0).list().stream().map(this::describe).sorted().toList(),
                addOwn("second"),
                addOwn("third"),
                onStore(
                        "alice renames",
                        node -> ownSpaces.get(node).change(ALICE, space, Map.of(MeetingSpaceField.NAME, "new"), false)),
                onStore("alice deletes", node -> ownSpaces.get(node).delete(ALICE, space)),
                change(MeetingSpaceField.OWNER_JID, BOB),
                change(MeetingSpaceField.URI, "sales"),
                onStore("add a space", node -> spaces(node).add(uri, Generate.NOTHING)),
                onStore(
                        "add a method",
                        node -> new SpaceAccessEditor(cluster.node(node), random)
                                .addMethod(space, uri, "public", Generate.NOTHING)),
                onStore(
                        "add a member",
                        node -> new SpaceAccessEditor(cluster.node(node), random).addMember(space, BOB)));
    }

    private String describe(MeetingSpace each) {
        return each.get(MeetingSpaceField.NAME)
                + each.get(MeetingSpaceField.OWNER_JID)
                + each.members()
                + each.accessMethods().size()
                + each.equals(spaces(0).findByUri("sales"));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void callsOnABridgeWithRoomForOneMore() throws Exception {
        List<String> ids = List.of("running", "one", "other");
        for (int i = 2; i < CallProtocol.MAX_CALLS_PER_BRIDGE; i++) {
            await(calls(0).start("space" + i));
        }
        assertSerializable(
                () -> {
                    for (String id : ids) {
                        LiveCall earlier = calls(0).inSpace(id);
                        if (earlier != null) {
                            await(calls(0).end(earlier));
                        }
                    }
                    call = await(calls(0).start("running"));
                },
                () -> ids.stream()
                        .map(calls(0)::inSpace)
                        .map(each -> each == null ? "none" : each.locked())
                        .toList(),
                start("running"),
                start("one"),
                start("other"),
                onStore("start one too", node -> calls(node).start("one")),
                onStore("lock", node -> calls(node).lock(call, true)),
                onStore("end", node -> calls(node).end(call)));
    }

    @Test
    void theLastPlaceInTheQueueOfEvents() throws Exception {
        Tables tables = cluster.node(0).tables;
        for (int i = 1; i < CallEventQueue.MAX_EVENTS; i++) {
            await(tables.commit(Change.of()
                    .put(CallEventQueue.TABLE, "event" + i, new byte[1])
                    .build()));
        }
        cluster.log().stall(cluster.node(1).id);
        CompletionStage<LiveCall> overtaken = calls(1).start("one");
        await(calls(0).start("other"));
        cluster.log().release(cluster.node(1).id);
        await(overtaken);
        assertEquals(CallEventQueue.MAX_EVENTS, tables.size(CallEventQueue.TABLE));
    }
}
