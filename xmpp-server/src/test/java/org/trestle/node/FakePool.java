package org.trestle.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.trestle.auth.callbridge.BridgeDrains;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.base.time.Timers;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Cluster;
import org.trestle.protocol.connector.LeaseRequest;
import org.trestle.protocol.connector.PingHabit;
import org.trestle.protocol.connector.ProgramState;
import org.trestle.protocol.connector.Readiness;
import org.trestle.protocol.jid.Jid;
import org.trestle.server.FakeConnector;
import org.trestle.server.RecipientBacklog;
import org.trestle.xmpp.component.BridgeMeasurement;
import org.trestle.xmpp.component.ConnectorNote;
import org.trestle.xmpp.endpoint.Backlog;
import org.trestle.xmpp.endpoint.ConnectorSessions;
import org.trestle.xmpp.endpoint.TrafficSummary;
import org.trestle.xmpp.handover.CallRecordStore;
import org.trestle.xmpp.lease.ConnectorLeases;
import org.trestle.xmpp.lease.Lease;
import org.trestle.xmpp.lease.LeaseAddress;
import org.trestle.xmpp.placement.CallPlacement;
import org.trestle.xmpp.placement.CallPlacementStore;

/** Writes the rows that three instances of the pool cb1 and their calls would cause. */
final class FakePool {
    private static final String DOMAIN = "cb1.example.com";

    private final Timers timers = new FrozenTimers();
    private final Cluster cluster;
    private final ConnectorLeases leases;
    private final CallPlacementStore placements;

    FakePool(Cluster cluster) {
        this.cluster = cluster;
        this.leases = new ConnectorLeases(cluster, timers);
        this.placements = new CallPlacementStore(cluster.tables());
    }

    /** Connects the instances. The second and third share a host, and the third gets the calls that the first must move. */
    void start() {
        byte[] measured = new BridgeMeasurement(0, 12L, "192.0.2.1", null).encode();
        cluster.rpc().register(BridgeMeasurement.RPC.subject(), address -> CompletableFuture.completedFuture(measured));
        cluster.rpc()
                .register(
                        TrafficSummary.RPC.subject(),
                        address -> CompletableFuture.completedFuture(TrafficSummary.NONE.encode()));
        connect("media1", "192.0.2.1");
        connect("media2", "192.0.2.2");
        connect("media3-7f3a", "192.0.2.2");
        beginCall("standup", "media1", List.of("alice", "bob"));
        beginCall("review", "media1", List.of("carol"));
        beginCall("sales", "media2", List.of("dave", "erin"));
        cluster.tables().watch("callbridge-drains", (before, after) -> CompletableFuture.runAsync(this::moveCalls));
    }

    /** Leaves persistent rooms without participants, of which only the first has a complete record. */
    void addEmptyRooms(String home) {
        addRecord("complete", home, true, false);
        addRecord("older", home, false, false);
        addRecord("large", home, true, true);
    }

    /** Writes the row as release 1.5.0 does. */
    private void addRecord(String room, String home, boolean isCreationSeen, boolean hasGaps) {
        byte[] row = new VersionedEncoding(1).write(out -> {
            out.writeUTF("instance/earlier");
            out.writeBoolean(isCreationSeen);
            out.writeBoolean(hasGaps);
            out.writeBoolean(true);
            out.writeUTF("alice@example.com");
            // There are no fields, affiliations or requests.
            out.write(new byte[5 * Integer.BYTES + Long.BYTES]);
            out.writeUTF("instance/earlier");
            out.writeUTF(home);
            out.writeUTF("");
            out.writeBoolean(true);
            out.writeInt(0);
            out.writeUTF("");
            out.writeInt(0);
        });
        await(cluster.tables()
                .commit(Change.of()
                        .put(CallRecordStore.TABLE, DOMAIN + " " + room + " ", row)
                        .build()));
    }

    /** Reports a lasting backlog for an instance. */
    void slowDown(String instance) {
        Backlog backlog = new Backlog(2100, 4_300_000, Duration.ofSeconds(35));
        byte[] reply = RecipientBacklog.encode(List.of(new RecipientBacklog(
                RecipientBacklog.Kind.COMPONENT, DOMAIN, backlog, backlog, Map.of(instance, backlog), true)));
        cluster.rpc().register(RecipientBacklog.RPC.subject(), request -> CompletableFuture.completedFuture(reply));
    }

    /** Adds a clone of media1, an instance whose program is starting, and refusals, of which that of media1 is outdated. */
    void addInactiveConnectors() {
        for (String instance : List.of("media1", "media4")) {
            await(leases.claim(
                    new ConnectorLeases.Claim(
                            LeaseAddress.inPool(DOMAIN, instance),
                            ConnectorSessions.sessionOf(DOMAIN, connectionOf("other")),
                            new LeaseRequest(instance, "other", false, false, Readiness.WAITING),
                            new InetSocketAddress("192.0.2.4", 1)),
                    () -> false));
        }
        byte[] reply = ConnectorNote.encode(List.of(
                refusal(DOMAIN, "media1", "192.0.2.1", "the secret is wrong"),
                refusal(DOMAIN, "media5", "192.0.2.5", "the secret is wrong"),
                refusal("cb9.example.com", "media6", "192.0.2.6", "no call bridge is named\ncb9")));
        cluster.rpc().register(ConnectorNote.RPC.subject(), request -> CompletableFuture.completedFuture(reply));
    }

    private ConnectorNote refusal(String address, String instance, String host, String reason) {
        return new ConnectorNote(ConnectorNote.Kind.UNAUTHENTICATED, address, instance, host, timers.now(), reason);
    }

    private static String connectionOf(String instance) {
        return "node.1" + ConnectorSessions.connectionIdSuffix(instance);
    }

    private Lease leaseOf(String instance) {
        return leases.of(LeaseAddress.inPool(DOMAIN, instance));
    }

    private Lease.Holder holderOf(String instance) {
        return Objects.requireNonNull(leaseOf(instance).holder());
    }

    private void connect(String instance, String host) {
        await(leases.claim(
                new ConnectorLeases.Claim(
                        LeaseAddress.inPool(DOMAIN, instance),
                        ConnectorSessions.sessionOf(DOMAIN, connectionOf(instance)),
                        new FakeConnector(instance, instance).leaseRequest(),
                        new InetSocketAddress(host, 1)),
                () -> false));
        await(cluster.directory().attach(DOMAIN, connectionOf(instance)));
        await(leases.report(DOMAIN, instance, ProgramState.WORKING, PingHabit.ANSWERS, false));
    }

    void disconnect(String instance) {
        await(cluster.directory().detach(DOMAIN, connectionOf(instance)));
        await(leases.release(
                LeaseAddress.inPool(DOMAIN, instance), holderOf(instance).session()));
    }

    private void beginCall(String name, String instance, List<String> users) {
        Jid call = Jid.of(name + "@" + DOMAIN);
        await(placements.replace(
                call, null, CallPlacement.on(holderOf(instance), call, CallPlacement.State.RUNNING, timers.now())));
        for (String user : users) {
            await(cluster.directory().bind(user + "@example.com", "desk", user, directedPresence(call + "/" + user)));
        }
    }

    /** Returns the attributes of an available session with one directed presence; see {@code SessionAvailabilityCodec}. */
    static byte[] directedPresence(String address) {
        byte[] text = address.getBytes(UTF_8);
        return ByteBuffer.allocate(text.length + 7)
                .put(new byte[3])
                .putShort((short) text.length)
                .put(text)
                .array();
    }

    private List<CallPlacement> callsOf(String instance) {
        return placements.all(DOMAIN).stream()
                .filter(each -> each.instance().name().equals(instance))
                .toList();
    }

    void endCallsOf(String instance) {
        callsOf(instance).forEach(each -> await(placements.replace(each.call(), each, null)));
    }

    private void moveCalls() {
        if (new BridgeDrains(cluster.tables()).of(DOMAIN, "media1") == BridgeDrains.Drain.MOVES_CALLS) {
            for (CallPlacement each : callsOf("media1")) {
                await(placements.replace(
                        each.call(), each, each.passedTo(holderOf("media3-7f3a"), leaseOf("media1"), timers.now())));
            }
        }
    }

    private static void await(CompletionStage<?> change) {
        change.toCompletableFuture().join();
    }
}
