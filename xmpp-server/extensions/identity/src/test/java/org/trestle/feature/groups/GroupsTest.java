package org.trestle.feature.groups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.base.time.SystemTimers;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.ldap.LdapFixture;
import org.trestle.feature.roster.CopiedContacts;
import org.trestle.feature.support.TestConsole;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.server.TestCluster;
import org.trestle.server.Wire;

/** Tests what the members of local and LDAP groups see in their rosters and rooms. */
@Tag("slow")
@Tag("selection")
final class GroupsTest extends LdapFixture {
    private static final String ROOM = "team@conference.trestle.test";

    private final ExecutorService background = Executors.newSingleThreadExecutor();
    private GroupSyncTask sync;

    @BeforeEach
    void addAccounts() throws Exception {
        TestCluster.Node node = cluster.node(0);
        node.leads = true;
        sync = new GroupSyncTask(
                node, new SharedRosterSync(node), new SystemTimers(loops.next()), background, node.registry);
        for (String name : List.of("alice", "bob", "carol")) {
            await(accounts().add(name + "@trestle.test", "secret", false));
        }
    }

    @AfterEach
    void stopSync() {
        sync.close();
        background.shutdownNow();
    }

    @Test
    void membersSeeEachOtherUntilTheyLeave() throws Exception {
        Wire alice = session("alice");
        addContact(alice, "carol@trestle.test", "Lunch");
        roster(alice);
        alice.send("<presence/>");
        assertConnected(session("bob").send("<presence/>"));
        group("add Team");
        group("member add Team alice@trestle.test bob@trestle.test carol@trestle.test");
        alice.until("<presence [^>]*from='bob@trestle.test/desk'");
        assertContains(roster(alice), "subscription='both'><group>Lunch</group><group>Team</group>");

        group("set Team --name Crew");
        assertContains(roster(alice), "jid='bob@trestle.test' subscription='both'><group>Crew</group></item>");

        group("del Crew");
        alice.until("<presence (?=[^>]*type='unavailable')[^>]*from='bob@trestle.test/desk'");
        String left = roster(alice);
        assertContains(left, "subscription='none'><group>Lunch</group></item>");
        assertFalse(left.contains("bob@"), left);
    }

    @Test
    void theCopiesOfAnEarlierReleaseAreRemovedWithoutAChangeForTheUser() throws Exception {
        Tables tables = cluster.node(0).tables;
        Wire alice = session("alice");
        addContact(alice, "carol@trestle.test", "Lunch");
        group("add Team");
        group("member add Team alice@trestle.test bob@trestle.test carol@trestle.test");
        await(tables.commit(
                CopiedContacts.of(tables, "alice@trestle.test", "Team", "bob@trestle.test", "carol@trestle.test")));
        String copied = roster(alice);
        assertContains(copied, "jid='bob@trestle.test' subscription='both'><group>Team<");

        group("set Team --description upgraded");
        assertEquals(0, tables.size("of-account.shared-contacts"));
        assertFalse(new String(
                        tables.get("of-account.rosters", "alice@trestle.test").value(), UTF_8)
                .contains("bob@"));
        assertEquals(copied, roster(alice));
    }

    @Test
    void aSharedContactKeepsOnlyWhatTheUserHasAdded() throws Exception {
        group("add Team");
        group("member add Team alice@trestle.test bob@trestle.test carol@trestle.test");
        Wire alice = session("alice");
        roster(alice);
        addContact(alice, "bob@trestle.test", "Team");
        addContact(alice, "carol@trestle.test", "Lunch");
        alice.send(
                        "<iq type='set' id='del'><query xmlns='jabber:iq:roster'><item jid='bob@trestle.test' subscription='remove'/></query></iq>")
                .until("jid='bob@trestle.test' subscription='both'");
        group("del Team");
        String left = roster(alice);
        assertContains(left, "jid='carol@trestle.test' subscription='none'><group>Lunch</group></item>");
        assertFalse(left.contains("bob@"), left);
    }

    @Test
    void aGroupOfAllAccountsGainsNewOnes() throws Exception {
        assertContains(run("add Everyone --all-accounts elsewhere.test"), "FAILURE", "not a domain of this server");
        group("add Everyone --all-accounts trestle.test");
        Wire alice = session("alice");
        assertContains(roster(alice), "bob@", "carol@");
        await(accounts().add("dave@trestle.test", "secret", false));
        alice.until("jid='dave@trestle.test' subscription='both'><group>Everyone<");
        assertContains(run("member del Everyone bob@trestle.test"), "FAILURE", "--all-accounts none");
        group("set Everyone --all-accounts none");
        assertContains(group("member del Everyone bob@trestle.test"), "has 3 members");
    }

    @Test
    void aGuestIsNoMemberOfAnyGroup() throws Exception {
        await(accounts().addGuest("guest@trestle.test", "secret", Instant.parse("2100-01-01T00:00:00Z")));
        group("add Everyone --all-accounts trestle.test");
        group("add Team");

        assertContains(run("member add Team bob@trestle.test guest@trestle.test"), "FAILURE", "is a guest");
        assertContains(group("list"), "Everyone: 3 members", "Team: 0 members");
        assertFalse(roster(session("alice")).contains("guest@"));
    }

    @Test
    void aDisabledAccountIsNoSharedContactUntilItIsEnabled() throws Exception {
        group("add Everyone --all-accounts trestle.test");
        Wire alice = session("alice");
        roster(alice);

        await(accounts().enable("bob@trestle.test", false));
        alice.until("jid='bob@trestle.test' subscription='remove'");
        assertContains(group("show Everyone"), "bob@");
        await(accounts().enable("bob@trestle.test", true));
        alice.until("jid='bob@trestle.test' subscription='both'><group>Everyone<");
    }

    @Test
    void aLaterAccountOrGroupOfTheSameNameInheritsNothing() throws Exception {
        group("add Team");
        group("member add Team alice@trestle.test bob@trestle.test");
        Wire alice = session("alice");
        roster(alice);
        await(accounts().del("bob@trestle.test"));
        alice.until("jid='bob@trestle.test' subscription='remove'");
        await(accounts().add("bob@trestle.test", "secret", false));
        assertFalse(group("show Team").contains("bob@"));

        group("room add Team " + ROOM);
        group("del Team");
        group("add Team");
        assertContains(group("show Team"), "Members       : none", "Rooms         : none");
        assertContains(join(alice, "alice"), "registration-required");
    }

    @Test
    void theMembersOfAGroupCannotOpenOrDestroyItsRoom() throws Exception {
        group("add Team --roster off");
        group("member add Team alice@trestle.test");
        group("room add Team " + ROOM);
        Wire alice = session("alice");
        assertContains(join(alice, "alice"), "affiliation='member'");
        for (String request : List.of("<destroy/>", "<x xmlns='jabber:x:data' type='submit'/>")) {
            alice.send("<iq type='set' id='own' to='" + ROOM + "'><query xmlns='http://jabber.org/protocol/muc#owner'>"
                            + request + "</query></iq>")
                    .until("<forbidden");
        }
        assertContains(join(session("carol"), "carol"), "registration-required");
    }

    @Test
    void theMembersOwnARoomAndLoseItWhenTheyLeave() throws Exception {
        group("add Team --roster off");
        group("member add Team alice@trestle.test bob@trestle.test");
        group("room add Team " + ROOM + " --affiliation owner");
        group("room add Team " + ROOM);
        Wire alice = session("alice");
        Wire bob = session("bob");
        Wire carol = session("carol");
        assertContains(join(alice, "alice"), "affiliation='owner'");
        assertContains(join(bob, "bob"), "affiliation='owner'");
        assertContains(join(carol, "carol"), "registration-required");
        assertFalse(roster(alice).contains("bob@"));

        setAffiliation(alice, "carol", "member");
        group("member add Team carol@trestle.test");
        assertContains(join(carol, "carol"), "affiliation='owner'");
        group("member del Team bob@trestle.test carol@trestle.test");
        bob.until("<status code='321'");
        carol.until("<presence [^>]*from='" + ROOM + "/carol'((?!</presence>).)*affiliation='member'");

        setAffiliation(alice, "bob", "outcast");
        group("member add Team bob@trestle.test");
        assertContains(join(bob, "bob"), "forbidden");
    }

    @Test
    void occupantsAreToldOfNewAndFormerMembers() throws Exception {
        group("add Team --roster off");
        group("member add Team alice@trestle.test");
        group("room add Team " + ROOM);
        Wire alice = session("alice");
        join(alice, "alice");
        group("member add Team bob@trestle.test carol@trestle.test");
        alice.until("<item affiliation='member' jid='carol@trestle.test'");
        group("member del Team carol@trestle.test");
        alice.until("<item affiliation='none' jid='carol@trestle.test'");
    }

    @Test
    void ldapGroupsAndLocalGroupsShareRostersAndRooms() throws Exception {
        ldap.addUser("dave", "displayName: Dave");
        ldap.addUser("erin");
        ldap.add("Ops", "objectClass: posixGroup", "memberUid: dave", "memberUid: erin");
        configure("--roster-groups (objectClass=posixGroup) --force");
        sync("");
        group("add Team");
        group("member add Team alice@trestle.test dave@trestle.test");
        group("room add Ops " + ROOM + " --affiliation admin");
        sync("");
        Wire dave = session("dave");
        assertContains(roster(dave), "jid='alice@trestle.test' subscription='both'><group>Team<", "<group>Ops<");
        assertContains(join(dave, "dave"), "affiliation='admin'");
        assertContains(run("member add Ops alice@trestle.test"), "FAILURE", "manages the group Ops");

        ldap.set("Ops", "memberUid", "erin");
        sync("");
        dave.until("<status code='321'");
        String left = roster(dave);
        assertContains(left, "alice@trestle.test");
        assertFalse(left.contains("erin@"), left);
    }

    @Test
    void contactsThatAnEarlierReleaseSharedStayUntilTheDirectoryIsRead() throws Exception {
        ldap.addUser("dave");
        ldap.addUser("erin");
        ldap.add("Ops", "objectClass: posixGroup", "memberUid: erin");
        configure("--force");
        sync("");
        Tables tables = cluster.node(0).tables;
        await(tables.commit(CopiedContacts.of(tables, "dave@trestle.test", "Ops", "erin@trestle.test")));
        group("add Team");
        group("member add Team alice@trestle.test");
        Wire dave = session("dave");
        assertContains(roster(dave), "erin@");

        configure("--roster-groups (objectClass=posixGroup) --force");
        sync("");
        assertFalse(roster(dave).contains("erin@"));
    }

    private String run(String line) throws IOException {
        TestCluster.Node node = cluster.node(0);
        ClusterWideSettingsStore settings = new ClusterWideSettingsStore(node.tables);
        if (settings.domain() == null) {
            await(settings.domain(TestCluster.DOMAIN));
        }
        return TestConsole.run(
                CommandDefinition.bind(GroupCommands.definitions(), new GroupCommands(node, settings, sync)),
                "group " + line);
    }

    private String group(String line) throws IOException {
        String output = run(line);
        assertFalse(output.contains("FAILURE"), output);
        return output;
    }

    private static String join(Wire client, String nickname) throws IOException {
        return client.send("<presence id='join' to='" + ROOM + "/" + nickname
                        + "'><x xmlns='http://jabber.org/protocol/muc'/></presence>")
                .until("<presence [^>]*from='" + ROOM + "/" + nickname + "'.*?</presence>")
                .group();
    }

    private static void setAffiliation(Wire owner, String user, String affiliation) throws IOException {
        owner.send("<iq type='set' id='affiliation' to='" + ROOM
                        + "'><query xmlns='http://jabber.org/protocol/muc#admin'>" + "<item jid='" + user
                        + "@trestle.test' affiliation='" + affiliation + "'/></query></iq>")
                .until("<iq (?=[^>]*type='result')[^>]*id='affiliation'");
    }

    private static void await(CompletionStage<?> stage) {
        stage.toCompletableFuture().orTimeout(90, TimeUnit.SECONDS).join();
    }
}
