package org.trestle.xmpp.pool;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Tables;
import org.trestle.operations.backup.TestBackup;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.handover.FakeCallProgram;

/** A protected room of a pool after a restore. Its owner has banned Eve before the backup, and Ben after it. */
@Tag("slow")
final class PoolRestoreTest extends PoolFixture {
    private final Peer ann = user("ann");
    private final Peer eve = user("eve");
    private final Peer ben = user("ben");
    private final FakeCallProgram storage;
    private int requests;

    PoolRestoreTest() throws Exception {
        setPool(true);
        Instance home = start("a");
        storage = home.room;
        join(ann, "room");
        configure("persistentroom", "1");
        configure("roomsecret", "sesame");
        ban("eve");
        Tables tables = cluster.node(0).tables();
        TestBackup backup = new TestBackup(tables);
        ban("ben");
        leave(ann, "room");
        home.stop();
        pass(5);
        Change.Builder loss = Change.of();
        for (String table : List.of("bridge-calls", "bridge-placements", "bridge-homes", "connector-leases")) {
            tables.rows(table).forEach(row -> loss.delete(table, row.key()));
        }
        TestCluster.await(tables.commit(loss.build()));
        backup.apply(tables, false);
        start("b");
    }

    @Test
    void theRoomWaitsForItsHomeWhichKnowsTheLaterBan() throws Exception {
        assertAnswer(ben, "sesame", "recipient-unavailable");

        Instance home = start("a");
        home.room.config.putAll(storage.config);
        home.room.affiliations.putAll(storage.affiliations);

        assertAnswer(ben, "sesame", "forbidden");
        assertAnswer(eve, "sesame", "forbidden");
        assertAnswer(ann, "sesame", "owner");
    }

    @Test
    void aHomeThatHasLostItsStorageGetsTheSavedProtection() throws Exception {
        start("a");

        assertAnswer(eve, "sesame", "forbidden");
        assertAnswer(ben, "guess", "not-authorized");
        assertAnswer(ann, "sesame", "owner");
    }

    private Instance start(String name) throws Exception {
        Instance instance = new Instance(name, 1);
        instance.room = new FakeCallProgram(FakeCallProgram.Kind.STANDARD, call("room"), instance.peer::send);
        pass(4);
        return instance;
    }

    private void ban(String name) throws Exception {
        ask("admin", "<item jid='" + name + "@" + TestCluster.DOMAIN + "' affiliation='outcast'/>");
    }

    private void configure(String field, String value) throws Exception {
        ask("owner", """
                <x xmlns='jabber:x:data' type='submit'>
                <field var='FORM_TYPE'><value>http://jabber.org/protocol/muc#roomconfig</value></field>
                <field var='muc#roomconfig_%s'><value>%s</value></field></x>""".formatted(field, value));
    }

    private void ask(String namespace, String content) throws Exception {
        Element query =
                Element.parse("<query xmlns='" + FakeCallProgram.MUC + "#" + namespace + "'>" + content + "</query>");
        ann.send(Iq.of(Iq.Type.SET, null, call("room"), "q" + ++requests, query));
        pass(1);
    }

    private void assertAnswer(Peer user, String password, String expected) throws Exception {
        user.inbox.clear();
        user.send(Presence.of(
                Presence.Type.AVAILABLE,
                null,
                Jid.of(call("room") + "/" + user.jid.local()),
                Element.of("x", FakeCallProgram.MUC).child("password", password).build()));
        pass(6);
        String answer = received(user);
        assertTrue(answer.contains(expected), answer);
    }
}
