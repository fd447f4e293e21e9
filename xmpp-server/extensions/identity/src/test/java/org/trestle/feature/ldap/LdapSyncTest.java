package org.trestle.feature.ldap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.admin.alarm.Alarm;
import org.trestle.auth.accounts.AccountImportExport;
import org.trestle.server.Wire;

/** Tests how changes in an LDAP directory reach accounts, sessions, rosters and vCards. */
final class LdapSyncTest extends LdapFixture {
    private static final List<String> SIX = List.of("alice", "bob", "carol", "dave", "erin", "frank");

    @ParameterizedTest
    @ValueSource(strings = {"pwdAccountLockedTime=000001010000Z", "nsAccountLock=TRUE", "uid=renamed"})
    @Tag("slow")
    @Tag("selection")
    void theLeaderEndsTheSessionsAndTokensOfADisabledUser(String change) throws Exception {
        String attribute = change.substring(0, change.indexOf('='));
        ldap.addUser("alice");
        ldap.addUser("bob", "pwdAccountLockedTime: 20300101000000Z");
        configure("");
        Wire alice = session("alice");
        Wire lockedOutByGuesses = session("bob");
        addContact(alice, "friend@example.org", "Friends");
        String token = token("alice");
        ldap.set("alice", attribute, change.substring(attribute.length() + 1));
        cluster.node(0).leads = true;
        capability().start();
        alice.until("<policy-violation");
        assertEquals("not-authorized", logInWithToken("alice", token));
        assertNotEquals("success", logIn("alice", "secret"));
        assertConnected(lockedOutByGuesses);

        ldap.set("alice", attribute, attribute.equals("uid") ? new String[] {"alice"} : new String[0]);
        sync("");
        assertContains(roster(session("alice")), "friend@example.org");
        assertEquals("not-authorized", logInWithToken("alice", token));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReusedNameInheritsNothing(boolean synchronizedFirst) throws Exception {
        ldap.addUser("alice");
        configure("");
        Wire former = session("alice");
        addContact(former, "friend@example.org", "Friends");
        former.send(
                        "<iq type='set' id='private'><query xmlns='jabber:iq:private'><note xmlns='test'>diary</note></query></iq>")
                .until("<iq [^>]*type='result'");
        former.send("<message type='chat' to='alice@trestle.test/desk'><body>diary</body></message>")
                .until("<stanza-id");
        accounts().admin("alice@trestle.test", true).toCompletableFuture().get(90, TimeUnit.SECONDS);
        String token = token("alice");
        ldap.delete("alice");
        ldap.addUser("alice");
        if (synchronizedFirst) {
            assertContains(sync(""), "FAILURE", "replaced: 0");
        }
        assertContains(sync("--delete-data"), "replaced: 1");
        Wire successor = session("alice");
        assertFalse(roster(successor).contains("friend"));
        String stored = successor
                        .send(
                                "<iq type='get' id='private'><query xmlns='jabber:iq:private'><note xmlns='test'/></query></iq>")
                        .until("id='private'.*?</iq>")
                        .group()
                + successor
                        .send("<iq type='set' id='archive'><query xmlns='urn:xmpp:mam:2'/></iq>")
                        .until("^.*<fin ")
                        .group();
        assertFalse(stored.contains("diary"), stored);
        former.until("<stream:error>");
        assertEquals("not-authorized", logInWithToken("alice", token));
        assertFalse(accounts().isAdmin("alice@trestle.test"));
    }

    @Test
    void anEntryThatIsAddedAgainKeepsItsDataUntilTheOperatorDecides() throws Exception {
        SIX.forEach(ldap::addUser);
        ldap.add("Team", "objectClass: posixGroup", "memberUid: bob", "memberUid: carol", "memberUid: dave");
        configure("--roster-groups (objectClass=posixGroup)");
        sync("");
        Wire alice = session("alice");
        addContact(alice, "friend@example.org", "Friends");
        assertContains(roster(session("bob")), "carol@");

        ldap.delete("alice");
        ldap.addUser("alice");
        ldap.set("Team", "memberUid", "bob", "dave");

        assertEquals("account-disabled", logIn("alice", "secret"));
        assertContains(sync(""), "FAILURE", "1 user has a new ID", "replaced: 0");
        alice.until("<policy-violation");
        assertEquals(
                List.of(LdapService.LDAP_SYNC_INCOMPLETE),
                service().now().stream().map(Alarm::type).toList());
        assertFalse(roster(session("bob")).contains("carol@"), "the others' groups still follow the directory");
        assertContains(sync("--keep-data"), "SUCCESS");
        assertContains(roster(session("alice")), "friend@example.org");
    }

    @Test
    void aRebuiltDirectoryDeletesNothingUntilTheOperatorDecides() throws Exception {
        SIX.forEach(ldap::addUser);
        configure("");
        sync("");
        addContact(session("alice"), "friend@example.org", "Friends");
        for (String name : SIX) {
            ldap.delete(name);
            ldap.addUser(name);
        }
        assertEquals("account-disabled", logIn("alice", "secret"));
        assertContains(sync(""), "FAILURE", "6 users have new IDs", "--keep-data");
        assertEquals(
                List.of(LdapService.LDAP_SYNC_INCOMPLETE),
                service().now().stream().map(Alarm::type).toList());
        for (String name : SIX.subList(1, 6)) {
            ldap.delete(name);
        }
        assertContains(sync(""), "FAILURE", "replaced: 0");
        assertContains(sync("--keep-data"), "SUCCESS");
        assertContains(roster(session("alice")), "friend@example.org");
    }

    @Test
    void anEmptyOrTruncatedResultChangesNothing() throws Exception {
        SIX.forEach(ldap::addUser);
        ldap.add("Team", "objectClass: posixGroup", "memberUid: alice", "memberUid: frank");
        configure("--roster-groups (objectClass=posixGroup)");
        sync("");
        Wire frank = session("frank");
        Wire erin = session("erin");
        ldap.hidesEntries = true;
        assertContains(sync(""), "FAILURE", "6 of 6 users have disappeared");
        ldap.hidesEntries = false;
        ldap.listingLimit = 2;
        ldap.set("erin", "nsAccountLock", "true");
        assertContains(sync(""), "FAILURE", "size limit", "suspended: 1,");
        erin.until("<policy-violation");
        assertContains(roster(frank), "alice@trestle.test");
        ldap.listingLimit = 0;
        ldap.hidesEntries = true;
        assertContains(sync("--suspend-missing"), "suspended: 5");
        frank.until("<policy-violation");
        assertEquals(6, accounts().size());
    }

    @Test
    void groupsBecomeSharedRostersAndLeavingOneRestoresTheUsersOwn() throws Exception {
        ldap.addUser("alice");
        ldap.addUser("bob", "displayName: Bob <B&B>");
        ldap.addUser("carol");
        ldap.add("R&D", "objectClass: groupOfNames", "member: " + TestLdapServer.dn("alice"));
        configure("--roster-groups (objectClass=groupOfNames)");
        Wire alice = session("alice");
        addContact(alice, "carol@trestle.test", "Lunch");
        roster(alice);
        alice.send("<presence/>");
        assertConnected(session("bob").send("<presence/>"));
        ldap.set(
                "R&D",
                "member",
                TestLdapServer.dn("alice"),
                "CN=Bob, " + TestLdapServer.BASE,
                TestLdapServer.dn("carol"),
                TestLdapServer.dn("gone"));
        sync("");
        alice.until("<presence [^>]*from='bob@trestle.test/desk'");
        assertContains(
                roster(alice),
                "jid='bob@trestle.test' name='Bob &lt;B&amp;B",
                "subscription='both'><group>Lunch</group><group>R&amp;D</group>");
        sync("");
        String unchanged = roster(alice);
        sync("");
        assertEquals(unchanged, roster(alice));

        ldap.set("R&D", "member", TestLdapServer.dn("bob"), TestLdapServer.dn("carol"));
        sync("");
        String left = roster(alice);
        assertContains(left, "subscription='none'><group>Lunch</group></item>");
        assertFalse(left.contains("bob@"), left);
        assertFalse(roster(session("carol")).contains("alice@"));
    }

    @Test
    void slowGroupsAreReadOverSeveralRunsAndDelayNothingElse() throws Exception {
        SIX.forEach(ldap::addUser);
        for (int i = 0; i < 9; i++) {
            ldap.add("Team" + i, "objectClass: posixGroup", "memberUid: alice", "memberUid: bob", "memberUid: carol");
        }
        groupReadTime = Duration.ofSeconds(4);
        configure("--roster-groups (objectClass=posixGroup)");
        Wire carol = session("carol");
        assertContains(sync(""), "SUCCESS", "6 groups, rosters and vCards follow");
        assertEquals(3, ldap.groupReads.get());
        assertEquals(SIX.size(), vcards.size());

        ldap.set("carol", "nsAccountLock", "TRUE");
        ldap.delete("Team0");
        ldap.delete("Team8");
        assertContains(sync(""), "suspended: 1,", "2 groups, rosters and vCards follow");
        carol.until("<policy-violation");

        assertFalse(sync("").contains("follow"));
        Wire alice = session("alice");
        String complete = roster(alice);
        assertContains(complete, "bob@trestle.test", "<group>Team1</group>", "<group>Team7</group>");
        assertFalse(complete.contains("carol@") || complete.contains("Team0"), complete);

        assertContains(sync(""), "4 groups, rosters and vCards follow");
        assertEquals(complete, roster(alice), "an incomplete read removes no group");
    }

    @Test
    void namesAndPhotosAreCopiedOnlyWhenTheyChange() throws Exception {
        ldap.addUser("alice", "displayName: Alice Liddell", "givenName: Alice", "sn: Liddell", "jpegPhoto:: /9j/4AAQ");
        ldap.addUser("bob", "jpegPhoto:: " + Base64.getEncoder().encodeToString(new byte[200_000]));
        configure("");
        sync("");
        assertContains(
                vcards.get(0),
                "<FN>Alice Liddell</FN><N><FAMILY>Liddell</FAMILY><GIVEN>Alice</GIVEN></N>",
                "<BINVAL>/9j/4AAQ<");
        assertFalse(vcards.get(1).contains("PHOTO"), vcards.get(1));
        ldap.set("bob", "mail", "bob@example.com");
        ldap.set("alice", "jpegPhoto");
        sync("");
        assertEquals(3, vcards.size());
        assertContains(vcards.get(2), "alice ", "<PHOTO><BINVAL/></PHOTO>");
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void readsAllPagesAndAdoptsImportedAccountsWithoutPasswords() throws Exception {
        accounts()
                .transfer()
                .create(List.of(new AccountImportExport.Entry("user7@trestle.test", null, List.of())))
                .toCompletableFuture()
                .get(90, TimeUnit.SECONDS);
        for (int i = 0; i < 520; i++) {
            ldap.addUser("user" + i);
        }
        ldap.add("twin", "objectClass: person", "uid: user8", "userPassword: secret");
        configure("--vcards off");
        assertContains(
                sync(""),
                "users who may log in: 519; accounts created: 518,",
                "several entries have their name",
                "user8");
        assertEquals("success", logIn("user7", "secret"));
        assertEquals("not-authorized", logIn("user8", "secret"));
    }
}
