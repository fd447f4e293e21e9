package org.trestle.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.trestle.feature.calls.SpaceFixture.await;
import static org.trestle.server.HostedSpace.LINK;
import static org.trestle.server.HostedSpace.NS;
import static org.trestle.server.HostedSpace.PASSCODE;
import static org.trestle.server.HostedSpace.outcome;

import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Principal;
import org.trestle.base.budget.PrincipalClass;
import org.trestle.feature.calls.live.CallAdmission;
import org.trestle.feature.calls.live.CallAdmission.JoinCredentials;
import org.trestle.feature.calls.live.LiveCallStore;
import org.trestle.feature.calls.live.RevokedGuestCleaner;
import org.trestle.feature.calls.live.SpaceCredentialReplacer;
import org.trestle.feature.calls.space.GuestPolicy;
import org.trestle.feature.calls.space.GuestPolicyStore;
import org.trestle.feature.calls.space.MeetingSpace;
import org.trestle.feature.calls.space.MeetingSpaceField;
import org.trestle.feature.calls.space.MeetingSpaceStore;
import org.trestle.feature.calls.space.SpaceAccessEditor;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.Iq;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.stanza.Presence;
import org.trestle.protocol.stanza.Stanza;
import org.trestle.protocol.xml.Element;
import org.trestle.server.HostedSpace.Person;

/** Tests who gets into a call and stays in it, with the real node and the real call bridge. */
@Tag("slow")
final class CallEntranceTest {
    private static final String INVITATION = "<invitation" + NS + " origin='https://join.example.com'/>";

    private HostedSpace hosted;
    private Person owner;
    private Person bob;

    @BeforeEach
    void start() throws Exception {
        hosted = new HostedSpace();
        owner = hosted.person("owner");
        bob = hosted.person("bob");
    }

    @AfterEach
    void stop() throws Exception {
        hosted.close();
    }

    private static void assertContains(String text, String... parts) {
        for (String part : parts) {
            assertTrue(text.contains(part), () -> part + " is missing in:\n" + text);
        }
    }

    private List<Person> join(int count, String expected) throws Exception {
        List<Person> people = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            people.add(hosted.person("guest" + i));
            assertEquals(expected, people.get(i).join(LINK));
        }
        return people;
    }

    @Test
    void aWaitingGuestLearnsNothingUntilAModeratorAdmitsIt() throws Exception {
        hosted.set(MeetingSpaceField.WAITING_ROOM, "true");
        assertEquals("waiting", bob.join(LINK));
        hosted.advance(Duration.ofSeconds(36));
        assertEquals("joined", owner.join(PASSCODE));
        assertContains(
                owner.received(), "waiting-room='true'", "<guest ", " nickname='" + bob.nickname + "' name='bob'");
        bob.received();

        owner.peer.message(Message.Type.GROUPCHAT, owner.call, "confidential");
        owner.presence("<hand" + NS + "/>");
        assertEquals("", bob.received());
        assertEquals("not-acceptable", outcome(bob.ask(Iq.Type.GET, Jid.of(bob.call), INVITATION)));
        assertEquals(
                "not-acceptable",
                outcome(bob.ask(Iq.Type.SET, owner.occupantJid(), "<jingle xmlns='urn:xmpp:jingle:1'/>")));
        assertEquals("not-acceptable", bob.moderate("admit", bob));
        assertEquals(
                "item-not-found",
                outcome(owner.ask(Iq.Type.SET, bob.occupantJid(), "<jingle xmlns='urn:xmpp:jingle:1'/>")));
        assertEquals("waiting", bob.rejoin());

        Person eve = hosted.person("eve");
        assertEquals("waiting", eve.join(PASSCODE));
        assertEquals("ok", owner.moderate("refuse", eve));
        assertContains(eve.received(), "unavailable", "307", "<refused");
        assertEquals("ok", owner.moderate("admit", bob));
        assertContains(bob.received(), ">owner</nick>", "<joined");
        assertEquals("waiting", eve.rejoin());

        assertEquals("forbidden", bob.moderate("admit", eve));
        assertEquals("ok", owner.moderate("promote", bob));
        assertContains(bob.received(), "moderator='true'", "name='eve'");
        assertEquals("forbidden", bob.moderate("promote", bob));
        assertEquals("not-allowed", bob.moderate("remove", owner));
        assertEquals("ok", bob.moderate("waiting-room-off", null));
        assertContains(eve.received(), "<joined", "waiting-room='false'");
        assertEquals("ok", owner.moderate("demote", bob));
        assertEquals("forbidden", bob.moderate("waiting-room-on", null));
    }

    @Test
    void everybodySeesWhoIsAGuestAndOnlyModeratorsSeeAccounts() throws Exception {
        String account = "account='bob@" + TestCluster.DOMAIN + "'";
        Person eve = hosted.person("eve");
        owner.join(PASSCODE);
        bob.join(LINK);
        eve.joinAsGuest();
        assertContains(owner.received(), "identity='user' " + account, "identity='guest' session=");
        String seen = eve.received();
        assertTrue(seen.contains("identity='user'") && !seen.contains("account="), seen);
        assertEquals("joined", eve.rejoin());
        assertContains(owner.received(), "identity='guest'");
        owner.moderate("promote", eve);
        assertContains(eve.received(), account);
    }

    @Test
    void usersSkipTheWaitingRoomIfTheOwnerWishes() throws Exception {
        hosted.set(MeetingSpaceField.WAITING_ROOM, "true");
        Person eve = hosted.person("eve");
        assertEquals("waiting waiting", bob.join(LINK) + " " + eve.joinAsGuest());
        assertEquals(
                "ok", outcome(changeSpace(owner, "action='set' admit-users='true' id='" + hosted.space.id() + "'")));
        hosted.heartbeat();
        assertContains(bob.received(), "<joined");
        assertEquals("joined", hosted.person("carol").join(PASSCODE));
        assertEquals(
                "waiting waiting", eve.rejoin() + " " + hosted.person("dan").joinAsGuest());
    }

    @Test
    void aModeratorAdmitsMutesAndDismissesEverybody() throws Exception {
        hosted.set(MeetingSpaceField.WAITING_ROOM, "true");
        owner.join(PASSCODE);
        List<Person> guests = join(7, "waiting");
        assertEquals("ok", admitAll(guests.subList(1, 3)));
        assertContains(guests.get(2).received(), "<joined");
        assertEquals("waiting", guests.get(0).rejoin(), "the moderator has not listed this guest");
        assertEquals("resource-constraint", admitAll(guests));
        assertContains(guests.get(4).received(), "<joined");

        Person moderator = guests.get(0);
        assertEquals("forbidden", moderator.moderate("mute-all", null));
        owner.received();
        assertEquals("ok", owner.moderate("mute-all", null));
        assertEquals(
                5,
                owner.received()
                        .lines()
                        .filter(line -> line.contains("audio='off'"))
                        .count());
        assertContains(moderator.received(), "<muted");

        owner.moderate("promote", moderator);
        assertEquals("forbidden", moderator.moderate("end", null));
        assertEquals("ok", owner.moderate("end", null));
        for (Person person : List.of(owner, moderator, guests.get(6))) {
            assertContains(person.received(), "332");
            assertEquals("gone", person.rejoin());
        }
    }

    private String admitAll(List<Person> guests) throws Exception {
        StringBuilder request = new StringBuilder("<moderate" + NS + " action='admit-all'>");
        guests.forEach(guest ->
                request.append("<guest nickname='").append(guest.nickname).append("'/>"));
        return outcome(owner.ask(Iq.Type.SET, Jid.of(owner.call), request + "</moderate>"));
    }

    @Test
    void moderationPassesToAChosenSuccessorOrElseToAUser() throws Exception {
        Person eve = hosted.person("eve");
        Person dan = hosted.person("dan");
        eve.joinAsGuest();
        dan.joinAsGuest();
        bob.join(LINK);
        assertEquals("forbidden", bob.moderate("lock", null), "the owner has not arrived yet");
        dan.leaveTo(eve);
        assertEquals("forbidden", eve.moderate("lock", null), "only a moderator names a successor");

        owner.join(PASSCODE);
        owner.leaveTo(eve);
        assertEquals("ok forbidden", eve.moderate("unlock", null) + " " + bob.moderate("lock", null));
        dan.joinAsGuest();
        eve.closeTab();
        hosted.advance(Duration.ofSeconds(10));
        assertEquals("forbidden", bob.moderate("lock", null), "the moderator may be reloading");
        hosted.advance(Duration.ofSeconds(12));
        assertEquals("ok", bob.moderate("unlock", null));
        bob.leave();
        assertEquals("forbidden", dan.moderate("lock", null), "nobody has chosen this guest");
    }

    @Test
    void onlyTheOwnerGetsTheInvitationOutsideACall() throws Exception {
        String request = "<spaces" + NS + " origin='https://join.example.com' invitation='" + hosted.space.id() + "'/>";
        assertEquals("item-not-found", outcome(bob.ask(Iq.Type.GET, Jid.of(TestCluster.DOMAIN), request)));
        owner.ask(Iq.Type.GET, Jid.of(TestCluster.DOMAIN), request);
        assertContains(
                owner.received(),
                "link='https://join.example.com/join/1000?secret=link-secret'",
                "call='1000' passcode='2468'",
                "qr='1111111");
    }

    @Test
    void aReloadKeepsTheSeatInAFullAndLockedCallButLeavingDoesNot() throws Exception {
        assertEquals("joined", bob.join(LINK));
        List<Person> guests = join(5, "joined");
        assertEquals("resource-constraint", hosted.person("late").join(LINK));
        assertEquals("joined", owner.join(PASSCODE));
        assertEquals("ok", owner.moderate("mute", bob));
        assertEquals("ok", owner.moderate("promote", bob));

        bob.closeTab();
        guests.get(0).closeTab();
        assertEquals("resource-constraint", hosted.person("late").join(LINK));
        assertEquals("ok", owner.moderate("lock", null));
        String nickname = bob.nickname;
        assertEquals("joined", bob.rejoin());
        assertEquals("joined", guests.get(0).rejoin());
        assertEquals(nickname, bob.nickname);
        assertContains(bob.received(), "muted='true'", "audio='off'", "moderator='true'");

        assertEquals("ok", bob.fetchTicket("ticket='" + bob.receipt + "'"));
        guests.get(1).leave();
        bob.leave();
        assertEquals("not-allowed", bob.present());
        assertEquals("not-allowed", guests.get(1).rejoin());
        assertEquals("ok", owner.moderate("unlock", null));
        assertEquals("ok", owner.moderate("waiting-room-on", null));
        assertEquals("waiting", bob.rejoin());
    }

    @Test
    void theOwnerAlwaysEntersAndNobodyElseHoldsManySeats() throws Exception {
        for (int i = 0; i < 4; i++) {
            assertEquals(
                    i < 3 ? "joined" : "resource-constraint",
                    hosted.person("bob").join(LINK));
        }
        join(3, "joined");
        assertEquals("joined", owner.join(PASSCODE));
        assertEquals("ok", owner.moderate("lock", null));
        assertEquals("joined", hosted.person("owner").join("call='1000'"));
        assertContains(owner.received(), "<replaced");
    }

    @Test
    void seatsSurviveARestartAndAMoveOfTheCall() throws Exception {
        Person carol = hosted.person("carol");
        Person dan = hosted.person("dan");
        Person waiter = hosted.person("waiter");
        for (Person person : List.of(owner, bob, carol, dan)) {
            assertEquals("joined", person.join(LINK));
        }
        carol.state += "<hand" + NS + "/>";
        carol.presence("");
        bob.state += "<hand" + NS + "/>";
        bob.presence("");
        assertEquals("ok", owner.moderate("promote", bob));
        assertEquals("ok", owner.moderate("mute", carol));
        assertEquals("ok", owner.moderate("waiting-room-on", null));
        assertEquals("waiting", waiter.join(LINK));
        assertEquals("ok", owner.moderate("lock", null));
        dan.leave();

        for (String bridge : List.of("cb1", "cb2")) {
            hosted.replaceBridge(bridge);
            assertEquals("not-allowed", dan.rejoin());
            assertEquals("waiting", waiter.rejoin());
            assertEquals("joined", bob.rejoin());
            assertContains(
                    bob.received(),
                    "moderator='true' hand='2'",
                    "locked='true'",
                    "waiting-room='true'",
                    "name='waiter'");
            assertEquals("joined", carol.rejoin());
            assertContains(carol.received(), "hand='1'", "muted='true'");
            assertContains(carol.call, bridge);
        }
        assertEquals("ok", bob.moderate("lower-hand", carol));
        String notices = carol.received();
        assertTrue(notices.contains("<hand-lowered") && !notices.contains("hand='"), notices);
        assertEquals("ok", bob.moderate("admit", waiter));
        assertContains(waiter.received(), "<joined");
    }

    @Test
    void aVacantSeatIsGivenUpAndADuplicatedTabReplacesTheFirst() throws Exception {
        assertEquals("joined", owner.join(PASSCODE));
        assertEquals("joined", bob.join(LINK));
        Person copy = hosted.person("bob");
        copy.receipt = bob.receipt;
        assertEquals("joined", copy.rejoin());
        assertContains(bob.received(), "<replaced");
        assertFalse(owner.received().contains("unavailable"));

        copy.closeTab();
        hosted.advance(Duration.ofSeconds(22));
        assertEquals("ok", owner.moderate("lock", null));
        assertEquals("not-allowed", copy.rejoin());
    }

    @Test
    void aParticipantInvitesOnlyThroughItsOwnAccessMethod() throws Exception {
        TestCluster.await(new SpaceAccessEditor(hosted.node, new SecureRandom())
                .addMethod(
                        hosted.space.id(),
                        Map.of(
                                MeetingSpaceField.CALL_ID,
                                "2000",
                                MeetingSpaceField.PASSCODE,
                                "1111",
                                MeetingSpaceField.SECRET,
                                "method-secret"),
                        "public",
                        MeetingSpaceStore.Generate.NOTHING));
        Person carol = hosted.person("carol");
        Person dave = hosted.person("dave");
        assertEquals("joined", owner.join(LINK));
        assertEquals("joined", dave.join(PASSCODE));
        assertEquals("joined", bob.join("call='2000' passcode='1111'"));
        assertEquals("joined", carol.join("call='2000' secret='method-secret'"));

        for (Person person : List.of(owner, dave)) {
            assertContains(invitationOf(person), "/1000?secret=link-secret' call='1000' passcode='2468'");
        }
        for (Person person : List.of(bob, carol)) {
            assertContains(invitationOf(person), "/2000?secret=method-secret' call='2000' passcode='1111'");
        }
    }

    private static String invitationOf(Person person) throws Exception {
        return person.ask(Iq.Type.GET, Jid.of(person.call), INVITATION)
                .children()
                .get(0)
                .toString()
                .replace('"', '\'');
    }

    @Test
    void anAdmissionEndsWithItsOwnCredentialOnly() throws Exception {
        Person carol = hosted.person("carol");
        Person unused = hosted.person("unused");
        assertEquals("joined", owner.join(LINK));
        assertEquals("joined", bob.join(LINK));
        assertEquals("joined", carol.join(PASSCODE));
        assertEquals("ok", unused.fetchTicket(LINK));
        Element invitation = carol.ask(Iq.Type.GET, Jid.of(carol.call), INVITATION)
                .children()
                .get(0);
        assertContains(
                invitation.toString().replace('"', '\''),
                "name='Planning' link='https://join.example.com/join/1000?secret=link-secret' call='1000' passcode='2468'",
                "qr='11111110");

        hosted.set(MeetingSpaceField.SECRET, "another-secret");
        assertEquals("not-authorized", unused.fetchTicket("ticket='" + unused.ticket + "'"));
        assertEquals("not-acceptable", outcome(bob.ask(Iq.Type.GET, Jid.of(bob.call), INVITATION)));
        assertContains(bob.received(), "<revoked");
        assertEquals("not-authorized", unused.present());
        assertEquals("not-authorized", bob.rejoin());
        assertEquals("joined", carol.rejoin());

        assertEquals("ok", unused.fetchTicket(PASSCODE));
        hosted.set(MeetingSpaceField.PASSCODE, "1357");
        assertEquals("not-authorized", unused.present());
        assertEquals("not-authorized", carol.rejoin());
        assertEquals("joined", carol.join("call='1000' passcode='1357'"));
        hosted.set(MeetingSpaceField.NON_MEMBER_ACCESS, "false");
        hosted.heartbeat();
        assertContains(carol.received(), "<revoked");
        assertEquals("joined", owner.rejoin());
    }

    @Test
    void aGuestAccountExpiresWhenThePolicyClosesItsWayIn() throws Exception {
        TestCluster.Node node = hosted.node;
        CallAdmission admission =
                new CallAdmission(node, node.callBridges, hosted.cluster.timers::now, new SecureRandom());
        try (var unused =
                new RevokedGuestCleaner(node, node.accounts, hosted.cluster.timers, Runnable::run, node.registry)) {
            Map<String, JoinCredentials> guests = Map.of(
                    "linked@trestle.test", new JoinCredentials("1000", "", "link-secret"),
                    "typed@trestle.test", new JoinCredentials("1000", "2468", ""));
            guests.forEach((guest, credentials) -> {
                await(node.accounts.addGuest(
                        guest, "password", hosted.cluster.timers.now().plusSeconds(3600)));
                await(admission.recordGuest(guest, hosted.space, admission.grant(hosted.space, credentials, null)));
            });
            await(new GuestPolicyStore(node.tables).change(Map.of(GuestPolicy.ALLOW_WEBLINK_ACCESS, "false")));
            hosted.advance(RevokedGuestCleaner.DELAY.multipliedBy(3));
            assertFalse(isAlive("linked@trestle.test"));
            assertTrue(isAlive("typed@trestle.test"));
        }
    }

    @Test
    void aGuestAccountWhoseSeatWasKeptLastsUntilTheCallEnds() throws Exception {
        TestCluster.Node node = hosted.node;
        InstantSource clock = hosted.cluster.timers::now;
        CallAdmission admission = new CallAdmission(node, node.callBridges, clock, new SecureRandom());
        try (var unused =
                new RevokedGuestCleaner(node, node.accounts, hosted.cluster.timers, Runnable::run, node.registry)) {
            String guest = "linked@trestle.test";
            await(node.accounts.addGuest(guest, "password", clock.instant().plusSeconds(3600)));
            await(admission.recordGuest(
                    guest,
                    hosted.space,
                    admission.grant(hosted.space, new JoinCredentials("1000", "", "link-secret"), null)));
            assertEquals("joined", hosted.person("linked").joinAsGuest());
            await(new SpaceCredentialReplacer(node, clock, new SecureRandom()).replace(hosted.space.id()));
            hosted.advance(RevokedGuestCleaner.DELAY.multipliedBy(3));
            assertTrue(isAlive(guest));

            LiveCallStore calls = new LiveCallStore(node, clock, new SecureRandom());
            await(calls.end(calls.list().get(0)));
            hosted.advance(RevokedGuestCleaner.DELAY.multipliedBy(3));
            assertFalse(isAlive(guest));
        }
    }

    @Test
    void theOwnSpaceOfADisabledUserAdmitsNobody() throws Exception {
        TestCluster.Node node = hosted.node;
        String leaver = "leaver@trestle.test";
        String guest = "linked@trestle.test";
        await(node.accounts.add(leaver, "password", false));
        assertEquals("ok", outcome(changeSpace(hosted.person("leaver"), "action='add' name='Mine'")));
        MeetingSpace space = hosted.spaces.list().stream()
                .filter(each -> each.isOwnedBy(leaver))
                .findFirst()
                .orElseThrow();
        String secret = Objects.requireNonNull(space.get(MeetingSpaceField.SECRET));
        String proof = "call='" + space.joinId() + "' secret='" + secret + "'";
        CallAdmission admission =
                new CallAdmission(node, node.callBridges, hosted.cluster.timers::now, new SecureRandom());
        try (var unused =
                new RevokedGuestCleaner(node, node.accounts, hosted.cluster.timers, Runnable::run, node.registry)) {
            await(node.accounts.addGuest(
                    guest, "password", hosted.cluster.timers.now().plusSeconds(3600)));
            await(admission.recordGuest(
                    guest, space, admission.grant(space, new JoinCredentials(space.joinId(), "", secret), null)));
            hosted.advance(RevokedGuestCleaner.DELAY.multipliedBy(3));
            assertTrue(isAlive(guest));
            assertEquals("joined", bob.join(proof));

            await(node.accounts.enable(leaver, false));

            hosted.advance(RevokedGuestCleaner.DELAY.multipliedBy(3));
            hosted.heartbeat();
            assertFalse(isAlive(guest));
            assertContains(bob.received(), "<revoked");
            assertEquals("not-authorized", bob.fetchTicket(proof));

            await(node.accounts.enable(leaver, true));
            assertEquals("ok", bob.fetchTicket(proof));
        }
    }

    @Test
    void guestsOfOneSpaceShareItsAllowance() throws Exception {
        TestCluster.Node node = hosted.node;
        CallAdmission admission =
                new CallAdmission(node, node.callBridges, hosted.cluster.timers::now, new SecureRandom());
        String guest = "guest@trestle.test";
        await(node.accounts.addGuest(
                guest, "password", hosted.cluster.timers.now().plusSeconds(3600)));
        await(admission.recordGuest(
                guest, hosted.space, admission.grant(hosted.space, new JoinCredentials("1000", "2468", ""), null)));

        Principal principal = hosted.person("guest").peer.endpoint().principal();
        assertEquals(PrincipalClass.GUEST, principal.type());
        assertTrue(
                principal
                        .payers()
                        .containsAll(Principal.space(hosted.space.id()).payers()),
                principal.toString());
    }

    private boolean isAlive(String guest) {
        return hosted.node.accounts.exists(guest)
                && Objects.requireNonNull(hosted.node.accounts.status(guest).expiry())
                        .isAfter(hosted.cluster.timers.now());
    }

    @Test
    void aClientThatDoesNotHoldItsSeatLeavesWithAnyUnavailablePresence() throws Exception {
        assertEquals("joined", owner.join(PASSCODE));
        assertEquals("ok", bob.fetchTicket(LINK));
        bob.state = "<media" + NS + " audio='on' video='camera' screen='on' quality='poor'/>";
        bob.presence("<ticket" + NS + ">" + bob.ticket + "</ticket>");
        assertContains(owner.received(), "video='camera' screen='on' quality='poor'");
        assertEquals("ok", owner.moderate("lock", null));
        bob.peer.send(Presence.of(Presence.Type.UNAVAILABLE, null, bob.occupantJid()));
        assertEquals("not-allowed", bob.rejoin());
    }

    @Test
    void usersManageOnlyTheirOwnSpacesWithinTheQuota() throws Exception {
        await(new GuestPolicyStore(hosted.node.tables).change(Map.of(), 2));
        for (int i = 0; i < 8; i++) {
            hosted.person("bob")
                    .peer
                    .send(Iq.of(
                            Iq.Type.SET,
                            null,
                            Jid.of(TestCluster.DOMAIN),
                            "a" + i,
                            Element.parse("<space" + NS + " action='add' name='Mine' waiting-room='true'/>")));
        }
        hosted.settle();
        assertEquals("not-allowed", outcome(changeSpace(bob, "action='add' name='Third'")));
        List<Element> own = bob.ask(Iq.Type.GET, Jid.of(TestCluster.DOMAIN), "<spaces" + NS + "/>")
                .children()
                .get(0)
                .children();
        assertEquals(2, own.size());
        assertEquals("joined", bob.join("call='" + own.get(0).attribute("call") + "'"));
        assertContains(bob.received(), "owner='true'", "waiting-room='true'");
        assertEquals(
                "not-authorized",
                hosted.person("eve").join("call='" + own.get(0).attribute("call") + "'"));

        String id = " id='" + own.get(0).attribute("id") + "'";
        assertEquals("item-not-found", outcome(changeSpace(owner, "action='del'" + id)));
        assertEquals("item-not-found", outcome(changeSpace(owner, "action='set' name='Stolen'" + id)));
        for (String invalid : List.of("name=' '", "name='" + "x".repeat(201) + "'", "guests='perhaps'")) {
            assertEquals("bad-request", outcome(changeSpace(bob, "action='set' " + invalid + id)));
        }
        assertEquals("ok", outcome(changeSpace(bob, "action='del'" + id)));
        assertEquals("ok", outcome(changeSpace(bob, "action='add' name='Third'")));
        await(hosted.node.accounts.addGuest(
                "guest@trestle.test", "password", hosted.cluster.timers.now().plusSeconds(60)));
        Person guest = hosted.person("guest");
        assertEquals("not-allowed", outcome(changeSpace(guest, "action='add' name='Free'")));
        hosted.cluster.openToTemporaryUsers();
        assertEquals("forbidden", outcome(changeSpace(guest, "action='add' name='Free'")));

        await(hosted.spaces.removeOwners(account -> true));
        assertEquals(
                List.of("Planning"),
                hosted.spaces.list().stream().map(space -> space.displayName()).toList());
    }

    private static Stanza changeSpace(Person user, String attributes) throws Exception {
        return user.ask(Iq.Type.SET, Jid.of(TestCluster.DOMAIN), "<space" + NS + " " + attributes + "/>");
    }

    @Test
    void passcodeGuessesOfManyAccountsShareOneLimitThatSparesTheLinkAndTheOwner() throws Exception {
        for (int user = 0; user < 5; user++) {
            Person guesser = hosted.person("guesser" + user);
            for (int i = 0; i < 10; i++) {
                assertEquals("not-authorized", guesser.fetchTicket("call='1 000' passcode='" + user + i + "'"));
            }
        }
        assertEquals("policy-violation", bob.fetchTicket(PASSCODE));
        assertEquals("ok", bob.fetchTicket(LINK));
        assertEquals("ok", owner.fetchTicket(PASSCODE));
    }
}
