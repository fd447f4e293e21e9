package org.trestle.feature.jitsi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import org.jose4j.jwt.JwtClaims;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.auth.callbridge.ReplicatedCallBridgeStore;
import org.trestle.auth.callbridge.Secret;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.cluster.api.Change;
import org.trestle.feature.jitsi.token.TokenMechanisms;
import org.trestle.feature.jitsi.token.TokenSettings;
import org.trestle.feature.jitsi.token.TokenSettings.KeyType;
import org.trestle.feature.jitsi.token.Tokens;
import org.trestle.feature.support.WebWire;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Presence;
import org.trestle.server.TestCluster;
import org.trestle.server.WebServers;
import org.trestle.server.Wire;

/** Tests browsers with a token in their URL, and the effect of the token in a meeting. */
final class JitsiTokensTest extends WebServers {
    private static final String ROOM = "standup@conference.meet.test";
    private static final String SECRET = "known to the desk";
    private static final String ANONYMOUS = "<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='ANONYMOUS'/>";

    @Override
    public SaslMechanisms mechanisms() {
        return new TokenMechanisms(
                cluster.node(0).tables, super.mechanisms(), InstantSource.system(), System::nanoTime);
    }

    @BeforeEach
    void enableTokens() throws Exception {
        Conference.setUp(cluster);
        requireTokens(false);
    }

    private void requireTokens(boolean orGuests) throws Exception {
        requireTokens(new TokenSettings("desk", KeyType.SECRET, SECRET, orGuests, false));
    }

    private void requireTokens(TokenSettings terms) throws Exception {
        cluster.node(0)
                .tables
                .commit(TokenSettings.put(Change.of(), "meet.test", terms).build())
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }

    private WebWire opened(String query) throws Exception {
        WebWire web = new WebWire(port(1), query);
        web.send("<open xmlns='urn:ietf:params:xml:ns:xmpp-framing' to='meet.test' version='1.0'/>")
                .until("<stream:features.*<mechanism>ANONYMOUS</mechanism>.*");
        return web;
    }

    /** Binds a resource and returns the full JID. */
    private static String bind(WebWire web) throws Exception {
        web.send("<open xmlns='urn:ietf:params:xml:ns:xmpp-framing' to='meet.test' version='1.0'/>")
                .until("<stream:features.*");
        return web.send(
                        "<iq xmlns='jabber:client' type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>")
                .until("<iq .*<jid>([^<]+)</jid>.*")
                .group(1);
    }

    /** The client shows the text, but finds it only if the reply has exactly this form. */
    @Test
    @Tag("slow")
    @Tag("selection")
    void loginFailureExplainsTheInvalidToken() throws Exception {
        String late = Tokens.of(Tokens.claims("standup", -300), SECRET);
        try (WebWire none = opened("room=standup");
                WebWire old = opened("room=standup&token=" + late)) {
            assertEquals(
                    "<failure xmlns='urn:ietf:params:xml:ns:xmpp-sasl'><not-allowed/>"
                            + "<text>a token is required</text></failure>",
                    none.send(ANONYMOUS).until("<failure.*").group());
            assertEquals(
                    "<failure xmlns='urn:ietf:params:xml:ns:xmpp-sasl'><not-allowed/>"
                            + "<text>the token has expired</text></failure>",
                    old.send(ANONYMOUS).until("<failure.*").group());
        }
        requireTokens(true);
        try (WebWire guest = opened("room=standup")) {
            guest.send(ANONYMOUS).until("<success.*");
        }
    }

    /** The claim is checked only if the operator enables it, because many tokens contain an arbitrary value. */
    @Test
    void aTokenIsForTheMeetingsOfOneTenant() throws Exception {
        JwtClaims claims = Tokens.claims("*", 300);
        claims.setSubject("School");
        String x = "<x xmlns='http://jabber.org/protocol/muc'/>";
        String notYet = ".*Room creation is restricted.*"; // No focus is connected.
        try (WebWire ann = opened("room=standup&token=" + Tokens.of(claims, SECRET))) {
            ann.send(ANONYMOUS).until("<success.*");
            String nick = bind(ann).substring(0, 8);
            String plain = "<presence xmlns='jabber:client' to='" + ROOM + "/" + nick + "'>" + x + "</presence>";
            ann.send(plain).until("<presence [^>]*type='error'" + notYet);
            requireTokens(new TokenSettings("desk", KeyType.SECRET, SECRET, false, true));
            ann.send(plain)
                    .until(
                            "<presence [^>]*type='error'.*<not-allowed .*your token is for the meetings of another tenant.*");
            ann.send(plain.replace("conference.", "conference.school.")).until("<presence [^>]*type='error'" + notYet);
        }
    }

    /** A gateway's addresses stand for the users of another network, who have no token. */
    @Test
    void aCallBridgeNeedsNoTokenButAGatewayDoes() throws Exception {
        TestCluster.await(new ReplicatedCallBridgeStore(cluster.node(0).tables, new SecureRandom())
                .gateways()
                .add("irc", Secret.of("secret-of-irc")));

        assertTrue(refusalOfJoin("irc").contains("require a token"));
        assertTrue(refusalOfJoin("cb1").contains("Room creation is restricted")); // No focus is connected.
    }

    private String refusalOfJoin(String component) throws Exception {
        Jid user = Jid.of("ann@" + component + "." + TestCluster.DOMAIN + "/x");
        return cluster.node(0)
                .component(component)
                .send(Presence.of(Presence.Type.AVAILABLE, user, Jid.of(ROOM + "/ann")))
                .expect()
                .content()
                .xml();
    }

    /** Jitsi Meet percent-encodes the name of a meeting in the room's JID. */
    @Test
    void aTokenNamesAMeetingWithOrWithoutPercentEncoding() throws Exception {
        for (String name : new String[] {"Büro 1", "Bu\u0308ro 1", "B%C3%9Cro%201", "Buro 1", "%2A"}) {
            try (WebWire ann = opened("room=b%c3%bcro%201&token=" + Tokens.of(Tokens.claims(name, 300), SECRET))) {
                ann.send(ANONYMOUS).until("<success.*");
                String occupant =
                        "b%c3%bcro%201@conference.meet.test/" + bind(ann).substring(0, 8);
                String answer = ann.send("<presence xmlns='jabber:client' to='" + occupant
                                + "'><x xmlns='http://jabber.org/protocol/muc'/></presence>")
                        .until("<presence [^>]*type='error'.*")
                        .group();
                // No focus is connected, so a valid token fails only at the creation of the room.
                boolean other = name.equals("Buro 1") || name.equals("%2A");
                assertTrue(answer.contains(other ? "another meeting" : "Room creation is restricted"), name + answer);
            }
        }
    }

    @Test
    void tokenDeterminesIdentityAndMeeting() throws Exception {
        String x = "<x xmlns='http://jabber.org/protocol/muc'/>";
        try (Wire focus = Wire.authenticated(clients(0), "auth.meet.test", "focus", "");
                WebWire ann = opened("room=standup&token=" + Tokens.of(Tokens.claims("StandUp", 300), SECRET));
                WebWire liar = opened("room=standup&token=" + Tokens.of(Tokens.claims("standup", 300), "guessed"))) {
            focus.send("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'/></iq>")
                    .until("</iq>");
            focus.send("<presence to='" + ROOM + "/focus'>" + x + "</presence>").until("<status code='201'/>");
            focus.send("<presence to='other@conference.meet.test/focus'>" + x + "</presence>")
                    .until("<status code='201'/>");

            ann.send(ANONYMOUS).until("<success.*");
            String nick = bind(ann).substring(0, 8);
            String forged = "<identity><user><name>The Queen</name></user></identity>";
            ann.send("<presence xmlns='jabber:client' to='" + ROOM + "/" + nick + "'>" + x + forged + "</presence>");
            String seen = focus.until("<presence [^>]*from='" + ROOM + "/" + nick + "'.*?</presence>")
                    .group();
            assertTrue(seen.contains("<name>Ann &lt;3</name>") && !seen.contains("Queen"), seen);
            assertTrue(seen.contains("role='moderator'"), seen);
            ann.send("<presence xmlns='jabber:client' to='other@conference.meet.test/" + nick + "'>" + x
                            + "</presence>")
                    .until("<presence [^>]*type='error'.*<not-allowed .*your token is for another meeting.*");

            // A login with another mechanism does not verify the token in the URL.
            liar.send(Wire.auth("mallory")).until("<success.*");
            bind(liar);
            liar.send("<presence xmlns='jabber:client' to='" + ROOM + "/mallory'>" + x + "</presence>");
            String plain = focus.until("<presence [^>]*from='" + ROOM + "/mallory'.*?</presence>")
                    .group();
            assertTrue(plain.contains("role='participant'") && !plain.contains("identity"), plain);
        }
    }
}
