package org.trestle.feature.devices;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.devices.Revocation.ALICE;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.admin.capability.AccessGrant;
import org.trestle.admin.capability.NodeContext;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.accounts.DevicePasswordStore;
import org.trestle.auth.accounts.IdentityLink;
import org.trestle.auth.accounts.LoginCredential;
import org.trestle.auth.accounts.ReplicatedAccountStore;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginRateLimiter;
import org.trestle.auth.cert.ClientCertificates;
import org.trestle.auth.fast.FastTokenStore;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.auth.sasl.AccountSaslMechanisms;
import org.trestle.auth.sasl.SaslMechanisms;
import org.trestle.auth.scram.KeyDerivation;
import org.trestle.base.crypto.Hmac;
import org.trestle.feature.cleanup.CleanupFixture;
import org.trestle.feature.cleanup.TombstoneCleanupTask;
import org.trestle.feature.muc.maintenance.RoomAccess;
import org.trestle.feature.pubsub.store.PubSubAccess;
import org.trestle.feature.push.PushCapability;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.server.RealServers;
import org.trestle.server.ServerInternals;
import org.trestle.server.StoredAdministrators;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;

/** Revokes a login in every way, and checks everything that was derived from it, on two complete servers. */
@Tag("slow")
@Tag("selection")
final class RevocationTest extends RealServers {
    private static final String OPEN =
            "<stream:stream to='trestle.test' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>";
    private static final String SUCCESS = "<success xmlns='urn:xmpp:sasl:2'>.*?</success>";
    private static final String REQUEST_TOKEN = "<request-token xmlns='urn:xmpp:fast:0' mechanism='HT-SHA-256-NONE'/>";
    private static final String BIND2 =
            "<bind xmlns='urn:xmpp:bind:0'><enable xmlns='urn:xmpp:sm:3' resume='true'/></bind>";
    private static final String PHONE = FastTokenStore.clientName(ALICE, "phone");
    private static final String BOB = "bob@trestle.test";
    private static final String PUBSUB = "<pubsub xmlns='http://jabber.org/protocol/pubsub";
    private static final String COMMAND =
            "<command xmlns='http://jabber.org/protocol/commands' node='urn:trestle:devices:0#";

    private final KeyDerivation derivation = new KeyDerivation(new SecureRandom(), 1, 10);
    private Accounts accounts;
    private int requests;

    @Override
    public SaslMechanisms mechanisms() {
        TestCluster.Node node = cluster.node(servers.size());
        ReplicatedAccountStore store = (ReplicatedAccountStore) node.accounts;
        return new AccountSaslMechanisms(
                new AccountSaslMechanisms.Keys(
                        store, derivation, new ClusterKey(node.tables, new SecureRandom()), store.tokens()),
                ClientCertificates.NONE,
                new LoginRateLimiter(AttemptLimits.DEFAULT, System::nanoTime),
                new SecureRandom(),
                new AccountSaslMechanisms.Anonymous(
                        domain -> false,
                        new AnonymousLoginLimiter(AnonymousLoginLimiter.Limits.DEFAULT, System::nanoTime)),
                true);
    }

    @BeforeEach
    void addAccounts() throws Exception {
        cluster.withReplication();
        accounts = cluster.node(0).accounts;
        for (String jid : List.of(ALICE, "bob@trestle.test")) {
            accounts.add(jid, "secret", false).toCompletableFuture().get(90, TimeUnit.SECONDS);
        }
    }

    @AfterEach
    void closeDerivation() {
        derivation.close();
    }

    @ParameterizedTest
    @EnumSource
    void everythingThatWasDerivedFromTheLoginEnds(Revocation revocation) throws Exception {
        done(StoredAdministrators.grantRole(
                cluster.node(0).tables, ALICE)); // Only an administrator's link creates an account.
        cluster.settle();
        Wire sleeping = password(0, "phone", REQUEST_TOKEN + BIND2);
        String success = sleeping.until(SUCCESS).group();
        enablePush(sleeping, "phone");
        sleeping.abort();
        Wire first = bind(token(0, success, ""), "first");
        String id = first.send("<enable xmlns='urn:xmpp:sm:3' resume='true'/>")
                .until("<enabled [^>]*id='([^']+)'")
                .group(1);
        Wire moved = token(1, success, "<resume xmlns='urn:xmpp:sm:3' h='0' previd='" + id + "'/>");
        moved.until("<resumed ");
        Wire bound = bind(token(1, success, ""), "bound");
        String invitation = bound.send(
                        "<iq type='set' id='i' to='trestle.test'><command xmlns='http://jabber.org/protocol/commands' node='urn:xmpp:invite#invite'/></iq>")
                .until("preauth=(\\w+)")
                .group(1);
        String relayLogin =
                ServerInternals.of(servers.get(1)).features().services().loginReference(Jid.of(ALICE + "/bound"));
        assertFalse(accounts.revocations().isReferenceRevoked(ALICE, relayLogin));
        Wire early = new Wire(clients(1));
        early.send(OPEN).until("</stream:features>");
        early.send("<iq type='set' id='p'><preauth xmlns='urn:xmpp:pars:0' token='" + invitation + "'/></iq>")
                .until("<iq(?=[^>]*id='p')[^>]*type='result'");
        Wire waiting = token(1, success, "");
        waiting.until(SUCCESS);
        Wire bob = Wire.client(clients(1), "bob", "desk");
        assertEquals(List.of(PHONE), devices().stream().map(Device::name).toList());
        assertEquals(Set.of(PHONE), pushDevices());

        // An administrator could not get the weak password with which the clients log in again.
        done(StoredAdministrators.setRole(cluster.node(0).tables, ALICE, false));
        revocation.apply(accounts, PHONE);
        done(StoredAdministrators.grantRole(cluster.node(0).tables, ALICE));

        String reason = switch (revocation) {
            case DELETION -> "account was removed";
            case DEVICE_LOGOUT -> "device was logged out, because the user or an administrator has revoked it";
            case LOGOUT_OF_ALL_DEVICES -> "device was logged out, because all logins";
            case PASSWORD_RESET, PASSWORD_CHANGE_ON_ANOTHER_DEVICE, PASSWORD_IMPORT ->
                "device was logged out, because the password was changed";
            // The account is enabled again at once, perhaps before a node has looked at it.
            case DISABLING -> "device was logged out, because (?:the account was disabled|all logins)";
        };
        moved.until("<stream:error>");
        for (Wire stream : List.of(bound, waiting)) {
            stream.until("<stream:error>.*" + reason);
        }
        token(0, success, "").until("<failure[^>]*><not-authorized");
        password(
                        0,
                        "phone",
                        "<resume xmlns='urn:xmpp:sm:3' h='0' previd='" + find(success, "<enabled [^>]*id='([^']+)'")
                                + "'/>")
                .until("<failed xmlns='urn:xmpp:sm:3'");
        assertEquals(Set.of(), pushDevices());
        assertTrue(accounts.revocations().isReferenceRevoked(ALICE, relayLogin), "the relays refuse its credentials");
        Wire invitee = new Wire(clients(0));
        invitee.send(OPEN).until("</stream:features>");
        invitee.send("<iq type='set' id='p'><preauth xmlns='urn:xmpp:pars:0' token='" + invitation + "'/></iq>")
                .until("<item-not-found");
        ping(bob);

        Wire again = password(1, "phone", BIND2);
        again.until(SUCCESS);
        enablePush(again, "phone");
        cluster.settle();
        assertEquals(Set.of(PHONE), pushDevices(), "a new login is valid");
    }

    @Test
    void revokingADevicePasswordEndsOnlyWhatWasDerivedFromIt() throws Exception {
        ReplicatedAccountStore store = (ReplicatedAccountStore) accounts;
        DevicePasswordStore passwords = store.devicePasswordStore();
        done(store.linked().link(ALICE, new IdentityLink("https://id.example", "1"), change -> {}));
        DevicePasswordStore.Issued lost = done(passwords.issue(ALICE, "Phone", null));
        DevicePasswordStore.Issued kept = done(passwords.issue(ALICE, "Laptop", null));
        cluster.settle();
        Wire laptop = authenticate(1, "PLAIN", "\0alice\0" + kept.secret(), "laptop", BIND2);
        laptop.until(SUCCESS);
        enablePush(laptop, "laptop");
        Wire first = authenticate(0, "PLAIN", "\0alice\0" + lost.secret(), "phone", REQUEST_TOKEN + BIND2);
        String success = first.until(SUCCESS).group();
        enablePush(first, "phone");
        Wire moved = token(
                1,
                success,
                "<resume xmlns='urn:xmpp:sm:3' h='0' previd='" + find(success, "<enabled [^>]*id='([^']+)'") + "'/>");
        moved.until("<resumed ");
        Wire byToken = bind(token(0, success, ""), "bound");
        enablePush(byToken, "by-token");
        // A thief can claim to be any device, so the revocation must not depend on that name.
        Wire waiting = authenticate(1, "PLAIN", "\0alice\0" + lost.secret(), "laptop", "");
        waiting.until(SUCCESS);
        cluster.settle();
        assertEquals(2, pushDevices().size());
        ping(moved);

        done(passwords.revoke(ALICE, lost.password().id()));

        for (Wire stream : List.of(moved, byToken, waiting)) {
            stream.until("<stream:error><policy-violation");
        }
        token(1, success, "").until("<failure[^>]*><not-authorized");
        assertEquals(Set.of(FastTokenStore.clientName(ALICE, "laptop")), pushDevices());
        ping(laptop);
    }

    /** Each way ends the grants and then lets Alice log in again, so that only the grants can be missing. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void affiliationsAndSubscriptionsEndWithTheAccountOrItsAccess(boolean deletion) throws Exception {
        String room = "board@conference.trestle.test";
        String join = "<presence to='" + room + "/%s'><x xmlns='http://jabber.org/protocol/muc'/></presence>";
        String items = PUBSUB + "'><items node='plans'/></pubsub>";
        Wire bob = Wire.client(clients(0), "bob", "desk");
        bob.send(join.formatted("Bob")).until("code='110'");
        assertEquals(
                "result",
                iq(
                        bob,
                        "set",
                        room,
                        "<query xmlns='http://jabber.org/protocol/muc#owner'><x xmlns='jabber:x:data' type='submit'>"
                                + "<field var='muc#roomconfig_membersonly'><value>1</value></field></x></query>"));
        assertEquals(
                "result",
                iq(
                        bob,
                        "set",
                        room,
                        "<query xmlns='http://jabber.org/protocol/muc#admin'><item affiliation='member' jid='" + ALICE
                                + "'/></query>"));
        assertEquals(
                "result",
                iq(
                        bob,
                        "set",
                        BOB,
                        PUBSUB + "'><create node='plans'/><configure><x xmlns='jabber:x:data' type='submit'>"
                                + "<field var='FORM_TYPE'><value>http://jabber.org/protocol/pubsub#node_config</value></field>"
                                + "<field var='pubsub#access_model'><value>whitelist</value></field></x></configure></pubsub>"));
        assertEquals(
                "result",
                iq(
                        bob,
                        "set",
                        BOB,
                        PUBSUB + "#owner'><affiliations node='plans'><affiliation jid='" + ALICE
                                + "' affiliation='member'/></affiliations></pubsub>"));
        Wire alice = Wire.client(clients(0), "alice", "desk");
        alice.send(join.formatted("Alice")).until("code='110'");
        assertEquals(
                "result", iq(alice, "set", BOB, PUBSUB + "'><subscribe node='plans' jid='" + ALICE + "'/></pubsub>"));
        assertEquals("result", iq(alice, "get", BOB, items));
        cluster.settle();
        List<AccessGrant> grants = memberships();
        assertEquals(
                List.of("member", "member, subscriber"),
                grants.stream().map(AccessGrant::detail).toList());

        TestCluster.Node node = cluster.node(0);
        if (deletion) {
            done(accounts.del(ALICE));
            try (TombstoneCleanupTask cleanup = CleanupFixture.start(cluster, node)) {
                done(cleanup.names().cleanAll());
            }
            done(accounts.add(ALICE, "secret", false));
        } else {
            Revocation.DISABLING.apply(accounts, PHONE);
            for (AccessGrant grant : grants) {
                done(grant.end().get());
            }
        }

        cluster.settle();
        assertEquals(List.of(), memberships());
        Wire again = Wire.client(clients(1), "alice", "again");
        again.send(join.formatted("Again")).until("<registration-required");
        assertEquals("error", iq(again, "get", BOB, items));
    }

    private List<AccessGrant> memberships() throws Exception {
        TestCluster.Node node = cluster.node(0);
        NodeContext context = new NodeContext(
                null,
                null,
                node,
                node.store,
                accounts,
                null,
                null,
                null,
                null,
                cluster.timers,
                null,
                null,
                List.of(),
                null);
        List<AccessGrant> grants = new ArrayList<>(RoomAccess.grantsOf(context, ALICE));
        grants.addAll(PubSubAccess.grantsOf(context, ALICE));
        return grants;
    }

    /** Sends a request, and returns the type of its answer. */
    private String iq(Wire wire, String type, String to, String payload) throws IOException {
        String id = "q" + ++requests;
        return wire.send("<iq type='" + type + "' id='" + id + "' to='" + to + "'>" + payload + "</iq>")
                .until("<iq(?=[^>]*id='" + id + "')[^>]*type='(\\w+)'")
                .group(1);
    }

    private static <T> T done(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(90, TimeUnit.SECONDS);
    }

    @Test
    void theDeviceThatChangesThePasswordKeepsItsSessionAndItsNotifications() throws Exception {
        Wire thief = Wire.client(clients(1), "alice", "x/" + PHONE);
        enablePush(thief, "thief");
        Wire phone = password(0, "phone", BIND2);
        phone.until(SUCCESS);
        enablePush(phone, "phone");
        Wire service = Wire.component(components(1), "cb1", "secret-of-cb1");
        service.until("<handshake");

        phone.send(
                        "<iq type='set' id='p'><query xmlns='jabber:iq:register'><username>alice</username><password>new</password></query></iq>")
                .until("<iq(?=[^>]*type='result')[^>]*id='p'");

        ping(phone);
        thief.until("<stream:error>");
        phone.send("</stream:stream>").until("</stream:stream>");
        cluster.settle();
        Wire.client(clients(0), "bob", "desk")
                .send("<message type='chat' to='" + ALICE + "'><body>hello</body></message>");
        String pushed = service.until("^.*<publish node='phone'").group();
        assertFalse(pushed.contains("thief"), pushed);
    }

    @Test
    void aRevokedLoginCannotChangeThePassword() throws Exception {
        LoginCredential phone = accounts.revocations().issue(ALICE, PHONE);
        Revocation.DEVICE_LOGOUT.apply(accounts, PHONE);
        assertThrows(
                ExecutionException.class,
                () -> accounts.changeOwnPassword(ALICE, "stolen", phone)
                        .toCompletableFuture()
                        .get(90, TimeUnit.SECONDS));
        ping(Wire.client(clients(0), "alice", "desk"));
    }

    @Test
    void changesThatRevokeNothingEndNoSession() throws Exception {
        Wire desk = Wire.client(clients(1), "alice", "desk");
        Revocation.DEVICE_LOGOUT.apply(accounts, PHONE);
        Revocation.importPassword(accounts, "secret")
                .thenCompose(done -> StoredAdministrators.grantRole(cluster.node(0).tables, ALICE))
                .thenCompose(done -> accounts.passwdKeepingSessions(ALICE, "a new password"))
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        cluster.settle();
        ping(desk);
    }

    @Test
    void aUserListsHerDevicesAndLogsOneOut() throws Exception {
        Wire phone = password(1, "phone", REQUEST_TOKEN + BIND2);
        phone.until(SUCCESS);
        Wire tablet = Wire.client(clients(1), "alice", "tablet");
        enablePush(tablet, "tablet");
        tablet.send("</stream:stream>").until("</stream:stream>");
        Wire desk = Wire.client(clients(0), "alice", "desk");
        cluster.settle();

        String list = desk.send("<iq type='set' id='l' to='trestle.test'>" + COMMAND + "list'/></iq>")
                .until("<command .*</command>")
                .group();
        for (String line : List.of(
                "Chat on phone (online, login token from ",
                "tablet (offline, push notifications)",
                "desk (this device)")) {
            assertTrue(list.contains(line), list);
        }
        String form = desk.send("<iq type='set' id='f' to='trestle.test'>" + COMMAND + "logout'/></iq>")
                .until("<command .*</command>")
                .group();
        assertFalse(form.contains("this device"), form);
        String submit = "<iq type='set' id='s' to='trestle.test'>" + COMMAND + "logout' sessionid='"
                + find(form, "sessionid='([^']+)'")
                + "'><x xmlns='jabber:x:data' type='submit'><field var='devices'><value>%s</value></field></x></command></iq>";
        desk.send(submit.formatted("unknown")).until("<bad-payload");
        desk.send(submit.formatted(PHONE)).until("status='completed'");

        phone.until("<stream:error><policy-violation");
        cluster.settle();
        assertEquals(
                Set.of("desk", "tablet"),
                devices().stream().map(Device::description).collect(Collectors.toSet()));
    }

    @Test
    void aLogoutIsNotForgottenAfterManyOthers() throws Exception {
        LoginCredential phone = accounts.revocations().issue(ALICE, PHONE);
        Revocation.DEVICE_LOGOUT.apply(accounts, PHONE);
        for (int i = 0; i < 100; i++) {
            Revocation.DEVICE_LOGOUT.apply(accounts, "device" + i);
        }
        assertTrue(accounts.revocations().isRevoked(ALICE, phone));
        assertFalse(
                accounts.revocations().isRevoked(ALICE, accounts.revocations().issue(ALICE, PHONE)));
    }

    private List<Device> devices() throws Exception {
        cluster.settle();
        return new AccountDevices(cluster.node(0), accounts, PushCapability::devices).list(BareJid.of(ALICE));
    }

    private Set<String> pushDevices() {
        return PushCapability.devices(cluster.node(1), BareJid.of(ALICE)).keySet();
    }

    private Wire password(int server, String device, String inline) throws IOException {
        return authenticate(server, "PLAIN", "\0alice\0secret", device, inline);
    }

    /** Authenticates as the phone, with the token in an earlier success element. */
    private Wire token(int server, String success, String inline) throws IOException {
        byte[] proof = Hmac.of("HmacSHA256", bytes(find(success, " token='([^']+)'")), bytes("Initiator"));
        return authenticate(
                server, "HT-SHA-256-NONE", "alice\0" + new String(proof, StandardCharsets.ISO_8859_1), "phone", inline);
    }

    private Wire authenticate(int server, String mechanism, String initial, String device, String inline)
            throws IOException {
        Wire wire = new Wire(clients(server));
        wire.send(OPEN).until("</stream:features>");
        return wire.send("<authenticate xmlns='urn:xmpp:sasl:2' mechanism='" + mechanism + "'><initial-response>"
                + Base64.getEncoder().encodeToString(bytes(initial)) + "</initial-response><user-agent id='" + device
                + "'><software>Chat</software><device>" + device + "</device></user-agent>" + inline
                + "</authenticate>");
    }

    private static Wire bind(Wire wire, String resource) throws IOException {
        wire.until(SUCCESS);
        wire.send("<iq type='set' id='b'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>" + resource
                        + "</resource></bind></iq>")
                .until("</jid>");
        return wire;
    }

    private static void enablePush(Wire wire, String node) throws IOException {
        wire.send("<iq type='set' id='e'><enable xmlns='urn:xmpp:push:0' jid='cb1.trestle.test' node='" + node
                        + "'/></iq>")
                .until("<iq(?=[^>]*type='result')[^>]*id='e'");
    }

    private static void ping(Wire wire) throws IOException {
        wire.send("<iq type='get' id='alive'><ping xmlns='urn:xmpp:ping'/></iq>")
                .until("id='alive'");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static String find(String text, String pattern) {
        Matcher matcher = Pattern.compile(pattern).matcher(text);
        assertTrue(matcher.find(), () -> pattern + " is missing from " + text);
        return matcher.group(1);
    }
}
