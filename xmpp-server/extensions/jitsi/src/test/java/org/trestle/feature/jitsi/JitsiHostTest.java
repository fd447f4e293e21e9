package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.trestle.feature.jitsi.Conference.DOMAIN;
import static org.trestle.feature.jitsi.Conference.enter;
import static org.trestle.feature.jitsi.Conference.nick;
import static org.trestle.feature.jitsi.Conference.present;
import static org.trestle.feature.muc.RoomFixture.assertHas;
import static org.trestle.feature.muc.RoomFixture.reads;

import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.Change;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;

/** Tests a host who has given the focus a password on another connection, and joins as a guest. */
final class JitsiHostTest {
    private static final BareJid ROOM = Conference.room("staff");
    private static final String ACCOUNT = "ann@" + DOMAIN;

    private Conference meet;
    private Peer host;
    private Peer guest;

    @BeforeEach
    void start() throws Exception {
        meet = new Conference(2);
        Change.Builder change = Change.of();
        JitsiSwitch.WAIT_FOR_HOST.put(change, JitsiInstallation.of(DOMAIN, false), true);
        TestCluster.await(meet.cluster.node(0).accounts.add(ACCOUNT, "a password that is good", change.build()));
        host = meet.participant(1, "staff");
        guest = meet.participant(1, "staff");
        meet.meet("staff");
    }

    @AfterEach
    void stop() throws Exception {
        meet.close();
    }

    private static Element conference(String identity) {
        return Element.of("conference", JitsiProtocolConstants.FOCUS)
                .attribute("room", ROOM.toString())
                .attribute("identity", identity)
                .build();
    }

    /** The client always claims the account, and the focus answers with this identity. */
    private void asksFocus(Peer client, Iq.Type answer, String identity) throws Exception {
        client.send(Iq.of(Iq.Type.SET, null, Jid.of("focus." + DOMAIN), "c", conference(ACCOUNT)));
        Iq request = (Iq) reads(meet.focus, "<conference");
        meet.focus.send(Iq.of(answer, null, request.from(), request.id(), conference(identity)));
    }

    private static Stanza join(Peer who, BareJid room) throws Exception {
        return present(enter(who, room, nick(who)), room + "/" + nick(who));
    }

    @Test
    void theHostJoinsAndOnlyThenTheGuests() throws Exception {
        asksFocus(host, Iq.Type.RESULT, ACCOUNT);
        assertHas(ACCOUNT, host.expect());
        assertHas("waiting-for-host", join(guest, ROOM));

        assertEquals("participant", Conference.item(join(host, ROOM), "role"));
        meet.cluster.settle();
        meet.cluster.timers.advance(Duration.ofSeconds(1));
        meet.cluster.settle();

        assertEquals("participant", Conference.item(join(guest, ROOM), "role"));
    }

    @Test
    void laterStanzasOfTheFocusDoNotOvertakeItsAnswer() throws Exception {
        asksFocus(host, Iq.Type.RESULT, ACCOUNT);
        meet.focus.send(Iq.of(Iq.Type.GET, null, Jid.of("focus." + DOMAIN + "/" + host.jid), "next", conference("")));

        assertHas(ACCOUNT, host.expect());
        assertEquals("next", host.expect().id());
    }

    @Test
    void aHostWhoLogsInFromTheLobbyIsSentToTheMeeting() throws Exception {
        join(host, BareJid.of("staff@lobby." + DOMAIN));
        meet.cluster.settle();

        asksFocus(host, Iq.Type.RESULT, ACCOUNT);

        assertHas(ROOM.toString(), reads(host, "<destroy"));
        assertEquals("participant", Conference.item(join(host, ROOM), "role"));
    }

    @Test
    void onlyAResultWithAnActiveAccountOfTheDomainCounts() throws Exception {
        assertStillWaits(Iq.Type.ERROR, ACCOUNT);
        assertStillWaits(Iq.Type.RESULT, "");
        assertStillWaits(Iq.Type.RESULT, host.jid.bare().toString());
        assertStillWaits(Iq.Type.RESULT, "ann@other.test");
        TestCluster.await(meet.cluster.node(0).accounts.enable(ACCOUNT, false));
        assertStillWaits(Iq.Type.RESULT, ACCOUNT);
    }

    private void assertStillWaits(Iq.Type answer, String identity) throws Exception {
        asksFocus(guest, answer, identity);
        reads(guest, "<conference");
        assertHas("waiting-for-host", join(guest, ROOM));
    }
}
