package org.trestle.feature.muc;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.RoomClients.MUC;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.ResourceBudget;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.jitsi.Conference;
import org.trestle.feature.muc.maintenance.OperatorRoomAdministration;
import org.trestle.feature.muc.maintenance.RoomBackup;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Payload;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.RoomClients;
import org.trestle.server.TestCluster;

/** A cluster with Jitsi Meet and a state budget of 10 MiB, of which rooms may use 2 MiB. */
public abstract class RoomBudgetFixture {
    static final String SERVICE = "conference." + TestCluster.DOMAIN;
    static final Duration CLEANUP_PERIOD = Duration.ofSeconds(31);

    public TestCluster cluster;
    Conference meet;
    public Tables tables;
    OperatorRoomAdministration directory;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2).withReplication().openToTemporaryUsers(TestCluster.DOMAIN);
        meet = new Conference(cluster);
        tables = cluster.node(0).tables;
        directory = new OperatorRoomAdministration(tables);
        stateBudget(10 << 20);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    void stateBudget(long bytes) throws Exception {
        commit(Change.of()
                .put(
                        "cluster",
                        "memory/" + cluster.node(0).id,
                        Long.toString(bytes).getBytes(StandardCharsets.US_ASCII)));
    }

    public void commit(Change.Builder change) throws Exception {
        assertTrue(await(tables.commit(change.build())).applied());
    }

    public static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    void advance(Duration time) throws Exception {
        cluster.settle();
        cluster.timers.advance(time);
        cluster.settle();
    }

    public Peer anonymous() throws Exception {
        return cluster.node(0).client(UUID.randomUUID().toString(), "web");
    }

    public Peer account(String name) throws Exception {
        return cluster.node(1).client(name, "desk");
    }

    public Peer guest(String name) throws Exception {
        await(cluster.node(0)
                .accounts
                .addGuest(name + "@" + TestCluster.DOMAIN, "guest-password", Instant.EPOCH.plusSeconds(86_400)));
        return account(name);
    }

    public static BareJid room(String name) {
        return BareJid.of(name + "@" + SERVICE);
    }

    /** Enters a room, or updates the presence in it, with a status of this length. Returns the room's answer. */
    public static Stanza presence(Peer who, BareJid room, int statusBytes) throws Exception {
        String nick = String.valueOf(who.jid.local());
        String id = UUID.randomUUID().toString();
        who.send(new Presence(
                Presence.Type.AVAILABLE,
                room.withResource(nick.length() == 36 ? nick.substring(0, 8) : nick),
                null,
                id,
                null,
                Payload.of(Element.of("status", "jabber:client")
                        .text("s".repeat(statusBytes))
                        .build())));
        return answer(who, id);
    }

    static Stanza answer(Peer who, String id) throws Exception {
        return RoomFixture.last(RoomFixture.upTo(who, each -> id.equals(each.id())));
    }

    static Stanza groupchat(Peer who, BareJid room, String element, int bytes) throws Exception {
        String id = UUID.randomUUID().toString();
        Element content =
                Element.of(element, "jabber:client").text("m".repeat(bytes)).build();
        return answer(who.send(new Message(Message.Type.GROUPCHAT, room, null, id, null, Payload.of(content))), id);
    }

    public static Stanza set(Peer who, BareJid room, String xml) throws Exception {
        return RoomFixture.last(RoomFixture.ask(who, Iq.Type.SET, room.toString(), xml));
    }

    static Stanza makePersistent(Peer owner, BareJid room) throws Exception {
        return set(
                owner,
                room,
                "<query xmlns='" + MUC + "#owner'><x xmlns='jabber:x:data' type='submit'>"
                        + RoomClients.field("persistentroom", "1") + "</x></query>");
    }

    /** Returns the number of rows in all tables of rooms. */
    int rows() {
        return tables.names().stream()
                .filter(RoomBackup::isRoomTable)
                .mapToInt(table -> tables.rows(table).size())
                .sum();
    }

    double used(LimitedResource pool) {
        return cluster.node(0)
                .registry
                .get(ResourceBudget.USED_METER)
                .tag(ResourceBudget.TAG, pool.id())
                .gauge()
                .value();
    }

    public double refusals(LimitedResource pool) {
        return cluster.nodes.stream()
                .mapToDouble(node -> node.counted(ResourceBudget.REFUSED_METER, ResourceBudget.TAG, pool.id()))
                .sum();
    }
}
