package org.trestle.feature.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.feature.support.IqRequester;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.StanzaError.Condition;
import org.trestle.protocol.xml.Element;
import org.trestle.server.Peer;
import org.trestle.server.TestCluster;
import org.trestle.xmpp.stream.StreamError;

/** Tests XEP-0133 with an administrator on one node and users on another. */
@Tag("slow")
@Tag("selection")
final class AdminTest {
    private static final String SERVER = TestCluster.DOMAIN;
    private static final String ADMIN = "http://jabber.org/protocol/admin";
    private static final String COMMANDS = "http://jabber.org/protocol/commands";

    private TestCluster cluster;
    private IqRequester admin;
    private Peer adminPeer;

    @BeforeEach
    void start() throws Exception {
        cluster = new TestCluster(2);
        await(cluster.node(0).accounts.add(jid("root"), "top-secret", true));
        await(cluster.node(0).accounts.add(jid("bob"), "the first password", false));
        adminPeer = cluster.node(0).client("root", "r");
        admin = new IqRequester(adminPeer);
    }

    @AfterEach
    void stop() throws Exception {
        cluster.close();
    }

    private static String jid(String name) {
        return name + "@" + SERVER;
    }

    private static String execute(String name) {
        return "<command xmlns='" + COMMANDS + "' node='" + ADMIN + "#" + name + "' action='execute'/>";
    }

    private static String filled(String name, @Nullable String session, Map<String, List<String>> fields) {
        String form = new TreeMap<>(fields)
                .entrySet().stream()
                        .map(field -> "<field var='" + field.getKey() + "'>"
                                + field.getValue().stream()
                                        .map(value -> "<value>" + value + "</value>")
                                        .collect(Collectors.joining())
                                + "</field>")
                        .collect(Collectors.joining());
        return "<command xmlns='" + COMMANDS + "' node='" + ADMIN + "#" + name + "' sessionid='" + session
                + "'><x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE'><value>" + ADMIN
                + "</value></field>" + form + "</x></command>";
    }

    private static String session(IqRequester asks, String name) throws Exception {
        Element command = asks.set(SERVER, execute(name));
        assertEquals("executing", command.attribute("status"));
        Element actions = command.child("actions", COMMANDS);
        assertNotNull(actions);
        assertEquals("complete", actions.attribute("execute"));
        return Objects.requireNonNull(command.attribute("sessionid"));
    }

    private static Element done(IqRequester asks, String name, Map<String, List<String>> fields) throws Exception {
        Element command = asks.set(SERVER, filled(name, session(asks, name), fields));
        assertEquals("completed", command.attribute("status"));
        return command;
    }

    private static void refused(IqRequester asks, String name, Map<String, List<String>> fields, Condition condition)
            throws Exception {
        asks.refused(Iq.Type.SET, SERVER, filled(name, session(asks, name), fields), condition);
    }

    private static List<String> values(Element command, String var) {
        Element form = command.child("x", "jabber:x:data");
        assertNotNull(form, command::toString);
        return form.children().stream()
                .filter(field -> var.equals(field.attribute("var")))
                .flatMap(field -> field.children().stream())
                .map(Element::text)
                .toList();
    }

    private static <T> T await(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(TestCluster.TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private ReplicatedAccountStore accounts(int node) {
        return (ReplicatedAccountStore) cluster.node(node).accounts;
    }

    @Test
    void commandsAreDiscoverableOnlyByAuthorizedUsers() throws Exception {
        String list = "<query xmlns='http://jabber.org/protocol/disco#items' node='" + COMMANDS + "'/>";
        TreeSet<String> nodes = admin.get(SERVER, list).children().stream()
                .map(item -> Objects.requireNonNull(item.attribute("node")))
                .map(node -> node.substring(node.indexOf('#') + 1))
                .collect(Collectors.toCollection(TreeSet::new));
        assertEquals(
                List.of(
                        "add-user",
                        "announce",
                        "change-user-password",
                        "create-account",
                        "delete-motd",
                        "delete-user",
                        "delete-welcome",
                        "disable-user",
                        "edit-admin",
                        "edit-motd",
                        "end-user-session",
                        "get-active-users",
                        "get-active-users-num",
                        "get-disabled-users-list",
                        "get-disabled-users-num",
                        "get-idle-users",
                        "get-idle-users-num",
                        "get-online-users-list",
                        "get-online-users-num",
                        "get-registered-users-list",
                        "get-registered-users-num",
                        "get-user-lastlogin",
                        "get-user-roster",
                        "invite",
                        "list",
                        "logout",
                        "reenable-user",
                        "set-motd",
                        "set-welcome",
                        "user-stats"),
                List.copyOf(nodes));
        IqRequester bob = new IqRequester(cluster.node(1).client("bob", "b"));
        assertEquals(
                List.of("Show My Devices", "Log Out a Device", "Invite a Contact"),
                bob.get(SERVER, list).children().stream()
                        .map(item -> item.attribute("name"))
                        .toList());
        bob.refused(Iq.Type.SET, SERVER, execute("add-user"), Condition.FORBIDDEN);
        String node = "<query xmlns='http://jabber.org/protocol/disco#info' node='" + ADMIN + "#add-user'/>";
        bob.refused(Iq.Type.GET, SERVER, node, Condition.ITEM_NOT_FOUND);
        Element identity = Objects.requireNonNull(admin.get(SERVER, node).firstChild());
        assertEquals("command-node", identity.attribute("type"));
    }

    /** A change completes only when every node has it, because the caller may then use the account on any node. */
    @Test
    void anAccountChangeCompletesWhenEveryNodeHasAppliedIt() throws Exception {
        for (Supplier<CompletionStage<?>> change : List.<Supplier<CompletionStage<?>>>of(
                () -> accounts(0).add(jid("carol"), "pw", false),
                () -> accounts(0).passwd(jid("carol"), "other"),
                () -> accounts(0).enable(jid("carol"), false),
                () -> accounts(0).del(jid("carol")))) {
            int entries = cluster.log().size();
            cluster.log().lag(cluster.node(1).id, true);
            CompletableFuture<?> done = change.get().toCompletableFuture();
            while (cluster.log().size() == entries) {
                assertFalse(done.isDone());
                Thread.onSpinWait(); // Password keys are derived on another thread.
            }
            cluster.settle();
            assertFalse(done.isDone());
            cluster.log().lag(cluster.node(1).id, false);
            await(done);
        }
    }

    @Test
    void addsAUserOnEveryNode() throws Exception {
        done(
                admin,
                "add-user",
                Map.of(
                        "accountjid",
                        List.of(jid("Carol")),
                        "password",
                        List.of("pw"),
                        "password-verify",
                        List.of("pw")));
        assertNotNull(accounts(1).keys(jid("carol")));
        refused(
                admin,
                "add-user",
                Map.of("accountjid", List.of(jid("carol")), "password", List.of("pw")),
                Condition.CONFLICT);
    }

    @Test
    void anInvalidFormIsRefusedAndCanBeResubmitted() throws Exception {
        String session = session(admin, "add-user");
        for (Map<String, List<String>> wrong : List.of(
                Map.of("accountjid", List.of(jid("carol"))),
                Map.of("password", List.of("pw")),
                Map.of("accountjid", List.of("@@"), "password", List.of("pw")),
                Map.of("accountjid", List.of(jid("c") + "/resource"), "password", List.of("pw")),
                Map.of("accountjid", List.of(jid("c")), "password", List.of("a"), "password-verify", List.of("b")),
                Map.of("accountjid", List.of(jid("c")), "password", List.of("a"), "x-expiry", List.of("soon")),
                Map.of(
                        "accountjid",
                        List.of(jid("c")),
                        "password",
                        List.of("a"),
                        "x-expiry",
                        List.of("1969-01-01T00:00:00Z")),
                Map.of(
                        "accountjid",
                        List.of(jid("c")),
                        "password",
                        List.of("a"),
                        "x-expiry",
                        List.of("99999999999")))) {
            Element error =
                    admin.refused(Iq.Type.SET, SERVER, filled("add-user", session, wrong), Condition.BAD_REQUEST);
            assertNotNull(error.child("bad-payload", COMMANDS), wrong.toString());
        }
        Map<String, List<String>> right = Map.of("accountjid", List.of(jid("carol")), "password", List.of("pw"));
        assertEquals(
                "completed",
                admin.set(SERVER, filled("add-user", session, right)).attribute("status"));
    }

    @Test
    void aGrantedCallBridgeCreatesAGuestThatExpires() throws Exception {
        Peer cb1 = cluster.node(1).component("cb1");
        IqRequester bridge = new IqRequester(cb1);
        bridge.refused(Iq.Type.SET, SERVER, execute("add-user"), Condition.FORBIDDEN);
        await(cluster.node(0).callBridges.grant("cb1", true));
        cluster.node(0).leads = true;
        Instant end = cluster.timers.now().plusSeconds(3600);
        Element command = done(
                bridge,
                "add-user",
                Map.of("accountjid", List.of(jid("guest")), "password", List.of("pw"), "x-expiry", List.of("3600")));
        assertEquals(List.of(end.toString()), values(command, "x-expiry"));
        assertNotNull(accounts(0).keys(jid("guest")), "logs in on any node");
        assertEquals(end, accounts(0).status(jid("guest")).expiry());
        bridge.refused(Iq.Type.SET, SERVER, execute("edit-admin"), Condition.FORBIDDEN);
        await(cluster.node(0).callBridges.grant("cb1", false));
        bridge.refused(Iq.Type.SET, SERVER, execute("add-user"), Condition.FORBIDDEN);
        cluster.timers.advance(Duration.ofHours(1));
        assertFalse(cluster.node(1).accounts.exists(jid("guest")));
    }

    @Test
    void deletesSeveralWithTheirSessions() throws Exception {
        Peer bob = cluster.node(1).client("bob", "b");
        await(cluster.node(0).accounts.add(jid("carol"), "one", false));
        done(admin, "delete-user", Map.of("accountjids", List.of(jid("bob"), jid("carol"))));
        assertEquals(1, cluster.node(1).accounts.list().size());
        assertEquals(
                StreamError.Condition.NOT_AUTHORIZED,
                Objects.requireNonNull(bob.ended()).condition());
        refused(admin, "delete-user", Map.of("accountjids", List.of(jid("bob"))), Condition.NOT_ACCEPTABLE);
    }

    @Test
    void anAdministratorCannotDeleteOrDisableItself() throws Exception {
        String own = jid("admin");
        refused(admin, "delete-user", Map.of("accountjids", List.of(own)), Condition.NOT_ACCEPTABLE);
        refused(admin, "disable-user", Map.of("accountjids", List.of(own)), Condition.NOT_ACCEPTABLE);
    }

    @Test
    void disablingEndsTheSessionsAndEnablingBringsTheAccountBack() throws Exception {
        Peer bob = cluster.node(1).client("bob", "b");
        done(admin, "disable-user", Map.of("accountjids", List.of(jid("bob"))));
        assertEquals(
                StreamError.Condition.POLICY_VIOLATION,
                Objects.requireNonNull(bob.ended()).condition());
        assertNull(accounts(1).keys(jid("bob")));
        Element listed = done(admin, "get-disabled-users-list", Map.of("max_items", List.of("25")));
        assertEquals(List.of(jid("bob")), values(listed, "disableduserjids"));
        done(admin, "reenable-user", Map.of("accountjids", List.of(jid("bob"))));
        assertNotNull(accounts(1).keys(jid("bob")));
    }

    @Test
    void endsASessionOrAllOfAnAccount() throws Exception {
        Peer one = cluster.node(1).client("bob", "1");
        Peer two = cluster.node(1).client("bob", "2");
        done(admin, "end-user-session", Map.of("accountjids", List.of(jid("bob") + "/1")));
        assertEquals(
                StreamError.Condition.POLICY_VIOLATION,
                Objects.requireNonNull(one.ended()).condition());
        two.expectNothing();
        done(admin, "end-user-session", Map.of("accountjids", List.of(jid("bob"))));
        two.ended();
        refused(admin, "end-user-session", Map.of("accountjids", List.of(jid("bob") + "/1")), Condition.NOT_ACCEPTABLE);
    }

    @Test
    void changesAPasswordAndEndsTheSession() throws Exception {
        Peer bob = cluster.node(1).client("bob", "b");
        done(admin, "change-user-password", Map.of("accountjid", List.of(jid("bob")), "password", List.of("two")));
        assertTrue(KeyDerivation.matchesNow(
                Objects.requireNonNull(accounts(1).keys(jid("bob"))).sha1(), "two"));
        assertNotNull(bob.ended());
        refused(
                admin,
                "change-user-password",
                Map.of("accountjid", List.of(jid("nobody")), "password", List.of("two")),
                Condition.NOT_ACCEPTABLE);
    }

    @Test
    void aPasswordCannotBeRead() throws Exception {
        Element error = admin.refused(Iq.Type.SET, SERVER, execute("get-user-password"), Condition.NOT_ALLOWED);
        assertTrue(error.toString().contains("passwords cannot be read"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"restart", "shutdown", "edit-blacklist", "edit-whitelist"})
    void unsupportedCommandsAreRefused(String name) throws Exception {
        admin.refused(Iq.Type.SET, SERVER, execute(name), Condition.FEATURE_NOT_IMPLEMENTED);
    }

    @Test
    void countsAndLists() throws Exception {
        cluster.node(1).client("bob", "b").available(0);
        for (Map.Entry<String, String> expected : Map.of(
                        "registered", "2", "disabled", "0", "online", "2", "active", "1", "idle", "1")
                .entrySet()) {
            String kind = expected.getKey();
            Element command = admin.set(SERVER, execute("get-" + kind + "-users-num"));
            assertEquals(List.of(expected.getValue()), values(command, kind + "usersnum"), kind);
        }
        assertEquals(
                List.of(jid("bob"), jid("root")),
                values(done(admin, "get-registered-users-list", Map.of()), "registereduserjids"));
        assertEquals(
                List.of(jid("bob")),
                values(done(admin, "get-online-users-list", Map.of("max_items", List.of("1"))), "onlineuserjids"));
        assertEquals(List.of(jid("bob")), values(done(admin, "get-active-users", Map.of()), "activeuserjids"));
        assertEquals(List.of(jid("root")), values(done(admin, "get-idle-users", Map.of()), "idleuserjids"));
        refused(admin, "get-idle-users", Map.of("max_items", List.of("-1")), Condition.BAD_REQUEST);
    }

    @Test
    void reportsUserDetails() throws Exception {
        cluster.timers.advance(Duration.ofSeconds(60));
        cluster.node(1).client("bob", "b");
        cluster.timers.advance(Duration.ofSeconds(5));
        IqRequester own = new IqRequester(cluster.node(1).client("bob", "c"));
        own.result(
                Iq.Type.SET,
                jid("bob"),
                "<query xmlns='jabber:iq:roster'><item jid='eve@elsewhere.test' name='Eve'/></query>");
        Map<String, List<String>> bobs = Map.of("accountjids", List.of(jid("bob")));
        assertEquals(List.of("1970-01-01T00:01:00Z"), values(done(admin, "get-user-lastlogin", bobs), "lastlogin"));
        Element roster = done(admin, "get-user-roster", bobs).child("x", "jabber:x:data");
        Element query = Objects.requireNonNull(roster).child("query", "jabber:iq:roster");
        assertEquals(
                "eve@elsewhere.test",
                Objects.requireNonNull(Objects.requireNonNull(query).firstChild())
                        .attribute("jid"));
        Element stats = done(admin, "user-stats", Map.of("accountjid", List.of(jid("bob"))));
        assertEquals(List.of("b", "c"), values(stats, "onlineresources"));
        assertEquals(List.of("1"), values(stats, "rostersize"));
        refused(admin, "get-user-roster", Map.of("accountjids", List.of(jid("nobody"))), Condition.ITEM_NOT_FOUND);
    }

    @Test
    void announcesToAllWhoAreOnlineOnAnyNode() throws Exception {
        Peer bob = cluster.node(1).client("bob", "b").available(0);
        done(admin, "announce", Map.of("announcement", List.of("Dinner", "is ready")));
        Message message = bob.expectMessage("Dinner\nis ready");
        assertEquals(Message.Type.HEADLINE, message.type());
    }

    @Test
    void theMessageOfTheDayIsSetEditedAndDeleted() throws Exception {
        done(admin, "set-motd", Map.of("motd", List.of("Be kind.")));
        Peer bob = cluster.node(1).client("bob", "b").available(0);
        bob.expectMessage("Be kind.");
        Element form = admin.set(SERVER, execute("edit-motd"));
        assertEquals(
                List.of("Be kind."),
                values(form, "motd").stream().filter(v -> !v.isEmpty()).toList());
        admin.set(SERVER, execute("delete-motd"));
        cluster.node(1).client("bob", "c").available(0).expectPresence(Presence.Type.AVAILABLE, bob.jid);
    }

    @Test
    void theFirstLoginGetsTheWelcomeMessage() throws Exception {
        done(admin, "set-welcome", Map.of("welcome", List.of("Welcome!")));
        Peer bob = cluster.node(1).client("bob", "b");
        bob.send(Presence.of(Presence.Type.AVAILABLE, null, null));
        bob.expectMessage("Welcome!");
        bob.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        cluster.timers.advance(Duration.ofSeconds(5));
        Peer again = cluster.node(1).client("bob", "c").available(0);
        again.expectPresence(Presence.Type.AVAILABLE, bob.jid);
        again.expectNothing();
    }

    @Test
    void administratorsAreReplacedByAList() throws Exception {
        done(admin, "edit-admin", Map.of("adminjids", List.of(jid("bob"))));
        assertTrue(cluster.node(1).accounts.isAdmin(jid("bob")));
        admin.refused(Iq.Type.SET, SERVER, execute("edit-admin"), Condition.FORBIDDEN);
        IqRequester bob = new IqRequester(cluster.node(1).client("bob", "b"));
        refused(bob, "edit-admin", Map.of("adminjids", List.of(jid("nobody"))), Condition.BAD_REQUEST);
        refused(bob, "edit-admin", Map.of("adminjids", List.of()), Condition.BAD_REQUEST);
    }

    @Test
    void aGrantedCallBridgeCannotChangeAnAdministratorEvenADisabledOne() throws Exception {
        await(cluster.node(0).callBridges.grant("cb1", true));
        await(accounts(0).add(jid("former"), "top-secret", true));
        await(accounts(0).enable(jid("former"), false));
        IqRequester bridge = new IqRequester(cluster.node(0).component("cb1"));
        for (String target : List.of(jid("root"), jid("ROOT"), jid("former"))) {
            refused(
                    bridge,
                    "change-user-password",
                    Map.of("accountjid", List.of(target), "password", List.of("mine")),
                    Condition.FORBIDDEN);
            for (String command : List.of("delete-user", "disable-user", "reenable-user")) {
                refused(bridge, command, Map.of("accountjids", List.of(jid("bob"), target)), Condition.FORBIDDEN);
            }
        }
        assertTrue(accounts(0).exists(jid("bob")), "a refused command changes no account");
        done(bridge, "change-user-password", Map.of("accountjid", List.of(jid("bob")), "password", List.of("two")));
        done(
                admin,
                "change-user-password",
                Map.of("accountjid", List.of(jid("former")), "password", List.of("password two")));
    }
}
