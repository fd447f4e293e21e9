package org.trestle.deploy.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import org.trestle.deploy.support.NodeProcess;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RawClient;
import org.trestle.deploy.support.client.TestClient;

/** Creates the data of three users on a former server, and checks later that their clients find the same data on Trestle. */
final class MigratedUsers {
    static final String ROOM = "team@conference." + ProcessCluster.DOMAIN;

    private static final String AT = "@" + ProcessCluster.DOMAIN;
    private static final String PUBSUB = "http://jabber.org/protocol/pubsub";
    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final String DEVICES = "eu.siacs.conversations.axolotl.devicelist";
    private static final String TEXT = "grüße \\ 😀";
    private static final String MAM = "<query xmlns='urn:xmpp:mam:2'>%s</query>";

    private List<String> archiveIds;
    private List<String> roomArchiveIds;
    private int requests;

    /** Sends a request, and returns everything that arrives up to its result. */
    private String request(RawClient client, String type, String to, String payload) throws IOException {
        String id = "request" + ++requests;
        client.write("<iq type='" + type + "' id='" + id + "'" + (to.isEmpty() ? "" : " to='" + to + "'") + ">"
                + payload + "</iq>");
        String received = client.await("(?s)^.*?<iq [^>]*id=['\"]" + id + "['\"][^>]*>");
        String tag = received.substring(received.lastIndexOf("<iq "));
        received += tag.endsWith("/>") ? "" : client.await("(?s)^.*?</iq>");
        assertEquals("result", RawClient.attribute(tag, "type"), received);
        return received;
    }

    /** Sends stanzas, and returns what arrives until the server has handled them. */
    private String send(RawClient client, String stanzas) throws IOException {
        client.write(stanzas);
        return request(client, "get", ProcessCluster.DOMAIN, "<ping xmlns='urn:xmpp:ping'/>");
    }

    private static String field(String name, String value) {
        return "<field var='" + name + "'><value>" + value + "</value></field>";
    }

    private static String form(String type, String fields) {
        return "<x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE' type='hidden'><value>" + type
                + "</value></field>" + fields + "</x>";
    }

    void create(FormerServer server) throws IOException {
        try (RawClient alice = server.login("alice");
                RawClient bob = server.login("bob")) {
            send(bob, "<presence/>");
            request(
                    alice,
                    "set",
                    "",
                    "<query xmlns='jabber:iq:roster'><item jid='bob" + AT
                            + "' name='Bób'><group>Fréunde</group></item></query>");
            send(
                    alice,
                    "<presence to='bob" + AT + "' type='subscribe'/><presence to='carol" + AT + "' type='subscribe'/>");
            bob.await("type=.subscribe.");
            send(bob, "<presence to='alice" + AT + "' type='subscribed'/>");
            request(
                    alice,
                    "set",
                    "",
                    "<vCard xmlns='vcard-temp'><FN>Alice Ä</FN><PHOTO><TYPE>image/png</TYPE><BINVAL>AAEC</BINVAL></PHOTO></vCard>");
            request(
                    alice,
                    "set",
                    "",
                    "<query xmlns='jabber:iq:private'><storage xmlns='storage:bookmarks'><conference jid='" + ROOM
                            + "' autojoin='true' name='Team'/></storage></query>");
            request(
                    alice,
                    "set",
                    "",
                    "<query xmlns='jabber:iq:private'><theme xmlns='example:theme'>dark</theme></query>");
            request(alice, "set", "", "<block xmlns='urn:xmpp:blocking'><item jid='spam@example.net'/></block>");
            request(
                    alice,
                    "set",
                    "",
                    "<pubsub xmlns='" + PUBSUB + "'><publish node='" + DEVICES
                            + "'><item id='current'><list xmlns='eu.siacs.conversations.axolotl'><device id='4711'/></list></item></publish><publish-options>"
                            + form(PUBSUB + "#publish-options", field("pubsub#access_model", "open"))
                            + "</publish-options></pubsub>");
            request(
                    alice,
                    "set",
                    "",
                    "<prefs xmlns='urn:xmpp:mam:2' default='always'><always/><never><jid>private@example.net</jid></never></prefs>");
            send(
                    alice,
                    "<message to='bob" + AT + "' type='chat'><body>first</body></message><message to='bob" + AT
                            + "' type='chat'><body>" + TEXT + "</body></message><message to='carol" + AT
                            + "' type='chat'><body>while you were away</body></message>");
            createRoom(alice);
            archiveIds = ids(request(alice, "set", "", MAM.formatted("")));
            roomArchiveIds = ids(request(alice, "set", ROOM, MAM.formatted("")));
            assertEquals(3, archiveIds.size());
            assertFalse(roomArchiveIds.isEmpty());
        }
    }

    private void createRoom(RawClient alice) throws IOException {
        alice.write("<presence to='" + ROOM + "/Al'><x xmlns='" + MUC + "'/></presence>");
        alice.await("code=.110.");
        String settings = field("muc#roomconfig_persistentroom", "1")
                + field("muc#roomconfig_membersonly", "1")
                + field("muc#roomconfig_roomname", "Téam")
                + field("muc#roomconfig_whois", "anyone");
        request(
                alice,
                "set",
                ROOM,
                "<query xmlns='" + MUC + "#owner'>" + form(MUC + "#roomconfig", settings) + "</query>");
        request(
                alice,
                "set",
                ROOM,
                "<query xmlns='" + MUC + "#admin'><item jid='bob" + AT + "' affiliation='member'/></query>");
        alice.write("<message to='" + ROOM + "' type='groupchat'><subject>Plans</subject></message><message to='" + ROOM
                + "' type='groupchat'><body>in the room</body></message>");
        alice.await("in the room");
    }

    private static List<String> ids(String results) {
        return Pattern.compile("<result [^>]*>")
                .matcher(results)
                .results()
                .map(tag -> RawClient.attribute(tag.group(), "id"))
                .toList();
    }

    private static RawClient login(NodeProcess node, String user) throws IOException {
        RawClient client = RawClient.tls(node, "127.0.0.1");
        client.login(ProcessCluster.DOMAIN, user, FormerServer.password(user));
        return client;
    }

    /** {@link RawClient} returns one character per byte. */
    private static void assertContains(String received, String... parts) {
        String text = new String(received.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        for (String part : parts) {
            assertTrue(text.contains(part), () -> part + " is missing from " + text);
        }
    }

    /** Checks what every format has: passwords, rosters, requests, vCards, private XML and bookmarks. */
    void verifyAccounts(NodeProcess node) throws Exception {
        // Smack logs in with SCRAM, so this verifies the imported keys before PLAIN can replace them.
        TestClient.login(node, "alice", FormerServer.password("alice"), "scram", "SCRAM-SHA-1")
                .close();
        try (RawClient alice = login(node, "alice")) {
            assertContains(
                    request(alice, "get", "", "<query xmlns='jabber:iq:roster'/>"),
                    "name='Bób'",
                    "subscription='to'",
                    "<group>Fréunde</group>",
                    "ask='subscribe'");
            assertContains(request(alice, "get", "", "<vCard xmlns='vcard-temp'/>"), "Alice Ä", "AAEC");
            assertContains(
                    request(
                            alice,
                            "get",
                            "",
                            "<query xmlns='jabber:iq:private'><theme xmlns='example:theme'/></query>"),
                    "dark");
            assertContains(items(alice, "", "urn:xmpp:bookmarks:1"), ROOM, "autojoin='true'");
        }
    }

    private String items(RawClient client, String owner, String node) throws IOException {
        return request(client, "get", owner, "<pubsub xmlns='" + PUBSUB + "'><items node='" + node + "'/></pubsub>");
    }

    /** Checks that a stranger can read the OMEMO devices, and that a client continues from an archive ID that it knows. */
    void verifyPepAndArchive(NodeProcess node) throws IOException {
        try (RawClient alice = login(node, "alice");
                RawClient carol = login(node, "carol")) {
            assertContains(items(carol, "alice" + AT, DEVICES), "id='4711'");
            assertEquals(archiveIds, ids(request(alice, "set", "", MAM.formatted(""))));
            String rest = request(
                    alice,
                    "set",
                    "",
                    MAM.formatted("<set xmlns='http://jabber.org/protocol/rsm'><after>" + archiveIds.get(0)
                            + "</after></set>"));
            assertEquals(archiveIds.subList(1, 3), ids(rest));
            assertContains(rest, TEXT);
        }
    }

    void verifyBlockListAndOfflineMessage(NodeProcess node) throws IOException {
        try (RawClient alice = login(node, "alice");
                RawClient carol = login(node, "carol")) {
            assertContains(request(alice, "get", "", "<blocklist xmlns='urn:xmpp:blocking'/>"), "spam@example.net");
            request(carol, "get", "", "<query xmlns='jabber:iq:roster'/>");
            carol.write("<presence/>");
            String received = carol.await("(?s)^(?=.*type='subscribe')(?=.*while you were away).*") + send(carol, "");
            assertEquals(2, received.split("while you were away", -1).length, received);
        }
    }

    void verifyRoomAndPreferences(NodeProcess node) throws IOException {
        try (RawClient alice = login(node, "alice");
                RawClient bob = login(node, "bob")) {
            assertContains(request(alice, "get", "", "<prefs xmlns='urn:xmpp:mam:2'/>"), "private@example.net");
            assertContains(
                    request(bob, "get", ROOM, "<query xmlns='http://jabber.org/protocol/disco#info'/>"),
                    "Téam",
                    "muc_membersonly",
                    "muc_persistent",
                    "muc_nonanonymous");
            bob.write("<presence to='" + ROOM + "/Bob'><x xmlns='" + MUC + "'/></presence>");
            assertContains(bob.await("(?s)^.*?</subject>"), "affiliation='member'", "Plans");
            String archive = request(bob, "set", ROOM, MAM.formatted(""));
            assertEquals(roomArchiveIds, ids(archive));
            assertContains(archive, "in the room", ROOM + "/Al", "jid='alice" + AT);
        }
    }
}
