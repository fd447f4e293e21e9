package org.trestle.feature.spam;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.server.TestCluster.await;
import static org.trestle.server.TestCluster.awaitCondition;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.trestle.auth.accounts.AnonymousUsernames;
import org.trestle.base.budget.ObjectShare;
import org.trestle.feature.federation.FederatedNetwork;
import org.trestle.feature.muc.MucFeature;
import org.trestle.feature.muc.admin.RoomAdminCommands;
import org.trestle.feature.muc.admin.RoomCreationCommands;
import org.trestle.feature.muc.admin.RoomModerationCommands;
import org.trestle.feature.pubsub.PubSubClient;
import org.trestle.feature.pubsub.PubSubFixture;
import org.trestle.feature.support.TestConsole;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.DataLoss;
import org.trestle.server.RoomClients;
import org.trestle.server.ServerInternals;
import org.trestle.server.StoredAdministrators;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;

/** An operator's commands against spam and for rooms, as the users of two nodes and of another server perceive them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
@Tag("selection")
final class PublicServiceTest {
    private static final String DOMAIN = TestCluster.DOMAIN;
    private static final String ROOMS = "@conference." + DOMAIN;
    private static final String MUC = "http://jabber.org/protocol/muc";
    private static final String REFUSAL = "<policy-violation.*only from contacts";

    private FederatedNetwork network;
    private FederatedNetwork.Site site;
    private FederatedNetwork.Site remote;
    private final List<ConsoleCommand<?>> commands = new ArrayList<>();
    private int number;

    /** A logged-in user. */
    private record User(Wire wire, String jid) {
        User send(String xml) throws IOException {
            wire.send(xml);
            return this;
        }

        User chat(User to, String text) throws IOException {
            return send("<message type='chat' to='" + to.jid + "'><body>" + text + "</body></message>");
        }

        /** Returns all input up to the end of the first match. */
        String until(String pattern) throws IOException {
            return wire.until("^.*?(?:" + pattern + ")").group();
        }

        /** Waits until the server has handled the stanzas so far, and returns the input up to its answer. */
        String sync() throws IOException {
            return send("<iq type='get' id='sync'><query xmlns='jabber:iq:roster'/></iq>")
                    .until("id='sync'");
        }

        String join(String room) throws IOException {
            return send("<presence to='" + room + "/" + jid.substring(0, jid.indexOf('@')) + "'><x xmlns='" + MUC
                            + "'/></presence>")
                    .until("<subject|</error>");
        }

        void create(String room) throws IOException {
            assertTrue(join(room).contains("code='201'"));
            send("<iq type='set' id='instant' to='" + room + "'><query xmlns='" + MUC
                            + "#owner'><x xmlns='jabber:x:data' type='submit'/></query></iq>")
                    .until("id='instant'");
        }
    }

    @BeforeAll
    void start() throws Exception {
        network = new FederatedNetwork();
        site = network.site(DOMAIN, 2);
        site.cluster.openToTemporaryUsers(DOMAIN);
        remote = network.site("b.test", 1);
        TestCluster.Node node = site.cluster.node(0);
        commands.addAll(CommandDefinition.bind(SpamCommands.definitions(), new SpamCommands(node, node.accounts)));
        commands.addAll(
                CommandDefinition.bind(RoomAdminCommands.definitions(), new RoomAdminCommands(node, owner -> null)));
        commands.addAll(CommandDefinition.bind(RoomCreationCommands.definitions(), new RoomCreationCommands(node)));
        commands.addAll(CommandDefinition.bind(
                RoomModerationCommands.definitions(),
                new RoomModerationCommands(
                        node,
                        node.accounts,
                        owner -> DataLoss.NONE,
                        () -> site.servers.get(0).feature(MucFeature.class).operatorActions())));
    }

    @AfterEach
    void restoreSettings() throws Exception {
        Wire.closeAll();
        succeed("spam strangers allow everyone");
        succeed("room creators allow everyone");
        succeed("room defaults reset");
    }

    @AfterAll
    void stop() throws Exception {
        network.close();
    }

    private User user(FederatedNetwork.Site at, int node, boolean admin) throws Exception {
        String name = "user" + ++number;
        await(at.cluster.node(node).accounts.add(name + "@" + at.domain, "secret", false));
        await(StoredAdministrators.setRole(at.cluster.node(node).tables, name + "@" + at.domain, admin));
        at.cluster.settle();
        return new User(at.available(node, name), name + "@" + at.domain);
    }

    private User local(int node) throws Exception {
        return user(site, node, false);
    }

    private User anonymous() throws IOException {
        String name = AnonymousUsernames.next();
        return new User(site.available(0, name), name + "@" + DOMAIN);
    }

    private String command(String line, String... more) throws IOException {
        return TestConsole.run(
                commands,
                Stream.concat(Stream.of(line.split(" ")), Stream.of(more)).toList(),
                "");
    }

    private void succeed(String line, String... more) throws IOException {
        assertContains("SUCCESS", command(line, more));
    }

    private static void assertContains(String expected, String text) {
        assertTrue(text.contains(expected), text);
    }

    @Test
    void aReportShowsTheCommentAndOnlyTheReportedSendersMessages() throws Exception {
        User alice = local(1);
        User friend = local(0);
        User spammer = user(remote, 0, false);
        String stanzaId = "<stanza-id [^>]*/>";
        spammer.chat(alice, "&lt;b>cheap&lt;/b> pills");
        String spam = alice.wire.until(stanzaId).group();
        friend.chat(alice, "a secret");
        String secret = alice.wire.until(stanzaId).group();

        String answer = alice.send("<iq type='set' id='block'><block xmlns='urn:xmpp:blocking'><item jid='"
                        + spammer.jid
                        + "'><report xmlns='urn:xmpp:reporting:1' reason='urn:xmpp:reporting:spam'>" + spam + secret
                        + "<text>again\nSUCCESS: \u009b2J</text></report></item><item jid='old@b.test'>"
                        + "<report xmlns='urn:xmpp:reporting:0'><abuse/></report></item><item jid='quiet@b.test'/>"
                        + "</block></iq>")
                .until("<iq[^>]*id='block'[^>]*>");
        assertContains("type='result'", answer);
        site.cluster.settle();

        assertContains("reports old@b.test for abuse", command("spam list"));
        assertFalse(command("spam list").contains("quiet@"));
        String line = command("spam list --search " + spammer.jid);
        assertContains(alice.jid + " reports " + spammer.jid + " for spam", line);
        String details = command("spam show " + line.substring(0, line.indexOf(' ')));
        assertContains("Comment:\n  > again\n  > SUCCESS: ", details);
        assertFalse(details.contains("\u009b"), details);
        assertTrue(details.endsWith("Message:\n  > <b>cheap</b> pills\n"), details);
        spammer.chat(alice, "more").until("<service-unavailable");

        succeed("spam del " + spammer.jid);
        await(site.cluster.node(0).accounts.del(alice.jid));
        awaitCondition(
                "a deleted account's reports end", () -> command("spam list").equals("there are no reports\n"));
    }

    @Test
    void aStrangerIsRefusedUntilItsContactRequestIsAccepted() throws Exception {
        User alice = local(1);
        User stranger = user(remote, 0, false);
        succeed("spam strangers allow local");
        stranger.chat(alice, "unwanted").until(REFUSAL);
        anonymous().chat(alice, "unwanted").until(REFUSAL);
        stranger.send("<message to='" + alice.jid
                        + "'><x xmlns='jabber:x:conference' jid='unwanted@b.test'/></message>")
                .until(REFUSAL);
        stranger.send("<presence type='subscribe' to='" + alice.jid + "'/>");
        assertFalse(alice.until("type='subscribe'").contains("unwanted"));
        stranger.chat(alice, "unwanted").until(REFUSAL);

        alice.send("<presence type='subscribed' to='" + stranger.jid + "'/>").sync();
        site.cluster.settle();
        stranger.chat(alice, "welcome");
        assertFalse(alice.until("welcome").contains("unwanted"));
        local(0).chat(alice, "colleague");
        alice.until("colleague");
        String archive = alice.send("<iq type='set' id='mam'><query xmlns='urn:xmpp:mam:2'/></iq>")
                .until("<fin");
        assertTrue(archive.contains("welcome") && !archive.contains("unwanted"), archive);
    }

    @Test
    void repliesCallsComponentsAdministratorsAndStoredMessagesStillArrive() throws Exception {
        User bob = local(0);
        await(site.cluster.node(0).accounts.add("away@" + DOMAIN, "secret", false));
        bob.send("<message type='chat' to='away@" + DOMAIN + "'><body>stored before</body></message>")
                .sync();
        succeed("spam strangers allow nobody");
        site.client(1, "away").send("<presence/>").until("stored before");

        User alice = local(1);
        bob.chat(alice, "unwanted").until(REFUSAL);
        bob.send("<message to='" + alice.jid + "'><propose xmlns='urn:xmpp:jingle-message:0' id='c'/></message>");
        assertFalse(alice.until("<propose").contains("unwanted"));
        user(site, 0, true).chat(alice, "maintenance");
        alice.until("maintenance");
        Wire gateway = Wire.component(ServerInternals.componentAddress(site.servers.get(0)), "cb1", "secret-of-cb1");
        gateway.until("<handshake");
        gateway.send("<message type='chat' from='nick@cb1." + DOMAIN + "' to='" + alice.jid
                + "'><body>bridged</body></message>");
        alice.until("bridged");

        User shop = user(remote, 0, false);
        alice.chat(shop, "question");
        shop.until("question");
        site.cluster.settle();
        shop.chat(alice, "answer");
        alice.until("answer");
        shop.chat(bob, "unwanted").until(REFUSAL);
    }

    @Test
    void theNextHolderOfANameIsAStrangerAgain() throws Exception {
        succeed("spam strangers allow nobody");
        User alice = local(0);
        User former = local(0);
        User other = local(0);
        for (User each : List.of(former, other)) {
            each.send("<iq type='set' id='add'><query xmlns='jabber:iq:roster'><item jid='" + alice.jid
                            + "'/></query></iq>")
                    .until("id='add'");
            alice.chat(each, "question");
            each.until("question");
        }
        site.cluster.settle();

        await(new CorrespondentCleaner(site.cluster.node(0).tables, Runnable::run)
                .clean(List.of(former.jid), former.jid::equals));

        former.chat(alice, "unwanted").until(REFUSAL);
        other.chat(alice, "answer");
        assertFalse(alice.until("answer").contains("unwanted"));
    }

    @Test
    void roomsWorkButCarryNoInvitationsOfStrangers() throws Exception {
        succeed("spam strangers allow nobody");
        User alice = local(1);
        for (User host : List.of(local(0), user(remote, 0, false))) {
            String room = "open@conference." + host.jid.substring(host.jid.indexOf('@') + 1);
            host.create(room);
            alice.join(room);
            site.cluster.settle();
            host.send("<message type='groupchat' to='" + room + "'><body>to all</body></message>");
            alice.until("to all");
            host.send("<message type='chat' to='" + room + "/" + alice.jid.split("@")[0]
                    + "'><body>in private</body></message>");
            alice.until("in private");
        }
        User inviter = local(0);
        inviter.create("club" + ROOMS);
        String invitation = "<message to='club" + ROOMS + "'><x xmlns='" + MUC + "#user'><invite to='" + alice.jid
                + "'/></x></message>";
        inviter.send(invitation).until(REFUSAL);
        alice.send("<iq type='set' id='add'><query xmlns='jabber:iq:roster'><item jid='" + inviter.jid
                        + "'/></query></iq>")
                .until("id='add'");
        site.cluster.settle();
        inviter.send(invitation);
        alice.until("<invite");
    }

    @Test
    void aRefusalRevealsNeitherContactsNorBlockListsNorAccounts() throws Exception {
        succeed("spam strangers allow local");
        User alice = local(0);
        User friend = user(remote, 0, false);
        User stranger = user(remote, 0, false);
        alice.send("<iq type='set' id='add'><query xmlns='jabber:iq:roster'><item jid='" + friend.jid
                        + "'/></query></iq>")
                .until("id='add'");
        String invitation = "<message to='%s'><x xmlns='" + MUC + "#user'><invite %s/></x></message>";
        stranger.send(invitation.formatted(alice.jid, "from='" + friend.jid + "'"))
                .until(REFUSAL);
        stranger.send("<message type='chat' to='nobody@" + DOMAIN + "'><body>Hello</body></message>")
                .until(REFUSAL);
        alice.send("<iq type='set' id='block'><block xmlns='urn:xmpp:blocking'><item jid='" + stranger.jid
                        + "'/></block></iq>")
                .until("id='block'");
        stranger.chat(alice, "unwanted").until(REFUSAL);

        // Only a non-anonymous room names the inviter.
        friend.create("friends@conference.b.test");
        friend.send("<iq type='set' id='whois' to='friends@conference.b.test'><query xmlns='" + MUC
                        + "#owner'><x xmlns='jabber:x:data' type='submit'>" + RoomClients.field("whois", "anyone")
                        + "</x></query></iq>")
                .until("id='whois'");
        friend.send(invitation.formatted("friends@conference.b.test", "to='" + alice.jid + "'"));
        assertContains("friends@conference.b.test", alice.until("<invite"));
    }

    @Test
    void anotherServerCannotFillTheSubscriptionsOfANode() throws Exception {
        User owner = local(0);
        String subscribe = "<iq type='set' id='s' to='" + owner.jid + "'><pubsub xmlns='" + PubSubClient.PUBSUB
                + "'><subscribe node='news' jid='%s'/></pubsub></iq>";
        String answer = "<iq[^>]* id='s'[^>]*?(?:/>|>.*?</iq>)";
        owner.send("<iq type='set' id='s'>"
                        + PubSubClient.publication(
                                "news",
                                "i",
                                PubSubFixture.VALUE,
                                "access_model",
                                "open",
                                "send_last_published_item",
                                "never")
                        + "</iq>")
                .until(answer);
        String last = "";
        for (int count = 0; count < 40 && !last.contains("<error"); count++) {
            String name = count + "u".repeat(1000);
            try (Wire far = remote.client(0, name)) {
                last = far.send(subscribe.formatted(name + "@b.test/" + "r".repeat(1000)))
                        .until(answer)
                        .group();
            }
        }
        assertContains(ObjectShare.REFUSAL, last);
        User colleague = local(0);
        assertContains(
                "type='result'",
                colleague.send(subscribe.formatted(colleague.jid)).until(answer));
    }

    @Test
    void onlyTheAllowedUsersCreateRooms() throws Exception {
        succeed("room creators allow accounts");
        assertContains("permanent account", anonymous().join("first" + ROOMS));
        local(1).create("first" + ROOMS);
        succeed("room creators allow admins");
        assertContains("only administrators may create", local(1).join("second" + ROOMS));
        user(site, 1, true).create("second" + ROOMS);
        assertContains("code='110'", anonymous().join("second" + ROOMS));
    }

    @Test
    void newRoomsStartWithTheDefaults() throws Exception {
        succeed("room defaults set --persistent on --members-only on --public off");
        User owner = local(1);
        owner.create("private" + ROOMS);
        assertContains("<registration-required", local(0).join("private" + ROOMS));
        owner.join("abandoned" + ROOMS);
        anonymous().create("fleeting" + ROOMS);
        assertContains("\"persistent\":false", command("room show fleeting" + ROOMS + " --json"));

        owner.wire.send("</stream:stream>");
        awaitCondition(
                "a room that was never configured ends",
                () -> command("room show abandoned" + ROOMS).contains("there is no room"));
        assertContains("hidden, members only", command("room show private" + ROOMS));
        succeed("room max_persistent 0");
        assertContains("0 persistent rooms", local(0).join("excess" + ROOMS));
        succeed("room max_persistent default");
    }

    @Test
    void anOperatorChangesAffiliations() throws Exception {
        succeed("room defaults set --non-anonymous on");
        String room = "team" + ROOMS;
        User owner = local(1);
        User troll = user(remote, 0, false);
        owner.create(room);
        troll.join(room);
        succeed("room affiliate " + room + " b.test outcast --reason", "too much spam");
        assertContains("too much spam", troll.until("code='301'"));
        assertContains("<forbidden", troll.join(room));
        succeed("room affiliate " + room + " absent@" + DOMAIN + " member");
        assertContains("affiliation='member'", owner.until("jid='absent@[^>]*>"));
        assertContains("last owner", command("room affiliate " + room + " " + owner.jid + " none"));
        assertContains("there is no room", command("room affiliate missing" + ROOMS + " b.test none"));
    }

    @Test
    void anOperatorCreatesAndConfiguresARoom() throws Exception {
        String room = "board" + ROOMS;
        User owner = local(1);
        User visitor = local(0);
        succeed("room create " + room + " --owner " + owner.jid + " --non-anonymous on --name", "The <board>");
        assertContains("exists already", command("room create " + room));
        assertContains("cannot be temporary", command("room set " + room + " --persistent off"));
        String joined = owner.join(room);
        assertContains("affiliation='owner'", joined);
        assertContains("code='100'", joined);
        visitor.join(room);

        succeed("room set " + room + " --members-only on");
        visitor.until("code='322'");
        owner.until("code='104'");
        assertContains("registration-required", visitor.join(room));
        succeed("room create ownerless" + ROOMS);
        succeed("room set ownerless" + ROOMS + " --moderated on");
        assertContains("role='visitor'", visitor.join("ownerless" + ROOMS));
    }

    @Test
    void anOperatorsMessageReachesOccupantsHistoryAndArchive() throws Exception {
        String room = "news" + ROOMS;
        User owner = local(1);
        owner.create(room);
        succeed("room send " + room, "back at <noon> & later");
        String body = "back at &lt;noon(>|&gt;) &amp; later";
        assertContains(
                "from='" + room + "'",
                owner.wire.until("<message[^>]*><body>" + body).group());
        User late = local(0);
        assertContains("noon", late.join(room));
        String archive = late.send("<iq type='set' id='mam' to='" + room + "'><query xmlns='urn:xmpp:mam:2'/></iq>")
                .until("<fin");
        assertEquals(2, archive.split("noon", -1).length, archive);
        assertContains("control character", command("room send " + room, "a\u0001b"));
    }
}
