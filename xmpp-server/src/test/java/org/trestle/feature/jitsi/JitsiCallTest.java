package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.feature.support.WebWire;
import org.trestle.server.WebServers;
import org.trestle.server.Wire;

/**
 * Simulates a call with Jicofo, two video bridges and three browsers on three nodes. The stanzas are modeled on those
 * of the real programs, none of which runs here.
 */
final class JitsiCallTest extends WebServers {
    private static final String ROOM = "standup@conference.meet.test";
    private static final String BREWERY = "jvbbrewery@internal.auth.meet.test";
    private static final String INFO = "<query xmlns='http://jabber.org/protocol/disco#info'/>";
    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final String JINGLE = "urn:xmpp:jingle:1";

    private Wire focus;
    private Wire first;
    private Wire second;

    @Override
    public int size() {
        return 3;
    }

    @BeforeEach
    void connectFocusAndBridges() throws Exception {
        Conference.setUp(cluster);
        first = bridge(0, "jvb-1");
        second = bridge(1, "jvb-2");
        focus = helper(2, "focus", "focus");
        focus.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>").until("<enabled [^>]*resume='true'[^>]*>");
        String services = ask(focus, "conference.meet.test", INFO);
        assertTrue(services.contains("var='" + MUC + "'"), "without it Jicofo joins no room: " + services);
        focus.send("<presence to='" + BREWERY + "/focus'><x xmlns='" + MUC + "'/></presence>");
        for (String bridge : List.of("jvb-1", "jvb-2")) {
            focus.until("from='" + BREWERY + "/" + bridge + "'.*?<stat name='drain' value='false'/>.*?</presence>");
        }
        focus.until("from='" + BREWERY + "/focus'.*?<status code='110'/>.*?</presence>");
    }

    private Wire helper(int server, String account, String resource) throws IOException {
        Wire wire = Wire.authenticated(clients(server), "auth.meet.test", account, "");
        wire.send("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>" + resource
                        + "</resource></bind></iq>")
                .until(account + "@auth.meet.test/" + resource + ".*?</iq>");
        return wire;
    }

    private Wire bridge(int server, String name) throws IOException {
        Wire bridge = helper(server, "jvb", name);
        bridge.send("<presence to='" + BREWERY + "/" + name + "'><x xmlns='" + MUC + "'/>"
                        + "<stats xmlns='http://jitsi.org/protocol/colibri'><stat name='drain' value='false'/>"
                        + "<stat name='stress_level' value='0.01'/></stats></presence>")
                .until("from='" + BREWERY + "/" + name + "'.*?<status code='110'/>.*?</presence>");
        return bridge;
    }

    /** Sends a request and returns the reply. */
    private static String ask(Wire who, String to, String request) throws IOException {
        return who.send("<iq type='get' id='ask' to='" + to + "'>" + request + "</iq>")
                .until("<iq [^>]*id='ask'[^>]*type='result'[^>]*(/>|>.*?</iq>)")
                .group();
    }

    /** A participant with a browser. */
    private final class Person implements AutoCloseable {
        final WebWire web;
        final String jid;
        final String nick;

        Person(int server) throws Exception {
            web = new WebWire(port(server), "room=standup&prefix=");
            String open = "<open xmlns='urn:ietf:params:xml:ns:xmpp-framing' to='meet.test' version='1.0'/>";
            web.send(open).until("<open .*"); // The client checks the first characters.
            web.until("<stream:features.*<mechanism>ANONYMOUS</mechanism>.*");
            web.send("<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='ANONYMOUS'/>")
                    .until("<success[^>]*>");
            web.send(open).until("<stream:features.*");
            web.send("<iq xmlns='jabber:client' type='set' id='_bind_auth_2'>"
                            + "<bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>")
                    .until(
                            "<message [^>]*from='meet.test'.*<identity [^>]*type='room_metadata' name='metadata.meet.test'.*"
                                    + "breakout_rooms#rename.*");
            jid = web.until("<iq .*<jid>([0-9a-f]{8}-[^<]+@meet.test/[^<]+)</jid>.*")
                    .group(1);
            nick = jid.substring(0, 8);
            web.send(
                            "<iq xmlns='jabber:client' type='set' id='s'><session xmlns='urn:ietf:params:xml:ns:xmpp-session'/></iq>")
                    .until("<iq [^>]*id='s'[^>]*type='result'.*");
            web.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>").until("<enabled .*resume='true'.*");
        }

        String address() {
            return ROOM + "/" + nick;
        }

        /** Requests the conference, and lets Jicofo reply. */
        void finds(Wire focus) throws Exception {
            web.send("<iq xmlns='jabber:client' type='set' id='c:1' to='focus.meet.test'>"
                    + "<conference xmlns='http://jitsi.org/protocol/focus' room='" + ROOM + "' machine-uid='m'>"
                    + "<property name='startAudioMuted' value='10'/></conference></iq>");
            Matcher asked = focus.until(
                    "<iq [^>]*from='(focus.meet.test/" + jid + ")'[^>]*id='([^']+)'[^>]*><conference .*?</iq>");
            if (!inRoom) {
                makesTheRoom();
            }
            focus.send(
                    "<iq type='result' id='" + asked.group(2) + "' to='" + asked.group(1)
                            + "'><conference xmlns='http://jitsi.org/protocol/focus' ready='true' focusjid='focus@auth.meet.test'/></iq>");
            web.until("<iq [^>]*from='focus.meet.test'[^>]*id='c:1'[^>]*><conference [^>]*ready='true'.*");
        }

        /** The client's own elements use the default namespace of the presence. */
        void joins() throws Exception {
            web.send("<presence xmlns='jabber:client' to='" + address() + "'><x xmlns='" + MUC + "'/>"
                    + "<stats-id>Ann-" + nick + "</stats-id><SourceInfo>{\"" + nick
                    + "-a0\":{\"muted\":true}}</SourceInfo>"
                    + "<jitsi_participant_codecList>av1,vp9</jitsi_participant_codecList>"
                    + "<nick xmlns='http://jabber.org/protocol/nick'>Ann</nick></presence>");
        }

        void answers(String id, String to) throws Exception {
            web.send("<iq xmlns='jabber:client' type='result' id='" + id + "' to='" + to + "'/>");
        }

        @Override
        public void close() {
            web.close();
        }
    }

    private boolean inRoom;

    private void makesTheRoom() throws IOException {
        focus.send("<presence to='" + ROOM + "/focus'><x xmlns='" + MUC + "'/></presence>")
                .until("from='" + ROOM + "/focus'.*?<status code='201'/>.*?</presence>");
        String form = ask(focus, ROOM, "<query xmlns='" + MUC + "#owner'/>");
        assertTrue(form.matches("(?s).*var='muc#roominfo_meetingId'.*?<value>[^<]{30,}</value>.*"), form);
        focus.send("<iq type='set' id='form' to='" + ROOM + "'><query xmlns='" + MUC + "#owner'>"
                        + "<x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE'><value>" + MUC
                        + "#roomconfig</value></field><field var='muc#roomconfig_whois'><value>anyone</value></field>"
                        + "</x></query></iq>")
                .until("<iq [^>]*id='form'[^>]*type='result'[^>]*>");
        focus.send("<presence to='" + ROOM + "/focus'><conference-properties xmlns='http://jitsi.org/protocol/focus'>"
                        + "<property key='bridge-count' value='2'/></conference-properties><versions/></presence>")
                .until("from='" + ROOM + "/focus'.*?bridge-count.*?</presence>");
        inRoom = true;
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aCallOfThree() throws Exception {
        String health = "<healthcheck xmlns='http://jitsi.org/protocol/healthcheck'/>";
        focus.send("<iq type='get' id='h1' to='" + BREWERY + "/jvb-2'>" + health + "</iq>");
        second.until("<iq [^>]*from='" + BREWERY + "/focus'[^>]*id='h1'[^>]*type='get'[^>]*><healthcheck [^>]*></iq>");
        second.send("<iq type='result' id='h1' to='" + BREWERY + "/focus'/>");
        focus.until("<iq [^>]*from='" + BREWERY + "/jvb-2'[^>]*id='h1'[^>]*type='result'[^>]*>");

        try (Person ann = new Person(0);
                Person ben = new Person(1);
                Person cem = new Person(2)) {
            ann.finds(focus);
            ann.joins();
            ann.web.until("<presence [^>]*from='" + ROOM
                    + "/focus'.*bridge-count.*<item [^>]*jid='focus@auth.meet.test/focus'.*");
            ann.web.until("<presence [^>]*from='" + ann.address() + "'.*<status code='110'/>.*");
            ann.web
                    .send("<iq xmlns='jabber:client' type='get' id='i' to='" + ROOM + "'>" + INFO + "</iq>")
                    .until("<iq [^>]*id='i'.*muc#roominfo_created_timestamp.*");

            // The first participant becomes owner. Jicofo queries the browser's capabilities through the room.
            focus.until("from='" + ann.address() + "'.*?<SourceInfo>.*?</presence>");
            String bare = ann.jid.substring(0, ann.jid.indexOf('/'));
            focus.send("<iq type='set' id='own' to='" + ROOM + "'><query xmlns='" + MUC + "#admin'><item jid='" + bare
                    + "' affiliation='owner'/></query></iq>");
            ann.web.until("<presence [^>]*from='" + ann.address() + "'.*<item [^>]*role='moderator'.*");
            focus.send("<iq type='get' id='caps' to='" + ann.address() + "'>" + INFO + "</iq>");
            ann.web.until("<iq [^>]*from='" + ROOM + "/focus'[^>]*id='caps'.*");
            ann.answers("caps", ROOM + "/focus");
            focus.until("<iq [^>]*from='" + ann.address() + "'[^>]*id='caps'[^>]*type='result'[^>]*>");

            ben.finds(focus);
            ben.joins();
            String seen = ben.web
                    .until("<presence [^>]*from='" + ann.address() + "'.*")
                    .group();
            assertTrue(seen.contains("<SourceInfo>{\"" + ann.nick + "-a0\":{\"muted\":true}}</SourceInfo>"), seen);
            assertTrue(seen.contains("jid='" + ann.jid + "'"), "a client ignores occupants without a JID: " + seen);
            ben.web.until("<presence [^>]*from='" + ben.address() + "'.*<status code='110'/>.*");
            ann.web.until("<presence [^>]*from='" + ben.address() + "'.*");

            invites(first, "jvb-1", ann, ben);
            cem.finds(focus);
            cem.joins();
            cem.web.until("<presence [^>]*from='" + cem.address() + "'.*<status code='110'/>.*");
            invites(first, "jvb-1", cem);
            declinePeerToPeer(ben, cem);

            // A participant mutes, which resends the whole presence, and then leaves.
            ann.web.send("<presence xmlns='jabber:client' to='" + ann.address()
                    + "'><SourceInfo>{}</SourceInfo></presence>");
            cem.web.until("<presence [^>]*from='" + ann.address() + "'.*<SourceInfo>\\{}</SourceInfo>.*");
            ann.web.send("<presence xmlns='jabber:client' to='" + ann.address() + "' type='unavailable'/>");
            for (Person each : new Person[] {ben, cem}) {
                each.web.until("<presence [^>]*from='" + ann.address() + "'[^>]*type='unavailable'.*");
            }
            // A closed browser sends no unavailable presence.
            ben.web.send("<close xmlns='urn:ietf:params:xml:ns:xmpp-framing'/>");
            cem.web.until("<presence [^>]*from='" + ben.address() + "'[^>]*type='unavailable'.*");
        }
    }

    /**
     * Jicofo allocates the conference on the bridge and sends each participant its address, in a stanza larger than
     * other users may send.
     */
    private void invites(Wire bridge, String name, Person... people) throws Exception {
        focus.send("<iq type='get' id='m-" + people[0].nick + "' to='" + BREWERY + "/" + name
                + "'><conference-modify xmlns='jitsi:colibri2' meeting-id='x' create='true'/></iq>");
        bridge.until("<iq [^>]*id='m-" + people[0].nick + "'[^>]*type='get'[^>]*><conference-modify ");
        bridge.send("<iq type='result' id='m-" + people[0].nick + "' to='" + BREWERY
                + "/focus'><conference-modified xmlns='jitsi:colibri2'/></iq>");
        focus.until("<iq [^>]*id='m-" + people[0].nick + "'[^>]*type='result'[^>]*><conference-modified ");
        String sources = "x".repeat(300_000);
        for (Person each : people) {
            focus.send("<iq type='set' id='j-" + each.nick + "' to='" + each.address() + "'><jingle xmlns='" + JINGLE
                    + "' action='session-initiate' sid='s'><json-message xmlns='http://jitsi.org/jitmeet'>" + sources
                    + "</json-message></jingle></iq>");
            String received = each.web
                    .until("<iq [^>]*from='" + ROOM + "/focus'[^>]*id='j-" + each.nick + "'.*")
                    .group();
            assertTrue(received.contains(sources));
            each.answers("j-" + each.nick, ROOM + "/focus");
            each.web.send("<iq xmlns='jabber:client' type='set' id='a' to='" + ROOM + "/focus'><jingle xmlns='" + JINGLE
                    + "' action='session-accept' sid='s'/></iq>");
            focus.until("<iq [^>]*from='" + each.address() + "'[^>]*id='a'[^>]*type='set'[^>]*><jingle ");
            focus.send("<iq type='result' id='a' to='" + each.address() + "'/>");
            each.web.until("<iq [^>]*from='" + ROOM + "/focus'[^>]*id='a'[^>]*type='result'.*");
        }
    }

    /** One participant offers a peer-to-peer connection, and the other declines it. */
    private static void declinePeerToPeer(Person one, Person other) throws Exception {
        assertNotEquals(one.nick, other.nick);
        one.web.send("<iq xmlns='jabber:client' type='set' id='p2p' to='" + other.address() + "'><jingle xmlns='"
                + JINGLE + "' action='session-initiate' sid='p'/></iq>");
        other.web.until("<iq [^>]*from='" + one.address() + "'[^>]*id='p2p'.*");
        other.web.send("<iq xmlns='jabber:client' type='error' id='p2p' to='" + one.address()
                + "'><error type='cancel'><not-acceptable xmlns='urn:ietf:params:xml:ns:xmpp-stanzas'/></error></iq>");
        one.web.until("<iq [^>]*from='" + other.address() + "'[^>]*id='p2p'[^>]*type='error'.*<not-acceptable .*");
    }

    /** Jicofo is notified immediately when a bridge disconnects. The other bridge is not notified. */
    @Test
    void focusIsNotifiedWhenABridgeDisconnects() throws Exception {
        first.send("</stream:stream>");
        focus.until("<presence [^>]*from='" + BREWERY + "/jvb-1'[^>]*type='unavailable'");
        String all = second.send("<iq type='get' id='last' to='auth.meet.test'><ping xmlns='urn:xmpp:ping'/></iq>")
                .until("^.*id='last'")
                .group();
        assertFalse(all.contains("jvb-1"), all);
    }
}
