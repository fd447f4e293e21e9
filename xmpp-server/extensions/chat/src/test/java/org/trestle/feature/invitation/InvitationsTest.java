package org.trestle.feature.invitation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.auth.accounts.Accounts;
import org.trestle.cluster.api.Row;
import org.trestle.feature.register.RegisterFeature;
import org.trestle.feature.roster.ContactServers;
import org.trestle.server.StoredAdministrators;
import org.trestle.server.Wire;
import org.trestle.xmpp.policy.ClusterWideSetting;

/** Tests XEP-0401, XEP-0379 and XEP-0445 on two servers. The operator's links and the landing page are in InvitationsIT. */
final class InvitationsTest extends ContactServers {
    private static final String ALICE = "alice@trestle.test";
    private static final String ADMIN = "admin@trestle.test";

    private Accounts accounts;

    @BeforeEach
    void addAccounts() throws Exception {
        cluster.withReplication();
        accounts = cluster.node(0).accounts;
        await(accounts.add(ADMIN, "secret", false));
        await(StoredAdministrators.grantRole(cluster.node(0).tables, ADMIN));
        await(accounts.add(ALICE, "secret", false));
    }

    @Test
    void anInviteeRegistersOnceAndIsTheContactOfTheInviter() throws Exception {
        Wire admin = session(0, "admin");
        roster(admin);
        String form = invite(admin);
        assertContains(form, "xmpp:admin@trestle.test?roster;preauth=", ";ibr=y", "var='expire'");
        String token = token(form);
        for (Row row : cluster.node(0).tables.rows("invitations")) {
            assertFalse((row.key() + new String(row.value(), StandardCharsets.ISO_8859_1)).contains(token));
        }

        Wire invitee = new Wire(clients(1));
        assertContains(
                invitee.send(OPEN).until(".*</stream:features>").group(),
                "urn:xmpp:ibr-token:0",
                "features/iq-register");
        assertEquals("service-unavailable", register(invitee, "bob"));
        assertEquals("item-not-found", preauth(invitee, "0" + token));
        assertEquals("result", preauth(invitee, token));
        assertEquals("conflict", register(invitee, "Alice"));
        assertEquals("not-acceptable", register(invitee, "bob@example.org"));
        assertEquals("result", register(invitee, "bob"));
        assertEquals("item-not-found", register(invitee, "bob2"));
        assertEquals("item-not-found", preauth(connect(0), token));

        admin.until("<item jid='bob@trestle.test' subscription='both'");
        assertContains(roster(session(1, "bob")), "jid='admin@trestle.test' subscription='both'");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void aLinkThatIsUsedOnTwoNodesAtOnceCreatesOneAccount() throws Exception {
        Wire admin = session(0, "admin");
        for (int round = 0; round < 3; round++) {
            String token = token(invite(admin));
            List<Wire> clients = List.of(connect(0), connect(1), connect(0), connect(1));
            for (Wire client : clients) {
                assertEquals("result", preauth(client, token));
            }
            int before = accounts.size();
            for (int i = 0; i < clients.size(); i++) {
                clients.get(i).send(registration("user" + round + i));
            }
            List<String> outcomes = new ArrayList<>();
            for (Wire client : clients) {
                outcomes.add(outcome(client));
            }
            Collections.sort(outcomes);
            assertEquals(List.of("item-not-found", "item-not-found", "item-not-found", "result"), outcomes);
            assertEquals(before + 1, accounts.size());
        }
    }

    @Test
    void aNamedInvitationReservesItsName() throws Exception {
        await(RegisterFeature.ENABLED.set(cluster.node(0).tables, true));
        assertContains(command(session(0, "alice"), "create-account", "", ""), "<forbidden");
        Wire admin = session(0, "admin");
        String id = command(admin, "create-account", "", "").replaceAll("(?s).*sessionid='([^']+)'.*", "$1");
        String form = command(
                admin,
                "create-account",
                " sessionid='" + id + "'",
                "<x xmlns='jabber:x:data' type='submit'><field var='username'><value>José</value></field></x>");
        assertContains(form, "xmpp:jos%C3%A9@trestle.test?register;preauth=");

        assertEquals("conflict", register(connect(1), "josé"));
        Wire invitee = connect(1);
        assertEquals("result", preauth(invitee, token(form)));
        assertEquals("not-acceptable", register(invitee, "joe"));
        assertEquals("result", register(invitee, "José"));
        assertTrue(accounts.exists("josé@trestle.test"));
    }

    @Test
    void aContactLinkApprovesOneSubscriptionAndCreatesNoAccount() throws Exception {
        Wire alice = session(0, "alice");
        String form = invite(alice);
        assertFalse(form.contains("ibr=y"), form);
        assertEquals("item-not-found", preauth(connect(0), token(form)));
        String subscribe = "<presence type='subscribe' to='" + ALICE + "'><preauth xmlns='urn:xmpp:pars:0' token='"
                + token(form) + "'/></presence>";

        await(accounts.add("bob@trestle.test", "secret", false));
        Wire bob = session(1, "bob");
        roster(bob);
        bob.send("<presence/>" + subscribe).until("<presence (?=[^>]*type='subscribe')[^>]*from='" + ALICE);
        assertConnected(bob.send("<presence type='subscribed' to='" + ALICE + "'/>"));
        cluster.settle();
        assertContains(roster(alice), "jid='bob@trestle.test' subscription='both'");

        Wire second = session(1, "admin").send(subscribe);
        assertContains(roster(second), "ask='subscribe' subscription='none'");
    }

    @Test
    void aContactAtAnotherDomainIsApprovedAndAskedInReturn() throws Exception {
        String token = token(invite(session(0, "alice")));
        Wire gateway = Wire.component(components(1), "cb1", "secret-of-cb1");
        gateway.until("<handshake");
        gateway.send("<presence type='subscribe' from='eve@cb1.trestle.test' to='" + ALICE
                        + "'><preauth xmlns='urn:xmpp:pars:0' token='" + token + "'/></presence>")
                .until("type='subscribed'.*type='subscribe'");
        assertEquals(0, cluster.node(1).tables.size("invitations"));
    }

    @Test
    void aLinkEndsWithTheCredentialOrTheRightsOfItsInviter() throws Exception {
        String revoked = token(invite(session(0, "admin")));
        Wire early = connect(1);
        assertEquals("result", preauth(early, revoked));
        await(accounts.passwd(ADMIN, "top-secret"));
        assertEquals("item-not-found", register(early, "bob"));

        await(StoredAdministrators.grantRole(cluster.node(0).tables, ALICE));
        String demoted = token(invite(session(0, "alice")));
        assertEquals("result", preauth(connect(1), demoted));
        await(accounts.admin(ALICE, false));
        assertEquals("item-not-found", preauth(connect(1), demoted));

        await(accounts.del(ALICE));
        await(accounts.add(ALICE, "top-secret", true));
        assertEquals("item-not-found", preauth(connect(1), demoted));
    }

    @Test
    void invitationsAndInvalidTokensAreLimited() throws Exception {
        Wire alice = session(0, "alice");
        for (int i = 0; i < InvitationAdHocCommands.INVITATIONS.limit().burst(); i++) {
            assertContains(invite(alice), "preauth=");
        }
        assertContains(invite(alice), "<resource-constraint");

        Wire guesser = connect(0);
        for (int i = 0; i < InvitationRedeemer.INVALID_INVITATIONS.limit().burst(); i++) {
            assertEquals("item-not-found", preauth(guesser, "guess" + i));
        }
        assertEquals("resource-constraint", preauth(guesser, "another"));
        assertEquals("result", preauth(connect(0), token(invite(session(0, "admin")))));
    }

    @Test
    void theOpenLinksOfAUserAreLimitedOnAllNodes() throws Exception {
        // An administrator has no rate limit, and so can create the links of several days at once.
        await(ClusterWideSetting.flag("invitations_by_users").set(cluster.node(0).tables, true));
        await(StoredAdministrators.grantRole(cluster.node(0).tables, ALICE));
        Wire first = session(0, "alice");
        for (int i = 1; i < 50; i++) {
            assertContains(invite(first), "preauth=");
        }
        await(accounts.admin(ALICE, false));
        Wire second = session(1, "alice");
        assertContains(invite(second), "preauth=");
        assertContains(invite(second), "you have too many open invitations");
        assertContains(invite(session(0, "admin")), "preauth=");
    }

    private Wire session(int node, String name) throws IOException {
        return Wire.client(clients(node), name, "desk");
    }

    private Wire connect(int node) throws IOException {
        Wire wire = new Wire(clients(node));
        wire.send(OPEN).until("</stream:features>");
        return wire;
    }

    private static String invite(Wire client) throws IOException {
        return command(client, "invite", "", "");
    }

    private static String command(Wire client, String name, String attributes, String form) throws IOException {
        return client.send(
                        "<iq type='set' id='command' to='trestle.test'><command xmlns='http://jabber.org/protocol/commands'"
                                + " node='urn:xmpp:invite#" + name + "'" + attributes + ">" + form + "</command></iq>")
                .until("<iq [^>]*id='command'.*?</iq>")
                .group();
    }

    private static String token(String form) {
        return form.replaceAll("(?s).*preauth=(\\w+).*", "$1");
    }

    private static String preauth(Wire client, String token) throws IOException {
        return outcome(
                client.send("<iq type='set' id='step'><preauth xmlns='urn:xmpp:pars:0' token='" + token + "'/></iq>"));
    }

    private static String registration(String name) {
        return "<iq type='set' id='step'><query xmlns='jabber:iq:register'><username>" + name
                + "</username><password>secret</password></query></iq>";
    }

    private static String register(Wire client, String name) throws IOException {
        return outcome(client.send(registration(name)));
    }

    /** Returns "result", or the condition of the error. */
    private static String outcome(Wire client) throws IOException {
        String answer = client.until("<iq [^>]*id='step'[^>]*?(/>|>.*?</iq>)").group();
        return answer.contains("type='result'") ? "result" : answer.replaceAll("(?s).*<error[^>]*><([a-z-]+).*", "$1");
    }

    private static void await(CompletionStage<?> stage) {
        stage.toCompletableFuture().orTimeout(90, TimeUnit.SECONDS).join();
    }
}
